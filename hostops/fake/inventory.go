package fake

import (
	"maps"
	"path"
	"slices"
	"strings"

	"vcn/hostops"
)

// Inventory is everything of ours on a fake host.
type Inventory struct {
	Domains  []hostops.Domain
	Specs    []hostops.DomainSpec // of Domains, in the same order
	Networks []hostops.NetworkSpec
	Volumes  []string
	Exports  []hostops.Export
	Attached []string // IQNs
}

// Empty says whether nothing is on the host. Images do not count: hosts keep them.
func (i Inventory) Empty() bool {
	return len(i.Domains)+len(i.Networks)+len(i.Volumes)+len(i.Exports)+len(i.Attached) == 0
}

// Inventory looks at the host from outside: no fault applies, and no call is recorded.
func (h *Host) Inventory() Inventory {
	h.mu.Lock()
	defer h.mu.Unlock()
	var out Inventory
	for _, k := range slices.Sorted(maps.Keys(h.domains)) {
		if d := h.domains[k]; !d.foreign {
			out.Domains, out.Specs = append(out.Domains, d.seen), append(out.Specs, d.spec)
		}
	}
	for _, vlan := range slices.Sorted(maps.Keys(h.networks)) {
		if n := h.networks[vlan]; !n.foreign {
			out.Networks = append(out.Networks, n.spec)
		}
	}
	for _, iqn := range slices.Sorted(maps.Keys(h.attached)) {
		if !h.attached[iqn].foreign {
			out.Attached = append(out.Attached, iqn)
		}
	}
	out.Volumes = slices.Sorted(maps.Keys(h.volumes))
	for _, id := range slices.Sorted(maps.Keys(h.exports)) {
		out.Exports = append(out.Exports, h.exports[id].spec)
	}
	return out
}

// Active yields the guests that run or are paused, in any order. It copies nothing, for callers that look
// very often. They must not change the values, nor call the host meanwhile.
func (h *Host) Active(yield func(*hostops.Domain, *hostops.DomainSpec) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, d := range h.domains {
		if !d.foreign && (d.seen.State == hostops.DomainRunning || d.seen.State == hostops.DomainPaused) && !yield(&d.seen, &d.spec) {
			return
		}
	}
}

// Carried yields the VLANs on the host and their reservations, as Active does.
func (h *Host) Carried(yield func(vlan int, reservation string) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for vlan, n := range h.networks {
		if !n.foreign && !yield(vlan, n.spec.Reservation) {
			return
		}
	}
}

// Writer is a guest that can write to a volume now.
type Writer struct {
	Volume            string // id
	Storage           string // name of the host that holds it
	Host              string // name of the host that runs the guest
	Reservation, Node string
	Generation        uint64

	host, keeper *Host
	mirror       *mirror
}

// Mirrored reports whether a copy on another store gets each write, too.
func (w Writer) Mirrored() bool { return w.mirror != nil && w.mirror.ready }

// Writers lists which guests can write to which volumes now: those that run, and open the volume
// itself or are let in to its export. Those of one host come in any order.
func (f *Fabric) Writers() []Writer {
	var out []Writer
	var room [8]opened
	for _, h := range f.all() {
		for _, w := range h.open(room[:0]) {
			if w.remote == nil {
				out = append(out, w.Writer)
				continue
			}
			for _, o := range f.behind(w.remote.Portal) {
				if o.admits(*w.remote) {
					w.Storage, w.keeper = o.cfg.Name, o
					out = append(out, w.Writer)
				}
			}
		}
	}
	return out
}

// opened is a disk that a running guest has open.
type opened struct {
	Writer
	remote *hostops.ISCSIDisk
}

// open appends the disks that guests have open to out.
func (h *Host) open(out []opened) []opened {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, d := range h.domains {
		if d.foreign || d.seen.State != hostops.DomainRunning {
			continue
		}
		for i, disk := range d.spec.Disks() {
			if i > 0 && d.spec.Data[i-1].ReadOnly {
				continue
			}
			w := opened{remote: disk.ISCSI, Writer: Writer{Host: h.cfg.Name, Reservation: d.spec.Reservation, Node: d.spec.Node, Generation: d.spec.Generation, host: h, keeper: h}}
			for _, m := range d.mirrors {
				if d.diskOf(m.to.Serial) == i {
					w.mirror = m
				}
			}
			if iqn, ok := strings.CutPrefix(disk.Path, h.devicePath("")); ok {
				at := h.attached[iqn]
				if at == nil || !at.session || i >= len(d.devices) || at.device != d.devices[i] {
					continue // what it has open is gone
				}
				remote := at.disk
				w.remote = &remote
			}
			if w.remote != nil {
				w.Volume = strings.TrimPrefix(w.remote.IQN, hostops.TargetIQN(""))
			} else {
				w.Volume, w.Storage = path.Base(disk.Path), h.cfg.Name
			}
			out = append(out, w)
		}
	}
	return out
}

// admits says whether the host serves the disk to that initiator.
func (h *Host) admits(d hostops.ISCSIDisk) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	volume := strings.TrimPrefix(d.IQN, hostops.TargetIQN(""))
	lets := func(a hostops.Access) bool {
		return a.Initiator == d.Initiator && a.User == d.User && a.Secret == d.Secret && !h.barred[a.Addr]
	}
	e := h.exports[volume]
	return e != nil && !h.refuses(volume) && slices.ContainsFunc(e.spec.Access, lets) ||
		slices.ContainsFunc(h.survivors, func(s survivor) bool { return s.volume == volume && lets(s.access) })
}
