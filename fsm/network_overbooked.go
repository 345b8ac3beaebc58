package fsm

import (
	"fmt"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// A merge and a reprieve book identifiers that clusters hold already, and so ask for no room. Only they can overbook
// the pools. The calendar then shows the truth, and nothing more is promised for that time.

// poolShortage says how far the pools are overbooked from now on. It is empty if they are not.
func (t *tx) poolShortage() string {
	m, err := t.meta()
	booked := t.clustersBooked(t.now)
	if err != nil || booked <= m.Pools.Clusters() {
		return ""
	}
	return fmt.Sprintf("%d clusters are booked for one time, and there are %d %s; vcnctl pool add gives more",
		booked, m.Pools.Clusters(), m.Pools.Scarcest())
}

// notePoolShortage records whether the pools are overbooked.
func (t *tx) notePoolShortage() {
	was, is := t.state.PoolShortage, t.poolShortage()
	t.state.PoolShortage = is
	switch {
	case was == "" && is != "":
		t.emit("", "", t.poolsOverbooked())
	case was != "" && is == "":
		t.emit("", "", event.PoolsNoLongerOverbooked{})
	}
}

// poolsOverbooked returns the event for pools that are overbooked.
func (t *tx) poolsOverbooked() event.PoolsOverbooked {
	m, _ := get(t.reader, tabMeta, theOne)
	e := event.PoolsOverbooked{Booked: t.clustersBooked(t.now), Available: m.Pools.Clusters()}
	for _, kind := range PoolKinds {
		if m.Pools.size(kind) == e.Available {
			e.Scarcest = append(e.Scarcest, event.PoolKind(kind))
		}
	}
	return e
}

// PoolShortage says how far the pools are overbooked. It is empty if they are not.
func (v *View) PoolShortage() string { return v.st.PoolShortage }

// checkAddedTime refuses to let a cluster that keeps its address run into a time in which the pools are overbooked.
// Its address is booked for that time, but the VLAN that it would need is promised to another cluster.
func (t *tx) checkAddedTime(r, old *model.Reservation) error {
	if t.state.PoolShortage == "" || !t.asks || old == nil {
		return nil
	}
	m, err := t.meta()
	if err != nil {
		return err
	}
	from, until := model.Latest(model.HeldUntil(old), r.Provision), model.HeldUntil(r)
	if !until.After(from) {
		return nil
	}
	line := t.line(Identifiers)
	if calendar.Fits(line.Peak(calendar.Instant(from), calendar.Instant(until)), m.Pools.Capacity()) {
		return nil
	}
	return &AddressError{Reason: fmt.Sprintf("%s would run until %s, and all %s are promised to other clusters before then",
		r.Name, r.End.Format(time.RFC3339), m.Pools.Scarcest())}
}
