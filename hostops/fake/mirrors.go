package fake

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"vcn/hostops"
)

// The content of a fake volume is one number: how many records guests have written to it. So a copy that has missed
// a write, or has lost one, shows.

// damaged is the content of a copy whose host has lost its power before a flush.
const damaged = -1 << 40

// mirror is a copy of a disk in the making.
type mirror struct {
	to    hostops.DataDisk
	ready bool
}

func allReady(all []*mirror) bool {
	return len(all) > 0 && !slices.ContainsFunc(all, func(m *mirror) bool { return !m.ready })
}

type mirrors struct{ h *Host }

// Mirrors is the host's driver of that name. A mirror is ready at the first look. It does not notice that the host of
// its copy has restarted.
func (h *Host) Mirrors() hostops.Mirrors { return mirrors{h} }

// diskOf returns the place of a disk among the guest's, or -1.
func (d *domain) diskOf(serial string) int {
	if i := d.dataIndex(serial); i >= 0 || serial == "" {
		return i + 1
	}
	return -1
}

func (f mirrors) Mirror(ctx context.Context, reservation, node string, generation uint64, to []hostops.DataDisk, _ int64) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Mirrors", "Mirror", k); err != nil {
		return err
	}
	to = f.h.plainSpec(hostops.DomainSpec{Data: to}).Data
	if err := (domains{h: f.h}).login(hostops.DomainSpec{Data: to}); err != nil {
		return err
	}
	return domains{h: f.h}.onRunningOrBlocked(k, generation, func(d *domain) error {
		if len(d.mirrors) > 0 {
			return fmt.Errorf("domain %s has a mirror: %w", k, hostops.ErrBusy)
		}
		for _, target := range to {
			if d.diskOf(target.Serial) < 0 {
				return fmt.Errorf("disk %q of domain %s: %w", target.Serial, k, hostops.ErrNotFound)
			}
			d.mirrors = append(d.mirrors, &mirror{to: target})
		}
		return nil
	})
}

func (f mirrors) Mirrored(ctx context.Context, reservation, node string) (s hostops.MirrorState, err error) {
	h, k := f.h, key(reservation, node)
	if err := h.enter(ctx, "Mirrors", "Mirrored", k); err != nil {
		return s, err
	}
	h.mu.Lock()
	var all []*mirror
	var from []place
	if d := h.domains[k]; d != nil {
		all = slices.Clone(d.mirrors)
		for _, m := range all {
			from = append(from, h.placeOf(d.spec.Disks()[d.diskOf(m.to.Serial)]))
		}
	}
	h.mu.Unlock()
	for i, m := range all {
		source, target := from[i].keeper(), h.placeOf(m.to.Disk).keeper()
		if !m.ready && source != nil && target != nil {
			records := source.Records(from[i].volume)
			target.change(h.placeOf(m.to.Disk).volume, func(int64) int64 { return records }, true)
			m.ready = true
		}
	}
	return hostops.MirrorState{Disks: len(all), Ready: allReady(all)}, nil
}

func (f mirrors) Hold(ctx context.Context, reservation, node string, generation uint64) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Mirrors", "Hold", k); err != nil {
		return err
	}
	return domains{h: f.h}.onRunningOrBlocked(k, generation, func(d *domain) error {
		if d.seen.Blocked {
			return nil
		}
		m := &memory{Node: k, Run: d.run, Ready: d.seen.Ready}
		d.off(hostops.DomainPaused, "paused by an operator")
		d.frozen, d.seen.Held = m, true
		f.h.changed()
		return nil
	})
}

func (f mirrors) Pivot(ctx context.Context, reservation, node string, to []hostops.DataDisk) error {
	h, k := f.h, key(reservation, node)
	if err := h.enter(ctx, "Mirrors", "Pivot", k); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.domains[k]
	if d == nil || !d.up() {
		return nil
	}
	for _, target := range h.plainSpec(hostops.DomainSpec{Data: to}).Data {
		at, want := d.diskOf(target.Serial), h.placeOf(target.Disk)
		i := slices.IndexFunc(d.mirrors, func(m *mirror) bool {
			return m.to.Serial == target.Serial && m.ready && h.placeOf(m.to.Disk).same(want)
		})
		switch {
		case at >= 0 && h.placeOf(d.spec.Disks()[at]).same(want):
			continue
		case at < 0 || i < 0:
			return fmt.Errorf("disk %q of domain %s has no such mirror: %w", target.Serial, k, hostops.ErrStale)
		case at == 0:
			d.spec.Disk = target.Disk
		default:
			d.spec.Data = slices.Clone(d.spec.Data)
			d.spec.Data[at-1].Disk = target.Disk
		}
		d.devices[at], d.mirrors = 0, slices.Delete(d.mirrors, i, i+1)
	}
	return nil
}

