package world

import (
	"context"
	"slices"
	"time"

	"vcn/fsm/model"
)

// answerRecovery sends the host's holdings to whoever leads, for as long as the host holds.
func (p *process) answerRecovery() {
	if _, holds := p.agent.Holdings(); !holds || p.answers {
		return
	}
	p.answers = true
	w := p.h.w
	w.sched.spawn(p.ctx, p.life, w.some(time.Second), "holdings of "+p.h.id, func(ctx context.Context) {
		for held, holds := p.agent.Holdings(); holds; held, holds = p.agent.Holdings() {
			if p.h == w.store { // the images are the leader's
				held.Objects = slices.DeleteFunc(slices.Clone(held.Objects), func(o model.Object) bool { return o.Kind == model.KindImage })
			}
			if p.h.tells(w.leader) {
				w.noteAnswer(p.h, held.Era)
				_ = w.leader.proc.control.TakeHoldings(ctx, held) // it is repeated anyway
			}
			actorOf(ctx).wait(10*time.Second, "repeat the holdings")
		}
		p.answers = false
	})
}
