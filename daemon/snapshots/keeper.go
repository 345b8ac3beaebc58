package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

const (
	every      = time.Hour
	firstAfter = time.Minute // of a term; a new cluster of hosts has more than one by then
	lookEvery  = 2 * time.Second
	gapMin     = time.Minute // between rounds for moved disks or revoked access, and after one that has failed
	copies     = 3
	sendMax    = time.Minute
)

// Peer is a living host as the leader sees it.
type Peer struct {
	HostID  string
	InGroup bool // it is a Raft peer: a voter or a spare
	Votes   bool
	// NeverPeer is the host's own word, which the state gets only when the host registers.
	NeverPeer bool
}

// Hosts is the leader's way to the others, and to itself.
type Hosts interface {
	Living() []Peer
	// List asks a host for the snapshots that it keeps, newest first.
	List(ctx context.Context, host string) ([]api.SnapshotCopy, error)
	// Send has a host keep one.
	Send(ctx context.Context, host string, file []byte) error
	// Seal has a host seal the plain snapshots that it keeps.
	Seal(ctx context.Context, host, publicKey string) error
	// RemovePlain has a host remove its plain snapshots with these indexes.
	RemovePlain(ctx context.Context, host string, indexes []uint64) error
}

// Keeper makes snapshots.
type Keeper struct {
	State   func() *fsm.View
	Hosts   Hosts
	Version string
	Log     *slog.Logger
	Woken   chan struct{} // for Wake, with room for one
	// Repository returns the site's backup repository, or nil while it has none. The field may be nil, too.
	Repository func() Repository

	revokedAt atomic.Uint64 // index of the last command that took access away
	backups   atomic.Pointer[backupStatus]
}

// NoteRevocation has a snapshot saved soon that includes the command at index. It never blocks.
// Every peer calls it, because any of them may lead before that snapshot exists.
func (k *Keeper) NoteRevocation(index uint64) { k.revokedAt.Store(index) }

// lacksRevocation reports whether a snapshot at index is older than a revocation in v. Digests do not
// show that, because they leave out sessions.
func (k *Keeper) lacksRevocation(index uint64, v *fsm.View) bool {
	return index < min(k.revokedAt.Load(), v.Index())
}

// Wake has Run begin its next round now.
func (k *Keeper) Wake() {
	pause.Wake(k.Woken)
}

// Run does the leader's part until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	// The repository has a goroutine of its own, so that a slow one does not delay the hosts' copies.
	toBackUp := make(chan *fsm.View, 1)
	var backups sync.WaitGroup
	defer backups.Wait()
	backups.Go(func() { k.runBackups(ctx, toBackUp) })
	for wait, saved := firstAfter, markOf(k.State()); k.await(ctx, wait, saved); {
		v := k.State()
		wait, saved = every, markOf(v)
		if v.InRecovery() { // the state is not merged yet, and must not pass for the newest
			wait = lookEvery
			continue
		}
		select {
		case <-toBackUp: // v replaces a state that still waits
		default:
		}
		toBackUp <- v
		err := k.Round(ctx, v)
		if err != nil {
			wait = gapMin
		}
		if err := errors.Join(err, k.SealCopies(ctx), k.RemoveStrayCopies(ctx)); err != nil && ctx.Err() == nil {
			k.Log.Error("cannot save the control state", "err", err)
		}
	}
}

// mark is how far the log and the rotations of the CA were.
type mark struct{ index, keys uint64 }

// markOf does not count the first keys of a new site as a rotation.
func markOf(v *fsm.View) mark { return mark{v.Index(), max(v.Keyring().Serial, 1)} }

