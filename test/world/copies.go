package world

import (
	"fmt"
	"net/netip"
	"slices"

	"vcn/fsm/model"
	"vcn/hostops/fake"
	"vcn/internal/place"
	"vcn/internal/vitals"
)

// settleAt gives a machine the address with this last number, and its data directory the place there.
func (h *host) settleAt(number int) {
	h.moveTo(number)
	h.marks.Directory, h.marks.Board = "directory of "+h.id, "board of "+h.id
	h.place = h.marks
	h.place.Incarnation = 1
}

func (h *host) moveTo(number int) {
	h.ip = fmt.Sprintf("10.9.0.%d", number)
	h.marks.Address = h.ip + ":7443"
	h.w.fabric.Listen(netip.MustParseAddrPort(h.ip+":3260"), h.machine)
}

// renumber restarts vcnd with another address.
func (h *host) renumber() (end func()) {
	h.crash()
	h.moveTo(10 + h.w.befallen)
	return h.start
}

// clone starts vcnd on another machine with a copy of the host's data directory, also while the host is down for
// a while. Some copies of a host that answers differ in nothing but their address.
func (h *host) clone(f fault) (end func()) {
	w := h.w
	c := &host{w: w, id: h.id, n: h.n, classes: h.classes, dir: h.dir, files: h.files.clone(), bootTime: h.bootTime, reads: h.reads,
		gossip: model.HostAlive, alone: map[int]string{}, marks: h.marks, place: h.place, original: h}
	c.kernel = kernel{w: w, h: c}
	c.moveTo(100 + w.befallen)
	if f.step%2 == 0 {
		h.crash()
		end = h.start
	}
	if f.size > 0 || !c.hears(h) {
		c.marks.Directory, c.marks.Board = "another directory", "another board"
	}
	if c.admitted() {
		c.machine = fake.New(fake.Config{Name: "copy-of-" + h.id, Fabric: w.fabric, ReadyAfter: h.bootTime, TotalBytes: 200 << 30})
		w.copies = append(w.copies, c)
		c.start()
	}
	return end
}

// hears reports whether a machine on which vcnd is about to start gets an answer from another one.
func (h *host) hears(o *host) bool { return o.proc != nil && !h.mute && !h.deaf && !o.mute && !o.deaf }

// admitted is what vcnd does before it starts anything: it asks another host, and judges its place. A copy that
// is refused tells that host.
func (h *host) admitted() bool {
	w := h.w
	if w.tamper.trusting {
		return true
	}
	var heard place.Heard
	i := slices.IndexFunc(w.hosts, h.hears)
	if known, ok := w.log.view.Host(h.id); ok && i >= 0 {
		heard.Known = place.Claim{Address: known.Internal, Incarnation: known.Incarnation}
	}
	if o := h.original; o != nil && h.hears(o) {
		heard.Running = o.marks.Address
	}
	now, err := place.Judge(h.place, h.marks, heard)
	switch {
	case err == nil:
		h.place = now
	case h.original == nil:
		w.fail("%s is refused on its own machine: %v", h.id, err)
	case i >= 0:
		p := w.hosts[i].proc
		p.refused = append(p.refused, vitals.Copy{Host: h.id, Address: h.marks.Address})
		w.duties.gossip()
	}
	return err == nil
}

// checkCopies returns an error if the state takes a copy for its host.
func (w *World) checkCopies() error {
	for _, c := range w.copies {
		if known, _ := w.log.view.Host(c.id); known.Internal == c.marks.Address {
			return fmt.Errorf("a copy of its data directory has taken over %s", c.id)
		}
	}
	return nil
}

// untold returns a new address or a refused copy that the state does not have. Hosts forget the copies that it has.
func (w *World) untold() error {
	v := w.log.view
	for _, h := range w.hosts {
		if h.proc == nil {
			continue
		}
		if known, _ := v.Host(h.id); known.Internal != h.marks.Address {
			return fmt.Errorf("%s is at %s, and the state has it at %s", h.id, h.marks.Address, known.Internal)
		}
		for _, c := range h.proc.refused {
			told := v.LastEvents(1, func(e *model.Event) bool { return e.Kind == "host.copy_refused" && e.Host == c.Host })
			if len(told) == 0 && !w.host(c.Host).gone {
				return fmt.Errorf("no event tells of the copy of %s", c.Host)
			}
		}
		h.proc.refused = nil
	}
	return nil
}
