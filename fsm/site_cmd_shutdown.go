package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ShutdownSet plans a shutdown of the site. If its start has come, it begins at once, or joins the one under way.
type ShutdownSet struct {
	Maintenance model.Maintenance // without what is booked
	Within      time.Duration
}

// ShutdownEnd takes a shutdown of the site back, or ends it early.
type ShutdownEnd struct{ ID, By string }

var (
	_ = register[ShutdownSet](TypeShutdownSet)
	_ = register[ShutdownEnd](TypeShutdownEnd)
)

func (c ShutdownSet) apply(t *tx) error {
	s := model.Shutdown{Maintenance: c.Maintenance, Within: c.Within, Stage: api.ShutdownPlanned}
	s.Start, s.End, s.By = s.Start.UTC(), s.End.UTC(), clip(s.By)
	if err := checkReason(s.Reason, false); err != nil {
		return err
	}
	endsAhead := s.End.After(later(s.Start, t.now)) && !s.End.After(t.now.Add(model.HorizonMax))
	if !validID(s.ID) || !endsAhead || s.Within <= 0 {
		return invalid("shutdown %q %s within %s: want an id, times ahead in order, and a length", s.ID, s.Span(), s.Within)
	}
	if !s.Start.After(t.now) {
		t.beginShutdown(s)
		return nil
	}
	for _, o := range t.state.PlannedShutdowns {
		if o.Start.Equal(s.Start) && o.End.Equal(s.End) {
			return nil // repeated
		}
		if s.Start.Before(o.End) && o.Start.Before(s.End) {
			return fmt.Errorf("a shutdown of the site is planned %s already: %w", o.Span(), ErrState)
		}
	}
	if n := len(t.state.PlannedShutdowns); n >= model.MaintenancesMax {
		return invalid("%d shutdowns are planned: want at most %d", n, model.MaintenancesMax)
	}
	s.Reminded = s.Start.Sub(t.now) <= model.ShutdownReminder
	t.planShutdown(s)
	t.emit("", "", event.ShutdownPlanned{Start: s.Start, End: s.End, Reason: s.Reason, By: actorOf(s.By)})
	t.warnOfShutdown(&s)
	return nil
}

func (c ShutdownEnd) apply(t *tx) error {
	if s := t.state.Shutdown; s != nil && s.ID == c.ID && s.Stage != api.ShutdownStarting {
		t.awaitHosts(*s, event.ShutdownOver{Early: true, By: actorOf(c.By)})
	}
	for _, s := range t.state.PlannedShutdowns {
		if s.ID == c.ID {
			t.cancelShutdown(&s, event.ShutdownCancelled{By: actorOf(c.By)})
		}
	}
	return nil
}

// planShutdown adds a planned shutdown, or replaces it.
func (t *tx) planShutdown(s model.Shutdown) {
	t.unplanShutdown(s.ID)
	t.state.PlannedShutdowns = append(t.state.PlannedShutdowns, s)
	slices.SortFunc(t.state.PlannedShutdowns, func(a, b model.Shutdown) int { return a.Start.Compare(b.Start) })
	t.touchSchedulersAt(&s)
}

// touchSchedulersAt is touchScheduler for each cluster that a shutdown meets.
func (t *tx) touchSchedulersAt(s *model.Shutdown) {
	for _, r := range t.MetByShutdown(s) {
		t.touchScheduler(r)
	}
}

// unplanShutdown replaces the list of planned shutdowns by a copy without one.
func (t *tx) unplanShutdown(id string) {
	var others []model.Shutdown
	for _, s := range t.state.PlannedShutdowns {
		if s.ID != id {
			others = append(others, s)
		} else {
			t.touchSchedulersAt(&s)
		}
	}
	t.state.PlannedShutdowns = others
	t.state.HostsIndex = t.index
}

// cancelShutdown removes a shutdown that has not begun, and tells those who were warned.
func (t *tx) cancelShutdown(s *model.Shutdown, cancelled event.ShutdownCancelled) {
	t.unplanShutdown(s.ID)
	cancelled.Start, cancelled.End = s.Start, s.End
	t.emit("", "", cancelled)
	how := by("cancelled", string(cancelled.By))
	if cancelled.ByRestore {
		how = "cancelled by a restore"
	}
	for _, r := range t.MetByShutdown(s) {
		cancelled.Cluster = r.Name
		t.emit(r.ID, "", cancelled)
		t.noticeOfShutdown(r, "the shutdown of the site "+s.Span()+" is "+how)
	}
}

// MetByShutdown returns the clusters and bookings that need hosts during a shutdown. Callers must not change them.
func (r reader) MetByShutdown(s *model.Shutdown) (out []*model.Reservation) {
	for res := range scan(r, tabReservations, "name", "") {
		needsHosts := res.Running() || res.InGrace() || res.State == api.StateBooked
		if needsHosts && s.Meets(res) {
			out = append(out, res)
		}
	}
	return out
}

// warnOfShutdown tells owners and users what a shutdown does to their clusters.
func (t *tx) warnOfShutdown(s *model.Shutdown) {
	for _, r := range t.MetByShutdown(s) {
		effect, fate := event.ShutdownStopsNodes, "Its nodes are off for that time, which is not charged. Save your work"
		if s.Delays(r) && r.End.After(s.End) {
			effect, fate = event.ShutdownDelaysStart, "It begins afterwards"
		} else if s.Delays(r) {
			effect, fate = event.ShutdownTakesSlot, "It loses its whole slot, so book another one"
		}
		t.emit(r.ID, "", event.ShutdownAffectsCluster{Cluster: r.Name, Start: s.Start, End: s.End, Reason: s.Reason, Effect: effect})
		t.noticeOfShutdown(r, s.Text()+". "+fate)
	}
}

// noticeOfShutdown shows a text to the users of a cluster that may be running.
func (t *tx) noticeOfShutdown(old *model.Reservation, text string) {
	if old.MayHaveGuests() {
		r := clone(old)
		t.notice(r, r.Name+": "+text)
		t.save(r)
	}
}
