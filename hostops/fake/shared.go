package fake

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"sync"
	"time"

	"vcn/hostops"
)

// A host with Config.Shared stands for a pool of Ceph. As there, publishing does not cut the session of a host that
// the store cannot reach: only a bar does.

// SharedPortal is the address of such a store in its fabric.
var SharedPortal = netip.MustParseAddrPort("192.0.2.250:3300")

// Reach returns the shared store as the host at an address sees it.
func (h *Host) Reach(from func() netip.Addr) hostops.SharedStore { return sharedStore{h, from} }

type sharedStore struct {
	store *Host
	from  func() netip.Addr
}

func (sharedStore) Disk(volume string, _ uint64, user, secret string) hostops.Disk {
	return hostops.Disk{RBD: &hostops.RBDDisk{Monitors: []netip.AddrPort{SharedPortal}, Pool: "fake", Image: volume, User: user, Key: []byte(secret)}}
}

func (s sharedStore) Barred(context.Context, hostops.Disk) (bool, error) {
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	return s.store.barred[s.from()], nil
}

// CheckFence finds no fault, because a fake host has one address.
func (sharedStore) CheckFence(context.Context, hostops.Disk) error { return nil }

// plainSpec turns the disks of a shared store into iSCSI units, which are all that the fabric knows.
func (h *Host) plainSpec(s hostops.DomainSpec) hostops.DomainSpec {
	plain := func(d hostops.Disk) hostops.Disk {
		if r := d.RBD; r != nil {
			return hostops.Disk{ISCSI: &hostops.ISCSIDisk{Portal: r.Monitors[0], IQN: hostops.TargetIQN(r.Image), LUN: 1,
				Initiator: hostops.InitiatorIQN(h.cfg.Name), User: r.User, Secret: string(r.Key)}}
		}
		return d
	}
	s.Disk, s.Data = plain(s.Disk), slices.Clone(s.Data)
	for i := range s.Data {
		s.Data[i].Disk = plain(s.Data[i].Disk)
	}
	return s
}

// Bar is hostops.Bars.
func (h *Host) Bar(ctx context.Context, barred, admitted []netip.Addr) error {
	if err := h.enter(ctx, "Bars", "Bar", fmt.Sprint(barred)); err != nil {
		return err
	}
	h.mu.Lock()
	for _, a := range admitted {
		delete(h.barred, a)
	}
	for _, a := range barred {
		h.barred[a] = true
	}
	h.mu.Unlock()
	h.cfg.Fabric.settle()
	return nil
}

// Unreachable says which hosts a shared store cannot reach. Their sessions survive a change of generation.
func (h *Host) Unreachable(is func(initiator string) bool) { h.unreachable = is }

// survivor is the access of a session that a shared store could not cut.
type survivor struct {
	volume string
	access hostops.Access
}

// survives reports whether a session is one of those, and remembers it. h.mu is held.
func (h *Host) survives(e hostops.Export, s hostops.Session) bool {
	i := slices.IndexFunc(e.Access, func(a hostops.Access) bool { return a.Initiator == s.Initiator })
	if h.unreachable == nil || i < 0 || !h.unreachable(s.Initiator) {
		return false
	}
	h.survivors = append(h.survivors, survivor{e.Volume, e.Access[i]})
	return true
}

// Repository is hostops.Backups in memory.
type Repository struct {
	damaged     string // name of a volume
	mu          sync.Mutex
	backups     []hostops.Backup
	content     map[string]first
	states      []hostops.StateBackup
	statesSaved int
}

// Save is hostops.Backups.
func (r *Repository) Save(_ context.Context, b hostops.Backup, disk hostops.DiskReader) (string, int64, error) {
	var data first
	if _, err := disk.ReadAt(data[:], 0); err != nil {
		return "", 0, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.content == nil {
		r.content = map[string]first{}
	}
	b.ID = fmt.Sprintf("%08x%056d", len(r.content)+1, 0)
	r.backups, r.content[b.ID] = append(r.backups, b), data
	return b.ID, int64(len(data)), nil
}

// Forget is hostops.Backups.
func (r *Repository) Forget(_ context.Context, ids []string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.backups = slices.DeleteFunc(r.backups, func(b hostops.Backup) bool { return slices.Contains(ids, b.ID) })
	r.states = slices.DeleteFunc(r.states, func(b hostops.StateBackup) bool { return slices.Contains(ids, b.ID) })
	return nil
}

// Prune is hostops.Backups. The fake counts no room.
func (*Repository) Prune(context.Context) error { return nil }

// PruneFully is hostops.Backups.
func (*Repository) PruneFully(context.Context) error { return nil }

// List is hostops.Backups.
func (r *Repository) List(_ context.Context, project string) ([]hostops.Backup, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.backups), func(b hostops.Backup) bool { return project != "" && b.Project != project }), nil
}

// Load is hostops.Backups.
func (r *Repository) Load(ctx context.Context, id string, w io.WriterAt) error {
	r.mu.Lock()
	data, there := r.content[id], slices.ContainsFunc(r.backups, func(b hostops.Backup) bool { return b.ID == id })
	r.mu.Unlock()
	if !there {
		return fmt.Errorf("backup %s: %w", id, hostops.ErrNotFound)
	}
	if damaged, _ := r.Needs(ctx, id, []string{fakePack}); damaged {
		return fmt.Errorf("backup %.8s %w", id, hostops.ErrDamaged)
	}
	_, err := w.WriteAt(data[:], 0)
	return err
}

// fakePack is the one pack that can be damaged.
const fakePack = "bad"

// Damage damages the data that all backups of a volume share, also later ones. The empty name repairs it.
func (r *Repository) Damage(volume string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.damaged = volume
}

// Check is hostops.Backups. Each part has all data.
func (r *Repository) Check(context.Context, hostops.CheckSpec) (d hostops.Damage, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.damaged == "" {
		return d, nil
	}
	d.Cause, d.Packs = "a pack does not have its digest", []string{fakePack}
	for _, b := range r.backups {
		if b.Volume == r.damaged {
			d.Backups, d.Volumes = append(d.Backups, b.ID[:8]), []string{b.Project + "/" + b.Volume}
		}
	}
	return d, nil
}

// Needs is hostops.Backups.
func (r *Repository) Needs(_ context.Context, id string, packs []string) (bool, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	hit := slices.ContainsFunc(r.backups, func(b hostops.Backup) bool { return b.ID == id && b.Volume == r.damaged })
	return r.damaged != "" && hit && slices.Contains(packs, fakePack), nil
}

// SaveState is hostops.Backups. It drops the file, which only an operator reads back.
func (r *Repository) SaveState(_ context.Context, b hostops.StateBackup, _ []byte) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.statesSaved++
	b.ID, b.Time = fmt.Sprintf("e%07x%056d", r.statesSaved, 0), b.Time.Truncate(time.Second)
	r.states = append(r.states, b)
	return b.ID, nil
}

// ListStates is hostops.Backups.
func (r *Repository) ListStates(_ context.Context, site string) ([]hostops.StateBackup, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.states), func(b hostops.StateBackup) bool { return b.Site != site }), nil
}
