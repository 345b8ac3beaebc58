package httpapi_test

import (
	"context"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// idleChecker takes each request, and checks nothing.
type idleChecker struct{}

func (idleChecker) Start(_ context.Context, req api.HostCheckRequest) (out []api.HostCheck, _ error) {
	for _, id := range req.Hosts {
		out = append(out, api.HostCheck{Host: id, State: api.CheckRunning})
	}
	return out, nil
}

func (c idleChecker) Try(ctx context.Context, req api.HostCheckRequest) ([]api.HostCheck, error) {
	return c.Start(ctx, req)
}
func (idleChecker) IsRunning(id string) bool     { return id == "k" }
func (idleChecker) Stop(id string) bool          { return id == "k" }
func (idleChecker) Checks() []api.HostCheck      { return nil }
func (idleChecker) NetworkFaults() []api.Finding { return nil }

func TestACheckTakesHostsByName(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	got := decode[api.List[api.HostCheck]](t, w.op("POST", api.PathHostChecks, api.HostCheckRequest{Hosts: []string{"h2"}}), 202).Items
	if len(got) != 1 || got[0].Host != controltest.HostID(2) {
		t.Errorf("the checker was asked for %+v", got)
	}
	decode[api.Problem](t, w.op("POST", api.PathHostChecks, api.HostCheckRequest{Hosts: []string{"h2", "h9"}}), 404)
	decode[api.Problem](t, w.op("DELETE", api.PathHostChecks+"/other", nil), 404)
}
