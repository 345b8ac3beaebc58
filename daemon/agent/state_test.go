package agent

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/caller"
)

// stateSource is a real replicated state, without Raft, as an agent's source.
type stateSource struct{ *controltest.Rig }

func (s stateSource) Assignment(ctx context.Context, after uint64) (model.Assignment, error) {
	if after == 0 {
		return s.FSM.View().AssignmentFor(controltest.HostID(0)), nil
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return s.FSM.WatchHost(ctx, controltest.HostID(0), after).AssignmentFor(controltest.HostID(0)), nil
}

func (s stateSource) Report(ctx context.Context, r model.HostReport) error {
	return s.Control.Report(ctx, r)
}

func (s stateSource) Lease(ctx context.Context, req model.LeaseRequest) (time.Duration, uint64, error) {
	return s.Control.Lease(ctx, controltest.HostID(0), req)
}

func (s stateSource) Vouch(context.Context, string, map[string]string) (time.Duration, []string, error) {
	return 0, nil, errors.New("there is no other host")
}

func (stateSource) Disk(context.Context, string, string, uint64) (io.ReadCloser, error) {
	return nil, errors.New("there is no other host")
}

func (stateSource) FlushCopy(context.Context, string, string, uint64) (string, error) {
	return "", errors.New("there is no other host")
}

func (s stateSource) Roll(context.Context, string) ([]byte, error) {
	return nil, errors.New("there is no added roll")
}

func (s stateSource) Memory(context.Context, string, string) (hostops.Incoming, error) {
	return hostops.Incoming{}, ErrNoOffer
}

func (s stateSource) Image(context.Context, string, string, bool) (io.ReadCloser, error) {
	return nil, errors.New("there is no other host")
}

// besideState runs do beside an agent whose host obeys a state, in virtual time.
func besideState(t *testing.T, do func(ctx context.Context, t *testing.T, s stateSource, host *fake.Host)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := stateSource{controltest.New(t, controltest.Options{Hosts: 1})}
		host := fake.New(fake.Config{StopAfter: 3 * time.Second, ReadyAfter: 5 * time.Second})
		defer host.Close()
		a, err := New(Config{
			HostID: controltest.HostID(0), DataDir: t.TempDir(), PublicBridge: "br-pub", Source: s, Catalog: s.Catalog,
			Domains: host.Domains(), Networks: host.Networks(), Volumes: host.Volumes(), Targets: host.Targets(), Images: host.Images(),
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- a.Run(ctx) }()
		defer func() { cancel(); <-done }()
		do(ctx, t, s, host)
	})
}

// TestPowerAsTheStateSeesIt has an agent and the state agree on what was restarted: a node is
// called ready only when it has been off and is back.
func TestPowerAsTheStateSeesIt(t *testing.T) {
	besideState(t, func(ctx context.Context, t *testing.T, s stateSource, host *fake.Host) {
		spec := controltest.Spec("lab", 1)
		spec.Rolls = []string{"base"} // the fake host's images have no accounts of schedulers
		res, err := s.Control.Reserve(ctx, caller.Caller{Project: "studio", Token: "op"}, spec)
		if err != nil {
			t.Fatal(err)
		}
		worker := func() model.Node {
			r, _ := s.FSM.View().Reservation(res.ID)
			return r.Nodes[1]
		}
		started := func() time.Time {
			list, _ := host.Domains().List(ctx)
			for _, d := range list {
				if d.Node == "compute-0" && d.State == hostops.DomainRunning {
					return d.Started
				}
			}
			return time.Time{}
		}
		// becomes waits for a state, and says when the node that is in it was started.
		becomes := func(state string) time.Time {
			t.Helper()
			for range 3000 {
				synctest.Wait()
				if worker().State == state {
					return started()
				}
				time.Sleep(100 * time.Millisecond)
			}
			t.Fatalf("in vain for %s: %+v", state, worker())
			return time.Time{}
		}
		power := func(action string) {
			t.Helper()
			if _, err := s.Control.Power(ctx, caller.Caller{Name: "op"}, res.ID, api.PowerRequest{Action: action, Nodes: []string{"compute-0"}}); err != nil {
				t.Fatal(err)
			}
		}
		last := becomes(model.NodeReady)
		for range 3 {
			time.Sleep(time.Second)
			power(api.PowerRestart)
			if now := becomes(model.NodeReady); !now.After(last) {
				t.Fatalf("it is called ready, and was started at %v, before it was restarted", now)
			} else {
				last = now
			}
		}
		power(api.PowerStop)
		if now := becomes(model.NodeStopped); !now.IsZero() {
			t.Errorf("it is called stopped, and runs since %v", now)
		}
		power(api.PowerStart)
		becomes(model.NodeReady)
		power(api.PowerStop)
		power(api.PowerStart) // at once: it is on its way off
		if now := becomes(model.NodeReady); !now.After(last) {
			t.Errorf("it is called ready, and was started at %v", now)
		}
		if r, _ := s.FSM.View().Reservation(res.ID); len(r.Conditions) > 0 {
			t.Errorf("conditions are %+v", r.Conditions)
		}
	})
}

func (s stateSource) Holdings(context.Context, model.Holdings) error { return errors.ErrUnsupported }
