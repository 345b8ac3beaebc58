package agent

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"vcn/fsm/model"
	"vcn/internal/pause"
)

// describe is the host's account: one object for each action, with what its
// step does or why it failed, and the objects of steps that nobody wants any
// more but that still run.
func describe(acts []action, steps map[string]*step, ranBefore []model.Object) []model.Object {
	out := slices.Grow([]model.Object(nil), len(acts))
	have := map[[3]string]bool{}
	add := func(o model.Object) {
		key := [3]string{o.Kind, o.ID, o.Digest}
		if o.Kind != "" && !have[key] {
			have[key] = true
			out = append(out, o)
		}
	}
	for _, act := range acts {
		o := act.object
		if s := steps[act.key]; s != nil {
			switch {
			case o.Config != "":
				describeUpdate(&o, act, s)
			case s.running && s.object.Config != "" && o.State == model.ObjReady: // of a change that was taken back
				o.Config, o.Message = s.object.Config, s.object.Message
			case s.running && act.overtakes && o.State == model.ObjOff: // until what is cancelled has ended
				o.State = model.ObjStopping
			case s.running && o.State == model.ObjWorking && s.object.Message != "":
				o.Message = s.object.Message
			case !s.running && s.failed != "" && act.run != nil:
				o.Message, o.Lasting, o.Output = s.failed, s.lasting, s.output
				if o.State != model.ObjReady && !o.Blocked {
					o.State = model.ObjFailed
				}
			}
		}
		add(o)
	}
	for _, s := range steps {
		if s.running {
			add(s.object)
		}
	}
	for _, o := range ranBefore {
		add(o)
	}
	slices.SortFunc(out, func(a, b model.Object) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Digest, b.Digest))
	})
	return out
}

// running lists the objects that steps work on now. The caller holds a.mu.
func (a *Agent) running() []model.Object {
	var out []model.Object
	for _, s := range a.steps {
		if s.running {
			out = append(out, s.object)
		}
	}
	return out
}

// reporter sends the latest report, and only that, beside the loop: a report
// that finds no leader must not keep the host from its work.
type reporter struct {
	source Source
	log    *slog.Logger

	mu   sync.Mutex
	last model.HostReport
	at   time.Time // when it was true
	wake chan struct{}
}

const (
	// reportAgain is how long an unchanged report stays unsent.
	reportAgain = time.Minute
	// progressEvery is how often a report is sent that differs only in what
	// steps say of their progress.
	progressEvery = time.Second
	reportGapMin  = 50 * time.Millisecond
	reportGapMax  = 2 * time.Second
)

// reportGap returns the pause after a report. Each report names all objects, and each object brings news.
// So the bytes of a busy host would grow with the square of its objects, if the pause did not grow.
// A leader that is slow to take reports gets fewer.
func reportGap(r model.HostReport, took time.Duration) time.Duration {
	return min(max(reportGapMin, time.Duration(len(r.Objects))*15*time.Millisecond, 4*took), reportGapMax)
}

func newReporter(source Source, log *slog.Logger) *reporter {
	return &reporter{source: source, log: log, wake: make(chan struct{}, 1)}
}

// set replaces what is to be sent.
func (r *reporter) set(rep model.HostReport) {
	r.mu.Lock()
	r.last, r.at = rep, time.Now()
	r.mu.Unlock()
	pause.Wake(r.wake)
}

// run sends changed reports until ctx ends.
func (r *reporter) run(ctx context.Context) {
	sent, states := "", ""
	backoff := pause.Backoff{First: retryFirst, Max: 2 * time.Second}
	var sentAt time.Time
	again := time.NewTicker(reportAgain)
	defer again.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		case <-again.C:
			// What a host that cannot be observed once held is no news.
			r.mu.Lock()
			if time.Since(r.at) < reportAgain {
				sent = ""
			}
			r.mu.Unlock()
		}
		for ctx.Err() == nil {
			r.mu.Lock()
			rep := r.last
			r.mu.Unlock()
			sum := digest(rep)
			if rep.Host == "" || sum == sent {
				break
			}
			now := digest(withoutProgress(rep))
			if due := sentAt.Add(progressEvery); now == states && sent != "" && time.Now().Before(due) {
				pause.For(ctx, min(time.Until(due), reportGapMin)) // a real change may come meanwhile
				continue
			}
			sctx, cancel := context.WithTimeout(ctx, reportTimeout)
			began := time.Now()
			err := r.source.Report(sctx, rep)
			cancel()
			if err == nil {
				sent, states, sentAt = sum, now, time.Now()
				backoff.Reset()
				pause.For(ctx, reportGap(rep, time.Since(began)))
				continue
			}
			r.log.Warn("report", "err", err)
			pause.For(ctx, backoff.Next())
		}
	}
}

// withoutProgress is the report without the words of running steps.
func withoutProgress(r model.HostReport) model.HostReport {
	r.Objects = slices.Clone(r.Objects)
	for i := range r.Objects {
		if r.Objects[i].State == model.ObjWorking {
			r.Objects[i].Message = ""
		}
	}
	return r
}
