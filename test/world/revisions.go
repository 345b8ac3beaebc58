package world

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// revisions are what a host goes through, one with each boot. Updates bring a flag, then a QEMU, and then take a flag away.
var revisions = []fake.CPU{
	{Flags: []string{"avx", "rtm"}, QEMU: 7, Passthrough: true},
	{Flags: []string{"avx", "rtm"}, QEMU: 7},
	{Flags: []string{"avx", "md-clear", "rtm"}, QEMU: 7},
	{Flags: []string{"avx", "md-clear", "rtm"}, QEMU: 10},
	{Flags: []string{"avx", "md-clear"}, QEMU: 10},
}

// varyHosts gives the hosts of every second world different revisions, and some another processor.
func (w *World) varyHosts() {
	rng := rand.New(rand.NewPCG(w.seed, 0))
	if w.varied = rng.IntN(2) == 0; !w.varied {
		return
	}
	for _, h := range w.hosts {
		h.revision = rng.IntN(len(revisions) - 1)
		h.otherProcessor = rng.IntN(8) == 0
		h.machine.SetCPU(h.cpu())
	}
}

// cpu returns what the host gives to guests.
func (h *host) cpu() fake.CPU {
	if h.w.platform == "" {
		return fake.CPU{}
	}
	cpu := revisions[h.revision]
	cpu.Processor = h.w.platform
	if h.otherProcessor {
		cpu.Processor = "other"
	}
	return cpu
}

// platform returns model.Host.Platform.
func (h *host) platform() string {
	if offer := h.cpu().Offer(); offer.Known() {
		return fmt.Sprint(offer)
	}
	return ""
}

// applyUpdates gives a host that boots its next revision.
func (h *host) applyUpdates() {
	if h.w.varied {
		h.revision = min(h.revision+1, len(revisions)-1)
		h.machine.SetCPU(h.cpu())
	}
}

// checkMisfit is told of a node that has come to a host which does not fit it. That may only happen if the state has given
// the migration up, or has yet to hear of a host's update.
func (h *host) checkMisfit(s hostops.DomainSpec, refusal error) {
	w := h.w
	r, _ := w.log.view.Reservation(s.Reservation)
	i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == s.Node && n.Destination() == h.id })
	if i < 0 {
		return
	}
	for _, id := range []string{r.Nodes[i].Host, h.id} {
		if known, _ := w.log.view.Host(id); known.Platform != w.host(id).platform() {
			return
		}
	}
	w.fail("a node migrates to %s, which does not fit it: %v", h.id, refusal)
}
