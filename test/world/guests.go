package world

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// guest is a node that ran when the state was restored, with one of its disks. It must be heard with that disk after
// the restore, unless its owner has asked for something else.
type guest fake.Writer

// noteGuests notes the guests that run, and with which nothing is under way.
func (w *World) noteGuests() {
	w.guests = nil
	for _, writer := range w.fabric.Writers() {
		if g := guest(writer); g.restsIn(w.log.view) {
			w.guests = append(w.guests, g)
		}
	}
	slices.SortFunc(w.guests, func(a, b guest) int { return cmp.Compare(a.Volume, b.Volume) })
}

// restsIn reports whether a state has the guest with its disk, and is to leave both as they are.
func (g guest) restsIn(v *fsm.View) bool {
	r, _ := v.Reservation(g.Reservation)
	if !r.Running() || r.Rollout != nil || len(r.Plugs) > 0 {
		return false
	}
	data, _ := v.DataVolume(g.Volume)
	return slices.ContainsFunc(r.Nodes, func(n model.Node) bool {
		hasDisk := n.Volume == g.Volume || data.Reservation == r.ID
		stays := n.Operation().Kind == model.OpNone && !n.Extra()
		return n.Name == g.Node && hasDisk && stays
	})
}

// forgetGuests is called when an owner asks for something that may stop a cluster's nodes, or take their disks.
func (w *World) forgetGuests(cluster string) {
	if w.recovery == nil { // until then such requests are refused
		w.guests = slices.DeleteFunc(w.guests, func(g guest) bool { return g.Reservation == cluster })
	}
}

// forgetReplacedWorkers is called when a store gets power again. If it was off for ten minutes, docs/howto/lost-host.md
// lets vcn give its workers new disks. Those whose owner was told of that need not come back with the old disk.
func (w *World) forgetReplacedWorkers(store *host) {
	if time.Since(store.darkSince) < 10*time.Minute {
		return
	}
	w.guests = slices.DeleteFunc(w.guests, func(g guest) bool {
		isWorkerOfStore := g.Storage == store.id && g.Node != api.FrontendName
		return isWorkerOfStore && w.wasToldOfNewDisk(g)
	})
}

// guestDebts lists the guests that cannot be heard since a restore, although all hosts are well. It forgets the others.
func (w *World) guestDebts() (out []debt) {
	if len(w.guests) == 0 || w.recovery != nil {
		return nil
	}
	settled := time.Now().Add(-2 * time.Minute) // hosts have acted, and earlier leases have run out
	if w.downtimes[len(w.downtimes)-1].until.After(settled) || !w.calmSince(settled) {
		return nil
	}
	w.guests = slices.DeleteFunc(w.guests, func(g guest) bool { return w.hearsGuest(g) || !w.owesGuest(g) })
	for _, g := range w.guests {
		what := fmt.Sprintf("%s of %s ran before the restore, and is not heard with its disk %s", g.Node, w.people.told[g.Reservation].name, g.Volume)
		out = append(out, debt{what, 2 * examineEvery})
	}
	return out
}

func (w *World) hearsGuest(g guest) bool {
	return slices.ContainsFunc(w.fabric.Writers(), func(o fake.Writer) bool {
		node := hostops.LeasedNode{Reservation: o.Reservation, Node: o.Node, Generation: o.Generation}
		return o.Volume == g.Volume && o.Reservation == g.Reservation && w.host(o.Host).machine.Speaks(node)
	})
}

// owesGuest reports whether a guest's slot lasts, and no fault has taken a disk.
func (w *World) owesGuest(g guest) bool {
	t := w.people.told[g.Reservation]
	if t == nil || t.given || time.Until(t.end) < early {
		return false
	}
	r, _ := w.log.view.Reservation(g.Reservation)
	replaced := slices.ContainsFunc(r.Nodes, func(n model.Node) bool {
		return n.Name == g.Node && n.LocalDisk && (n.Host != g.Host || w.wasToldOfNewDisk(g))
	})
	return r.ID == "" || !replaced && !w.hurt(w.log.view, &r)
}

// wasToldOfNewDisk reports whether the owner was told since the restore that a guest gets a new disk.
func (w *World) wasToldOfNewDisk(g guest) bool {
	v := w.log.view
	return slices.ContainsFunc(v.Events(v.RestoredIndex(), math.MaxInt, g.Reservation), func(e model.Event) bool {
		return e.Kind == "node.reinstalling" && strings.HasPrefix(e.Message(), "Node "+g.Node+" ")
	})
}
