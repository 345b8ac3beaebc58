package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ClockAdvance takes a shutdown of the site through its stages:
//
//	planned    the planner gives out no new slot that starts in it, and no short one that meets it
//	stopping   from Start on: clusters halt (reservation_halt.go), transfers wait, no node moves, and no data expires
//	off        nothing holds it up any more (site_shutdown_waits.go), so the power may go
//	starting   from End on: all stays so until each host has reported, or HostsReturnMax is over
//
// docs/design/recovery.md has the reasons.

// ErrShutdown refuses a command during a shutdown of the site.
var ErrShutdown = fmt.Errorf("the site is shut down: %w", ErrState)

// Shutdown returns the shutdown of the site that is under way, or nil. Callers must not change it.
func (v *View) Shutdown() *model.Shutdown { return v.st.Shutdown }

// Shutdowns returns the shutdown that is under way, and then the planned ones by start.
func (v *View) Shutdowns() (out []model.Shutdown) {
	if s := v.st.Shutdown; s != nil {
		out = append(out, *s)
	}
	return append(out, v.st.PlannedShutdowns...)
}

func (t *tx) inShutdown() bool { return t.state.Shutdown != nil }

// refusedInShutdown reports whether a command would start a cluster, or take nodes from their hosts.
func refusedInShutdown(cmd Command) bool {
	return slices.Contains([]Type{TypeNodesMove, TypeRoomBorrow, TypeRoomReturn, TypeReservationBind, TypeRebootsPlan}, typeOf(cmd))
}

func (t *tx) putShutdown(s *model.Shutdown) {
	t.state.Shutdown = s
	t.state.HostsIndex = t.index // the planner and the leader's tasks follow that
}

// shutdownDeadlines tells when advanceShutdowns has work.
func (v *View) shutdownDeadlines(due func(time.Time)) {
	for _, s := range v.st.PlannedShutdowns {
		due(s.Start)
		if !s.Reminded {
			due(s.Start.Add(-model.ShutdownReminder))
		}
	}
	s := v.st.Shutdown
	if s == nil {
		return
	}
	if s.Stage != api.ShutdownStarting {
		due(s.End)
	}
	if !s.WaitUntil.IsZero() {
		due(s.WaitUntil)
	}
	if s.Stage != api.ShutdownOff && !v.holdsUp(s) {
		due(v.st.Clock)
	}
}

// advanceShutdowns does what is due. It comes before all other deadlines, so that they find the data reprieved.
func (t *tx) advanceShutdowns() {
	for _, s := range t.state.PlannedShutdowns {
		switch {
		case !s.End.After(t.now): // nobody has led in all its time
			t.unplanShutdown(s.ID)
			t.postponeExpiries()
		case !s.Start.After(t.now):
			t.unplanShutdown(s.ID)
			t.beginShutdown(s)
		case !s.Reminded && s.Start.Sub(t.now) <= model.ShutdownReminder:
			s.Reminded = true
			t.planShutdown(s)
			t.warnOfShutdown(&s)
		}
	}
	if t.inShutdown() {
		t.advanceShutdown(*t.state.Shutdown)
	}
}

func (t *tx) advanceShutdown(s model.Shutdown) {
	waitIsOver := !s.WaitUntil.IsZero() && !s.WaitUntil.After(t.now)
	switch {
	case s.Stage == api.ShutdownStarting && !t.holdsUp(&s):
		t.finishShutdown(event.ShutdownEnded{})
	case s.Stage == api.ShutdownStarting && waitIsOver:
		t.finishShutdown(event.ShutdownEnded{StillAwaited: event.Few(slices.Collect(t.ShutdownWaits(&s)))})
	case s.Stage == api.ShutdownStarting:
	case !s.End.After(t.now):
		t.awaitHosts(s, event.ShutdownOver{})
	case s.Stage == api.ShutdownStopping && !t.holdsUp(&s):
		s.Stage, s.WaitUntil = api.ShutdownOff, time.Time{}
		t.putShutdown(&s)
		t.emit("", "", event.ShutdownOff{End: s.End})
	case waitIsOver:
		s.WaitUntil = time.Time{}
		t.putShutdown(&s)
		t.settleAll()
	}
}

// beginShutdown has the clusters stop.
func (t *tx) beginShutdown(s model.Shutdown) {
	s.Stage, s.WaitUntil = api.ShutdownStopping, t.now.Add(s.Within/2)
	if t.inShutdown() {
		t.joinShutdown(*t.state.Shutdown, &s)
		return
	}
	t.putShutdown(&s)
	t.emit("", "", event.ShutdownBegun{Start: s.Start, End: s.End, Reason: s.Reason})
	t.cancelReboots(haltMessage, event.RebootsCancelled{Cause: event.RebootCancelForShutdown},
		api.RebootWaiting, api.RebootDraining, api.RebootRebooting, api.RebootChecking)
	t.postponeExpiries()
	if !s.Reminded {
		t.warnOfShutdown(&s)
	}
	t.settleAll()
}

// joinShutdown gives the shutdown under way the later end and the shorter wait of both.
func (t *tx) joinShutdown(s model.Shutdown, other *model.Shutdown) {
	if s.Stage == api.ShutdownStarting {
		s.Stage, s.WaitUntil = other.Stage, other.WaitUntil
	} else if other.WaitUntil.Before(s.WaitUntil) {
		s.WaitUntil = other.WaitUntil
	}
	if other.End.After(s.End) {
		s.End = other.End
		t.emit("", "", event.ShutdownExtended{End: s.End, Reason: other.Reason, By: actorOf(other.By)})
	}
	t.putShutdown(&s)
	// Each host of a UPS adds some seconds, and owners shall not get a message for each.
	if t.reprieveEnd().Sub(t.state.Reprieve.Until) > model.LongOutage {
		t.postponeExpiries()
	}
	t.settleAll()
}

// awaitHosts begins the stage "starting". A host counts as back once it has answered this entry.
func (t *tx) awaitHosts(s model.Shutdown, over event.ShutdownOver) {
	s.Stage, s.Index = api.ShutdownStarting, t.index
	s.End = model.Earliest(s.End, t.now)
	s.WaitUntil = t.now.Add(model.HostsReturnMax)
	t.putShutdown(&s)
	t.emit("", "", over)
	t.touchHosts()
	t.settleAll()
}

// awaitHostsAnew is called after an outage, which hosts that were back may not have survived.
func (t *tx) awaitHostsAnew() {
	if s := t.state.Shutdown; s != nil && s.Stage == api.ShutdownStarting {
		t.awaitHosts(*s, event.ShutdownOver{})
	}
}

// finishShutdown lets the clusters go on.
func (t *tx) finishShutdown(ended event.ShutdownEnded) {
	t.notePatchPause(t.state.Shutdown)
	t.putShutdown(nil)
	t.emit("", "", ended)
	t.settleAll()
}

// dropBegunShutdowns is called at the end of a recovery. The restored state cannot know whether they have ended.
func (t *tx) dropBegunShutdowns() {
	if t.inShutdown() {
		t.finishShutdown(event.ShutdownEnded{ByRestore: true})
	}
	for _, s := range t.state.PlannedShutdowns {
		if s.Start.Sub(t.now) <= model.ShutdownReminder {
			t.cancelShutdown(&s, event.ShutdownCancelled{ByRestore: true})
		}
	}
}