// await returns true when the next round is due, and false when ctx ends. Three things shorten the wait. Hosts refuse a
// state from before a rotation, one from before a move has a disk in the wrong place, and one from before a
// revocation gives access back.
func (k *Keeper) await(ctx context.Context, wait time.Duration, seen mark) bool {
	savedIndex := seen.index
	for began := time.Now(); time.Since(began) < wait; {
		select {
		case <-ctx.Done():
			return false
		case <-k.Woken:
			return true
		case <-time.After(lookEvery):
		}
		v := k.State()
		if markOf(v).keys != seen.keys {
			return true
		}
		if slices.ContainsFunc(v.Events(seen.index, math.MaxInt, ""), func(e model.Event) bool { return e.Kind == "volume.moved" }) {
			wait = gapMin
		}
		if k.lacksRevocation(savedIndex, v) {
			wait = gapMin
		}
		seen = markOf(v)
	}
	return true
}

// SealCopies has all living hosts seal what they keep of the time before the operator's key.
func (k *Keeper) SealCopies(ctx context.Context) (failed error) {
	m, _ := k.State().Meta()
	if m.SnapshotKey == "" {
		return nil
	}
	for _, p := range k.Hosts.Living() {
		hctx, cancel := context.WithTimeout(ctx, sendMax)
		if err := k.Hosts.Seal(hctx, p.HostID, m.SnapshotKey); err != nil {
			failed = errors.Join(failed, fmt.Errorf("host %s: %w", p.HostID, err))
		}
		cancel()
	}
	return failed
}

// Make writes a snapshot of the state as it is now.
func (k *Keeper) Make() ([]byte, error) { return Encode(k.State(), k.Version) }

// Encode returns the file of a snapshot. It is sealed if the operator has set a key. version is that of vcnd.
func Encode(v *fsm.View, version string) ([]byte, error) {
	m, made := v.Meta()
	if !made {
		return nil, errors.New("write snapshot: this host has no control state")
	}
	digest, err := v.Digest()
	if err != nil {
		return nil, err
	}
	file, err := snapshot.Pack(api.Snapshot{
		Cluster: m.Name, ClusterID: m.ClusterID, Time: v.Clock(), Index: v.Index(), Version: version, Content: digest,
		Hosts: len(v.Machines()), Reservations: v.ReservationCount(),
	}, v.WriteSnapshot)
	if err != nil || m.SnapshotKey == "" {
		return file, err
	}
	return snapshot.Seal(file, m.SnapshotKey)
}

// Round sees to it that enough hosts have a copy of a state. A host that has
// one gets nothing.
func (k *Keeper) Round(ctx context.Context, v *fsm.View) error {
	digest, err := v.Digest()
	if err != nil {
		return err
	}
	var file []byte
	var failed error
	have := 0
	for _, host := range rank(trusted(v, k.Hosts.Living())) {
		if have == copies || ctx.Err() != nil {
			break
		}
		hctx, cancel := context.WithTimeout(ctx, sendMax)
		list, err := k.Hosts.List(hctx, host)
		current := len(list) > 0 && list[0].Content == digest && !k.lacksRevocation(list[0].Index, v)
		if err == nil && !current {
			if file == nil {
				if file, err = Encode(v, k.Version); err != nil {
					cancel()
					return err
				}
			}
			err = k.Hosts.Send(hctx, host, file)
		}
		cancel()
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("host %s: %w", host, err))
			continue
		}
		have++
	}
	if have > 0 && failed != nil {
		k.Log.Warn("another host keeps the copy of the control state", "err", failed)
		return nil
	}
	return failed
}

// trusted returns the hosts that may get a copy of v. A plain copy has the CA's key. So it goes only to Raft peers,
// which have that key anyway, and not to a peer that is barred and about to leave.
func trusted(v *fsm.View, peers []Peer) []Peer {
	if m, _ := v.Meta(); m.SnapshotKey != "" {
		return peers
	}
	return slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool {
		return !p.InGroup || p.NeverPeer || !v.MayBecomePeer(p.HostID)
	})
}

// rank orders hosts by how much a copy there is worth: voters have the state anyway.
func rank(peers []Peer) (hosts []string) {
	peers = slices.Clone(peers)
	slices.SortFunc(peers, func(a, b Peer) int {
		if a.Votes != b.Votes {
			if b.Votes {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.HostID, b.HostID)
	})
	for _, p := range peers {
		hosts = append(hosts, p.HostID)
	}
	return hosts
}
