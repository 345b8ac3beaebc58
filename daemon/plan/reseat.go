package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Reseat asks for other hosts for a promise in danger.
type Reseat struct{ ID string }

func (a *Reseat) propose(r *round) (*Proposal, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	b, ok := v.Reservation(a.ID)
	if !ok || !endangered(v, &b, badHosts(v), r.now) { // a host may suffice once others have left it
		return nil, ErrNothingToDo
	}
	plan, f, err := r.moveSeats(&b)
	if err != nil {
		return nil, err
	}
	if slices.EqualFunc(b.Nodes, seats(plan), func(n model.Node, s model.Seat) bool { return n.Seat() == s }) {
		return nil, ErrNothingToDo
	}
	m := fsm.Move{ID: b.ID, Modified: b.Modified, Seats: seats(plan)}
	return r.keep(nil, f).with(fsm.ReservationReseat{Moves: []fsm.Move{m}, Why: "its promise is kept on other hosts"}), nil
}

const (
	// reseatAfter is how long a host must be dead before promises leave it: a restart is no
	// reason to move them. Promises that begin within reseatSoon do not wait so long.
	reseatAfter = 5 * time.Minute
	reseatSoon  = 10 * time.Minute
)

// InDanger lists the promises with a seat on a host that cannot be used, and will not come back
// soon enough by itself. Promises that were booked first come first.
func InDanger(v *fsm.View, now time.Time) []model.Reservation {
	bad := badHosts(v)
	var out []model.Reservation
	seen := map[string]bool{}
	for host := range bad {
		for _, id := range v.OwnersOn(host) {
			r, ok := v.Reservation(id)
			if ok && !seen[id] && endangered(v, &r, bad, now) {
				out = append(out, r)
			}
			seen[id] = true
		}
	}
	slices.SortFunc(out, func(a, b model.Reservation) int { return cmp.Compare(Rank(&a), Rank(&b)) })
	return out
}

func badHosts(v *fsm.View) map[string]model.Host {
	bad := map[string]model.Host{}
	for _, h := range v.Hosts() {
		if unusable(h) != "" || h.Short != "" || len(h.Maintenance) > 0 {
			bad[h.ID] = h
		}
	}
	return bad
}

// endangered reports whether a promise has to leave one of the bad hosts. A dead host may come
// back, so the promise waits for it, unless it begins soon.
func endangered(v *fsm.View, r *model.Reservation, bad map[string]model.Host, now time.Time) bool {
	if r.State != api.StateBooked {
		return false
	}
	for i := range r.Nodes {
		for id := range r.Nodes[i].Seat().Hosts() {
			h, ok := bad[id]
			if !ok || r.Kept && id != r.Nodes[i].Host { // a disk that exists cannot move
				continue
			}
			if unusable(h) == "" || h.BackInTimeFor(r) { // it has become smaller, or is to be maintained
				if h.Meeting(r) != nil || h.Short != "" && v.ShortFor(r.ID, h) {
					return true
				}
				continue
			}
			dead := h.Status != model.HostAlive && !h.KnownOff() && !h.IsCordoned()
			if !dead || now.Sub(h.StatusSince) >= reseatAfter || r.Provision.Sub(now) <= reseatSoon {
				return true
			}
		}
	}
	return false
}

// Rank returns a text that orders promises by when they were booked.
func Rank(r *model.Reservation) string {
	return r.Created.UTC().Format("20060102T150405.000000000") + r.ID
}