func (f mirrors) Unmirror(ctx context.Context, reservation, node string) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Mirrors", "Unmirror", k); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	if d := f.h.domains[k]; d != nil {
		d.mirrors = nil
	}
	return nil
}

// place is where the content of a disk is.
type place struct {
	from   *Host
	volume string
	remote *hostops.ISCSIDisk // nil: on the host itself
}

// placeOf needs h.mu only for a disk that the host has attached.
func (h *Host) placeOf(d hostops.Disk) place {
	if iqn, ok := strings.CutPrefix(d.Path, h.devicePath("")); ok && h.attached[iqn] != nil {
		d.ISCSI = new(h.attached[iqn].disk)
	}
	if d.ISCSI == nil {
		return place{h, path.Base(d.Path), nil}
	}
	return place{h, strings.TrimPrefix(d.ISCSI.IQN, hostops.TargetIQN("")), d.ISCSI}
}

func (p place) same(o place) bool {
	return p.volume == o.volume && (p.remote == nil) == (o.remote == nil) && (p.remote == nil || p.from.cfg.Fabric.at(p.remote.Portal) == p.from.cfg.Fabric.at(o.remote.Portal))
}

// keeper returns the host that lets the disk be written, or nil. No h.mu may be held.
func (p place) keeper() *Host {
	if p.remote == nil {
		return p.from
	}
	for _, o := range p.from.cfg.Fabric.behind(p.remote.Portal) {
		if o.admits(*p.remote) {
			return o
		}
	}
	return nil
}

// Records returns the content of a volume. It is negative if the volume is damaged.
func (h *Host) Records(volume string) int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.records[volume]
}

func (h *Host) change(volume string, to func(int64) int64, cached bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, there := h.volumes[volume]; there {
		h.records[volume] = to(h.records[volume])
		h.cached[volume] = h.cached[volume] || cached && !h.cfg.Shared
	}
}

// Write has a guest write and flush one record, and returns the content that it has found.
func (f *Fabric) Write(w Writer) (found int64) {
	more := func(n int64) int64 { return n + 1 }
	found = w.keeper.Records(w.Volume)
	w.keeper.change(w.Volume, more, false)
	if m := w.mirror; m != nil && m.ready {
		if p := w.host.placeOf(m.to.Disk); p.keeper() != nil {
			p.keeper().change(p.volume, more, true)
		} else { // the write has failed there
			w.host.mu.Lock()
			defer w.host.mu.Unlock()
			w.host.domains[key(w.Reservation, w.Node)].mirrors = nil
		}
	}
	return found
}

func (f volumes) Read(ctx context.Context, id string, w io.WriterAt) error {
	if err := f.there(ctx, "Read", id); err != nil {
		return err
	}
	_, err := w.WriteAt(binary.LittleEndian.AppendUint64(nil, uint64(f.h.Records(id))), 0)
	return err
}

func (f volumes) Open(ctx context.Context, id string) (hostops.DiskReader, error) {
	if err := f.there(ctx, "Read", id); err != nil {
		return nil, err
	}
	return Bytes(binary.LittleEndian.AppendUint64(nil, uint64(f.h.Records(id)))), nil
}

// Bytes is a disk that begins with these bytes, as one piece.
type Bytes []byte

// ReadAt is io.ReaderAt.
func (d Bytes) ReadAt(b []byte, at int64) (int, error) { return bytes.NewReader(d).ReadAt(b, at) }

// Pieces is hostops.DiskReader.
func (d Bytes) Pieces() []hostops.Piece { return []hostops.Piece{{Bytes: int64(len(d))}} }

// Close is io.Closer.
func (Bytes) Close() error { return nil }

func (f volumes) Flush(ctx context.Context, id string) error {
	if err := f.there(ctx, "Flush", id); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	delete(f.h.cached, id)
	return nil
}

func (f volumes) there(ctx context.Context, method, id string) error {
	if err := f.h.enter(ctx, "Volumes", method, id); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	if _, ok := f.h.volumes[id]; !ok {
		return fmt.Errorf("volume %s: %w", id, hostops.ErrNotFound)
	}
	return nil
}

func (f volumes) SharesBlocks() bool { return f.h.cfg.SharesBlocks }

// first takes the first bytes of a content, which are all that a fake volume keeps.
type first [8]byte

func (f *first) WriteAt(b []byte, at int64) (int, error) {
	if at < int64(len(f)) {
		copy(f[at:], b)
	}
	return len(b), nil
}

func (f *first) records() int64 { return int64(binary.LittleEndian.Uint64(f[:])) }
