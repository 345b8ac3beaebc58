package control

import (
	"context"
	"errors"
	"slices"
	"sync"

	"vcn/daemon/plan"
	"vcn/internal/pause"
)

// ErrNoPrune is the error of Config.PruneBackupsFully if the operator prunes the repository.
var ErrNoPrune = errors.New("vcn may not prune the repository")

// erasurePrunes has the erased volumes whose data the repository keeps until it is pruned. A prune may outlast the
// request. The next leader does not know of them, as it does not know of a schedule's forget.
type erasurePrunes struct {
	mu      sync.Mutex
	owed    []*plan.Subject // a prune settles those that were there when it began
	running bool
	failure error // of the last prune
}

func (p *erasurePrunes) owePrune(s plan.Subject) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.owed = append(slices.DeleteFunc(p.owed, func(o *plan.Subject) bool { return *o == s }), &s)
}

// unpruned returns those with a name or an id.
func (p *erasurePrunes) unpruned(ref string) (out []plan.Subject) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.owed {
		if s.ID == ref || s.Name == ref {
			out = append(out, *s)
		}
	}
	return out
}

func (p *erasurePrunes) state() (running bool, failure error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running, p.failure
}

// start begins a prune, unless one runs. It reports whether it did.
func (p *erasurePrunes) start(prune func() error) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running {
		return false
	}
	settles := slices.Clone(p.owed)
	p.running = true
	go func() {
		err := prune()
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.running, p.failure = false, err; err == nil {
			p.owed = slices.DeleteFunc(p.owed, func(s *plan.Subject) bool { return slices.Contains(settles, s) })
		}
	}()
	return true
}

func (e *eraser) owesPrune() bool { return slices.Contains(e.c.erasures.unpruned(e.ID), e.Subject) }

// awaitPrune has the repository pruned if the volume needs that. It reports whether a prune has freed its data.
func (e *eraser) awaitPrune(ctx context.Context) bool {
	if e.pruning = e.owesPrune(); !e.pruning || e.unlisted || e.refused {
		return false
	}
	for started := false; e.owesPrune(); {
		if running, _ := e.c.erasures.state(); started && !running && e.owesPrune() {
			return false
		}
		started = started || e.c.erasures.start(func() error { return e.c.pruneFully(context.WithoutCancel(ctx)) })
		if !pause.For(ctx, erasurePollEvery) {
			return false
		}
	}
	return true
}

func (c *Control) pruneFully(ctx context.Context) error {
	if c.cfg.PruneBackupsFully == nil {
		return ErrNoPrune
	}
	err := c.runPrune(ctx, c.cfg.PruneBackupsFully)
	if err != nil {
		c.cfg.Log.Error("cannot prune the backups of an erased volume", "err", err)
	}
	return err
}

// pruneLeft says why the repository still has data of forgotten backups, or returns "".
func (e *eraser) pruneLeft() string {
	switch running, failure := e.c.erasures.state(); {
	case len(e.backups) > 0:
		return "the repository is pruned once the backups are forgotten"
	case !e.owesPrune():
		return ""
	case e.mayStillSave(e.c.cfg.State.View()):
		return "the repository is pruned once the backup has stopped"
	case running:
		return "the repository is still being pruned"
	case errors.Is(failure, errRestoreFirst):
		return "the repository is not pruned while a backup is being restored"
	case errors.Is(failure, ErrNoPrune):
		return "vcn may not prune this repository: an operator runs restic prune --max-unused 0"
	}
	return "the repository was not pruned; the log of vcnd says why"
}
