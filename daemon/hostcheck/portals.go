package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

const dialTimeMax = 5 * time.Second

// portal is where a store takes iSCSI connections.
type portal struct {
	Address string
	// MayRefuse says that a refusal counts as an answer: LIO listens only while it serves a disk to another host.
	MayRefuse bool
}

func (s Server) dialPortal(ctx context.Context, p portal) (none, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeMax)
	defer cancel()
	conn, err := s.Dial(ctx, "tcp", p.Address)
	if err == nil {
		return none{}, conn.Close()
	}
	if p.MayRefuse && errors.Is(err, syscall.ECONNREFUSED) {
		return none{}, nil
	}
	return none{}, err
}

// checkPortals connects to each checked store from all other hosts that carry nodes, and from each checked host to
// all stores in service. It reports whether it has found no fault.
func (r *run) checkPortals(ctx context.Context, able []model.Host) bool {
	r.say("connecting to the stores")
	ok := true
	for _, store := range only(able, func(h model.Host) bool { return h.Storage != "" }) {
		from := only(able, func(h model.Host) bool { return h.ID != store.ID && carriesNodes(h) })
		if !r.covers(store) {
			from = r.checked(from)
		}
		if r.covers(store) || !store.IsCordoned() {
			ok = r.checkPortal(ctx, store, from) && ok
		}
	}
	return ok
}

func (r *run) checkPortal(ctx context.Context, store model.Host, from []model.Host) bool {
	p := portal{Address: store.Storage, MayRefuse: store.TargetEngine == "lio" && !r.exportsDisks(store)}
	var reached, failed []string
	var cause error
	for i, err := range each(from, func(h model.Host) error { return callPortal.try(ctx, r.Checker, h.ID, p) }) {
		if err == nil {
			reached = append(reached, from[i].Name)
		} else {
			failed = append(failed, from[i].Name)
			cause = err
		}
	}
	if cause != nil {
		r.fail(store, fmt.Sprintf("the store of %s cannot be reached from %s: %v", store.Name, hostlist.Fold(failed), cause),
			"look at the firewalls on the way to "+store.Storage+", and at journalctl -u vcnd-target on "+store.Name)
	} else if r.covers(store) && len(reached) > 0 {
		r.pass(store, "its store is reached from %s", hostlist.Fold(reached))
	}
	return cause == nil
}

// exportsDisks reports whether a store has the disk of a ready node of another host.
func (r *run) exportsDisks(store model.Host) bool {
	for res := range r.State.View().EachReservation() {
		for _, n := range res.Nodes {
			if n.State == model.NodeReady && n.Host != store.ID && n.Location().On(store.ID) {
				return true
			}
		}
	}
	return false
}
