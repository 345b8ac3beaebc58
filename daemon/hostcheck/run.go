package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/fsm/model"
)

const (
	callsAtOnce = 16
	problemsMax = 20 // of one host
)

// run is one check of some hosts. Only its own goroutine writes the results.
type run struct {
	*Checker
	id      string
	req     api.HostCheckRequest
	began   time.Time
	hosts   []model.Host
	able    []model.Host              // all that answer, by name
	results map[string]*api.HostCheck // by id, for each of hosts
	stop    context.CancelFunc
	step    string // guarded by Checker.mu
}

func (r *run) check(ctx context.Context) {
	able, errs := r.greet(ctx, machines(r.State.View()))
	r.able = able
	for _, h := range r.hosts {
		if err := errs[h.ID]; err != nil {
			r.fail(h, "the leader cannot ask it: "+err.Error(), "see on it: journalctl -u vcnd")
		}
	}
	networks := r.checkNetworks(ctx, able)
	r.checkSetup(ctx, able)
	r.checkFences(ctx, able)
	r.checkRouters(ctx, able)
	stores := r.checkStores(ctx, able)
	portals := r.checkPortals(ctx, able)
	r.checkImages(ctx, able)
	var compute []model.Host
	for _, h := range r.checked(able) {
		switch {
		case !computes(h):
		case r.req.Quick:
			r.note(h, "a quick check starts no worker")
		case !networks || !stores || !portals: // the cluster would hang, and blame other hosts
			r.skip(h, "the worker: networks and stores must pass first")
		default:
			compute = append(compute, h)
		}
	}
	for len(compute) > 0 && ctx.Err() == nil {
		r.removeCluster(ctx)
		compute = r.checkWorkers(ctx, compute)
	}
}

// greet returns the hosts that can take part, and why the others cannot.
func (c *Checker) greet(ctx context.Context, hosts []model.Host) (able []model.Host, why map[string]error) {
	why = map[string]error{}
	for i, err := range each(hosts, func(h model.Host) error {
		if h.Status != model.HostAlive {
			return errors.New("its status is " + h.Status)
		}
		return callHello.try(ctx, c, h.ID, none{})
	}) {
		if why[hosts[i].ID] = err; err == nil {
			able = append(able, hosts[i])
		}
	}
	return able, why
}

// each returns the result of do for each item. Several calls run at once.
func each[T, R any](items []T, do func(T) R) []R {
	out := make([]R, len(items))
	var g errgroup.Group
	g.SetLimit(callsAtOnce)
	for i, item := range items {
		g.Go(func() error { out[i] = do(item); return nil })
	}
	_ = g.Wait() // no call fails
	return out
}

func (r *run) covers(h model.Host) bool { return r.results[h.ID] != nil }

// checked returns those of some hosts that the check is about.
func (r *run) checked(hosts []model.Host) []model.Host { return only(hosts, r.covers) }

func only[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

func (r *run) say(format string, a ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.step = fmt.Sprintf(format, a...)
}

func (r *run) progress(h model.Host) api.HostCheck {
	return api.HostCheck{ID: r.id, Host: h.Name, Time: r.began, State: api.CheckRunning, Step: r.step}
}

func (r *run) pass(h model.Host, format string, a ...any) { add(&r.results[h.ID].Passed, format, a...) }
func (r *run) skip(h model.Host, format string, a ...any) {
	add(&r.results[h.ID].Skipped, format, a...)
}
func (r *run) note(h model.Host, format string, a ...any) { add(&r.results[h.ID].Notes, format, a...) }

func add(lines *[]string, format string, a ...any) {
	*lines = append(*lines, oneLine(fmt.Sprintf(format, a...)))
}

// fail adds a problem to a host's result. That of a host which the check is not about goes to the first result.
//
// Findings of the kind check:
//   - Each problem that a check has found is a separate finding, in the words of the check.
func (r *run) fail(h model.Host, problem, remedy string) {
	if !r.covers(h) {
		h = r.hosts[0]
	}
	c := r.results[h.ID]
	c.Problems = append(c.Problems, api.Finding{Kind: api.FindingCheck, Host: h.Name, Problem: oneLine(problem), Remedy: remedy})
}

func (r *run) save(ctx context.Context) {
	for _, h := range r.hosts {
		c := r.results[h.ID]
		c.ID, c.Host, c.Time, c.State = r.id, h.Name, r.began, api.CheckPassed
		if len(c.Problems) > 0 {
			c.State = api.CheckFailed
		} else if len(c.Skipped) > 0 {
			c.State = api.CheckIncomplete
		}
		if more := len(c.Problems) - problemsMax; more > 0 {
			c.Problems = c.Problems[:problemsMax]
			r.note(h, "%d more problems are not shown", more)
		}
		if err := r.Control.NoteCheck(ctx, h.ID, *c); err != nil {
			r.Log.Warn("cannot keep the result of a host check", "peer", h.Name, "err", err)
		}
	}
}

// refusal returns the text of an error without the advice for owners.
func refusal(err error) string {
	if p, ok := errors.AsType[*api.Problem](err); ok {
		err = &api.Problem{Detail: p.Detail, Errors: p.Errors, Reasons: p.Reasons}
	}
	return err.Error()
}
