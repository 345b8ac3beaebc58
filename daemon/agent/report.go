package agent

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/api"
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
				o.Message, o.Queued = s.object.Message, s.object.Queued
			case s.running && o.State == model.ObjStopping && s.what == act.what:
				o.Message = s.object.Message
			case !s.running && s.unchanged:
				o.Unchanged = true
			case !s.running && s.failed != "" && act.run != nil:
				o.Message, o.Lasting, o.Damaged, o.Output = s.failed, s.lasting, s.damaged, s.output
				if o.State != model.ObjReady && !o.Blocked {
					o.State = model.ObjFailed
				}
			}
		}
		if o.ShareTrouble != "" { // last, so that no step hides it
			o.Message = strings.TrimSuffix(o.ShareTrouble+"; "+o.Message, "; ")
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

// completeReport adds to the objects of a look what its actions do not know. The caller holds a.mu.
func (a *Agent) completeReport(objects []model.Object, in diffInput, holds bool) {
	if in.seen.staleExports {
		a.sight.withholdNews(objects)
	} else if a.hold.active() && in.assign.Version == a.assign.Version {
		a.answerHold(in.assign, in.seen, objects)
	}
	if !holds && !in.assign.Census { // a recovery asks which nodes run
		a.drift.amendReport(objects, in.now)
	}
	if in.live && !holds {
		a.reportCutOffs(objects)
		a.reportPauses(objects, in.seen)
	}
	deferInventories(objects)
	a.sight.objects = objects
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

	mu    sync.Mutex
	last  model.HostReport
	at    time.Time     // when it was true
	batch time.Duration // its batchTime
	wake  chan struct{}
}

const (
	// reportAgain is how long an unchanged report stays unsent.
	reportAgain = time.Minute
	// progressEvery is how often a report is sent that differs only in what
	// steps say of their progress.
	progressEvery = time.Second
	reportGapMin  = 50 * time.Millisecond
	reportGapMax  = 2 * time.Second
	// A host waits batchPerHost for each other host of its largest cluster, if these are batchHostsMin or more. So a
	// cluster of up to a hundred hosts sends some twenty reports of unfinished work a second.
	batchPerHost  = 50 * time.Millisecond
	batchHostsMin = 10
	batchMax      = 5 * time.Second
)

// batchTime returns how long a report may wait for the end of the work that it tells of. Workers wait for the news of
// their frontend, and a node that moves may be paused, so these never wait.
func batchTime(r model.HostReport, as model.Assignment) time.Duration {
	hosts, busy := 0, false
	for _, n := range as.Networks {
		hosts = max(hosts, len(n.Peers))
	}
	for _, o := range r.Objects {
		if o.Migration != 0 {
			return 0
		}
		busy = busy || o.Config == api.ConfigUpdating || o.State == model.ObjWorking && o.Kind != model.KindImage || o.State == model.ObjBooting
	}
	if !busy || hosts < batchHostsMin || slices.ContainsFunc(as.Nodes, func(n model.NodeWork) bool { return n.Frontend || n.Migration != nil }) {
		return 0
	}
	return min(time.Duration(hosts)*batchPerHost, batchMax)
}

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
func (r *reporter) set(rep model.HostReport, as model.Assignment) {
	r.mu.Lock()
	r.last, r.at, r.batch = rep, time.Now(), batchTime(rep, as)
	r.mu.Unlock()
	pause.Wake(r.wake)
}

// afterBatch returns the latest report once its batchTime has passed since a time.
func (r *reporter) afterBatch(ctx context.Context, since time.Time) model.HostReport {
	for {
		r.mu.Lock()
		rep, left := r.last, r.batch-time.Since(since)
		r.mu.Unlock()
		if left <= 0 || ctx.Err() != nil {
			return rep
		}
		select {
		case <-r.wake:
		case <-time.After(left):
		case <-ctx.Done():
		}
	}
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
		for since := time.Now(); ctx.Err() == nil; {
			rep := r.afterBatch(ctx, since)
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
				sent, states, sentAt, since = sum, now, time.Now(), time.Now()
				backoff.Reset()
				pause.For(ctx, reportGap(rep, time.Since(began)))
				continue
			}
			r.log.Warn("cannot report", "err", err)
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
