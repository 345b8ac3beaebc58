package world

import (
	"context"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// tamper makes a part of vcn wrong on purpose, so that a test can see whether the world notices.
// The zero value leaves everything as it is.
type tamper struct {
	assignment func(h *host, a *model.Assignment)                            // before the host learns it
	report     func(h *host, r *model.HostReport)                            // before the host sends it
	driver     func(h *host, call string, op func() error) func() error      // instead of a driver's call
	overdo     map[string]func(context.Context, *control.Control, *fsm.View) // by task of the leader: after each of its rounds
	quota      func(*api.Quota)                                              // before the leader learns it
	backups    func([]api.Backup)                                            // before the leader reads their list
	posted     bool                                                          // a message counts as delivered once it is queued
	unwarned   bool                                                          // the warnings of ends and expiries are not sent
	asleep     string                                                        // these tasks of the leader never do a round
	hasty      bool                                                          // commands are acknowledged before they are committed
	buries     bool                                                          // a host that does not answer counts as clean
	lease      time.Duration                                                 // what hosts make of each lease
	forward    bool                                                          // all hosts seem to read what the leader reads
	gullible   bool                                                          // the clocks of all hosts seem to agree with the leader's
	trusting   bool                                                          // vcnd starts with any data directory
	overlooks  string                                                        // a kind of finding that the doctor leaves out
	bookish    bool                                                          // the doctor sees only the replicated state
	lavish     bool                                                          // the state does not check what the leader has planned against budgets
	weightless bool                                                          // all projects seem to have the weight 1
	unmarked   bool                                                          // a store does not notice that a crash has lost writes
	unguarded  bool                                                          // each member may do what a manager may
}

// apply applies a committed entry. A lavish log takes the budgets away while it applies a booking.
func (l *log) apply(e *entry) {
	v := l.state.View()
	if p, ok := v.Project(thrift); ok && l.w.tamper.lavish && typeOf(e.cmd) == fsm.TypeReservationBook {
		set := func(p model.Project, members []model.Member) {
			now, _ := l.state.View().Project(thrift)
			cmd, _ := fsm.EncodeAs(fsm.ProjectSet{Project: p, Was: now.Modified, Members: members, SetMembers: true}, v.Clock(), v.Format())
			_, _, _ = l.local.Apply(context.Background(), cmd)
		}
		set(model.Project{Name: thrift}, nil)
		defer set(p, v.Members(thrift))
	}
	e.result, e.index, _ = l.local.Apply(context.Background(), e.cmd) // it never fails
}

// hasty answers as if the entry were committed, and commits it later.
func (w *World) hasty(e *entry) (any, uint64, error) {
	term := w.term
	w.sched.after(w.some(2*time.Second), "commit", func() {
		if w.term == term && !e.done {
			w.log.commit(e)
		}
	})
	return fsm.Result{Index: w.log.index + uint64(len(w.log.pending))}, w.log.index + uint64(len(w.log.pending)), nil
}

// bury has the leader report for a host that it cannot hear.
func (w *World) bury(h *host) {
	w.sched.spawn(w.people.life.ctx, w.people.life, w.some(time.Minute), "bury "+h.id, func(ctx context.Context) {
		if w.leader != nil && h.gossip == model.HostDead {
			_ = w.leader.proc.control.Report(ctx, model.HostReport{Host: h.id, Applied: w.log.index})
		}
	})
}
