package hostcheck

import (
	"cmp"
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Control is what a check needs of the leader.
type Control interface {
	ReserveOn(ctx context.Context, who caller.Caller, spec api.Spec, on map[string]string, dryRun bool) (*model.Reservation, error)
	Release(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error)
	RemoveProject(ctx context.Context, who caller.Caller, name string) error
	NoteCheck(ctx context.Context, host string, check api.HostCheck) error
	NoteNetworkFault(ctx context.Context, reservation, host, fault string) error
}

// Checker is the leader's part of checks and probes.
type Checker struct {
	HostID     string
	State      *fsm.FSM
	Control    Control
	HTTPClient func(host string) *http.Client
	Log        *slog.Logger

	mu      sync.Mutex
	term    context.Context // nil unless this host leads
	work    sync.WaitGroup
	tidying sync.Mutex
	running *run
	faults  map[string][]api.Finding // by reservation
}

// Run works for one term.
func (c *Checker) Run(ctx context.Context) {
	c.mu.Lock()
	c.term, c.faults = ctx, map[string][]api.Finding{}
	c.mu.Unlock()
	c.work.Go(func() { c.tidy(ctx) })
	c.probeClusters(ctx)
	c.mu.Lock()
	c.term, c.faults = nil, nil
	c.mu.Unlock()
	c.work.Wait()
}

// Start begins a check of hosts, which req names by their ids.
func (c *Checker) Start(ctx context.Context, req api.HostCheckRequest) ([]api.HostCheck, error) {
	return c.start(ctx, req, false)
}

// Try returns what Start would return, and starts nothing.
func (c *Checker) Try(ctx context.Context, req api.HostCheckRequest) ([]api.HostCheck, error) {
	return c.start(ctx, req, true)
}

func (c *Checker) start(ctx context.Context, req api.HostCheckRequest, dryRun bool) ([]api.HostCheck, error) {
	v := c.State.View()
	r := &run{Checker: c, id: strings.ToLower(rand.Text()[:12]), req: req, began: time.Now().UTC(), step: "asking the hosts", results: map[string]*api.HostCheck{}}
	var started []api.HostCheck
	for _, h := range machines(v) {
		if len(req.Hosts) == 0 || slices.Contains(req.Hosts, h.ID) {
			r.hosts, r.results[h.ID], started = append(r.hosts, h), &api.HostCheck{}, append(started, r.progress(h))
		}
	}
	if slices.ContainsFunc(req.Hosts, func(id string) bool { return r.results[id] == nil }) || len(r.hosts) == 0 {
		return nil, api.Invalid("one field is wrong", []api.FieldError{api.WrongField("hosts", "",
			api.Textf("machines from the list of hosts%s; each check writes to the shared store", api.Hint("vcnctl host list")))})
	}
	if err := r.checkRequest(ctx); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.term == nil:
		return nil, &api.Problem{Status: http.StatusServiceUnavailable, Code: api.CodeNoLeader, Detail: "this host does not lead yet", Next: "try again in a moment"}
	case c.running != nil:
		p := &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "another check is running: " + c.running.step}
		return nil, p.Advise(wording.Run("wait for it, or stop it", "host check --cancel"))
	case dryRun:
		return started, nil
	}
	term := c.term
	ctx, r.stop = context.WithCancel(term)
	c.running = r
	c.work.Go(func() {
		defer r.stop()
		r.check(ctx)
		if r.removeCluster(term); ctx.Err() == nil {
			r.save(term)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.running = nil
	})
	return started, nil
}

// Stop ends a check without a result, and reports whether it was running.
func (c *Checker) Stop(id string) (running bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if running = c.running != nil && c.running.id == id; running {
		c.running.stop()
	}
	return running
}

// IsRunning reports whether the check with this id is running.
func (c *Checker) IsRunning(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running != nil && c.running.id == id
}

// Checks returns the running or last check of each host that has one, by name.
func (c *Checker) Checks() (out []api.HostCheck) {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.State.View()
	for _, h := range machines(v) {
		if c.running != nil && c.running.results[h.ID] != nil {
			out = append(out, c.running.progress(h))
		} else if h.Check != nil {
			check := *h.Check
			check.Host = h.Name // it may have been renamed
			out = append(out, check)
		}
	}
	markSlow(v, out)
	return out
}

// machines returns the hosts by name, without shared stores and forgotten hosts.
func machines(v *fsm.View) []model.Host {
	all := slices.DeleteFunc(v.Machines(), func(h model.Host) bool { return h.Status == model.HostForgotten })
	slices.SortFunc(all, func(a, b model.Host) int { return cmp.Compare(a.Name, b.Name) })
	return all
}
