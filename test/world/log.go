package world

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/fsmtest"
	"vcn/fsm/model"
)

var (
	errNotLeader = errors.New("this host does not lead")
	errUnknown   = errors.New("leadership was lost while committing")
)

// entry is a command that the leader has taken and not yet committed.
type entry struct {
	cmd    []byte
	by     string // name of the actor that proposed it
	done   bool
	result any
	index  uint64
}

// log is the replicated log as its users see it: entries are committed in order, some time after
// they were taken. When the leader changes, each entry that is not committed yet is or is not in
// the log of the next leader, together with all before it.
type log struct {
	w       *World
	state   *fsm.FSM
	view    *fsm.View     // of state, as it is now
	local   fsmtest.Local // of state
	pending []*entry
	held    []fsm.Type // it takes no such commands for now
	index   uint64
	format  byte // the newest of any entry
	// views are the latest states: what a peer that lags behind may answer from.
	views []*fsm.View
	// audited outlives restores.
	audited []model.AuditedCommand
}

const viewsKept = 8

func typeOf(cmd []byte) fsm.Type { return fsm.Type(binary.BigEndian.Uint16(cmd[1:])) }

// bodyOf returns the JSON of a command, which follows its format, type and time.
func bodyOf(cmd []byte) []byte { return cmd[1+2+8:] }

// commit applies all that is pending up to e.
func (l *log) commit(e *entry) {
	for !e.done {
		first := l.pending[0]
		l.pending = l.pending[1:]
		l.apply(first)
		first.done, l.index = true, first.index
		l.format = max(l.format, first.cmd[0])
		before := l.view
		l.view = l.state.View()
		l.views = append(l.views, l.view)
		if len(l.views) > viewsKept {
			l.views = slices.Delete(l.views, 0, 1)
		}
		l.w.committed(first, before)
	}
}

// change ends the leader's term: a part of what is pending gets into the log, the rest is lost.
func (l *log) change() {
	if n := l.w.rng.IntN(len(l.pending) + 1); n > 0 {
		l.commit(l.pending[n-1])
	}
	l.pending = nil
}

// applier is one host's way to the log. It implements control.Applier.
type applier struct{ h *host }

// applyTimeMax is how long vcn waits for a commit.
const applyTimeMax = 10 * time.Second

// Apply commits one command, if this host leads.
func (a applier) Apply(ctx context.Context, cmd []byte) (any, uint64, error) {
	w, term := a.h.w, a.h.w.term
	if w.leader != a.h || slices.Contains(w.log.held, typeOf(cmd)) {
		return nil, 0, errNotLeader
	}
	w.checkFormat(cmd[0])
	w.must("a proposal", w.checkStays(cmd))
	e := &entry{cmd: cmd, by: actorOf(ctx).name}
	w.log.pending = append(w.log.pending, e)
	if w.tamper.hasty {
		return w.hasty(e)
	}
	takes := w.commitTime()
	if takes >= applyTimeMax { // it is committed all the same
		w.sched.after(takes, "commit late", func() {
			if w.term == term && !e.done {
				w.log.commit(e)
			}
		})
	}
	actorOf(ctx).wait(min(takes, applyTimeMax), "commit")
	switch {
	case w.term != term:
		return nil, 0, errUnknown
	case takes >= applyTimeMax:
		return nil, 0, context.DeadlineExceeded
	case !e.done:
		w.log.commit(e)
	}
	return e.result, e.index, nil
}
