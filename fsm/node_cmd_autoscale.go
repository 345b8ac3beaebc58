package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

// WorkersFollow books, prolongs and gives back extra workers of an active cluster: all of it, or nothing.
type WorkersFollow struct {
	ID       string
	Modified uint64       // the record's, that the leader planned on
	Join     []model.Node // with their seats and ends
	Binding  Binding
	Prolong  []WorkerEnd
	Leave    []string
	Waiting  api.Waiting
	Contest  model.Contest `json:",omitzero"`
	Scaling  model.Scaling `json:",omitzero"`
}

// WorkerEnd is the new end of an extra worker.
type WorkerEnd struct {
	Node  string
	Until time.Time
}

var _ = register[WorkersFollow](TypeWorkersFollow)

func (c WorkersFollow) apply(t *tx) error {
	r, err := t.unchanged(c.ID, c.Modified)
	if err != nil {
		return err
	}
	if r.State != api.StateActive {
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	if err := checkContest(r, c.Contest); err != nil {
		return err
	}
	for _, name := range c.Leave {
		n, err := stayingExtra(r, name)
		if err != nil {
			return err
		}
		t.giveBackWorker(r, n)
	}
	if err := c.prolong(t, r); err != nil {
		return err
	}
	if err := c.join(t, r); err != nil {
		return err
	}
	if len(c.Join)+len(c.Prolong) > 0 {
		if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
			return err
		}
		t.touchAll(r.ID)
	}
	r.Waiting = api.Waiting{Workers: c.Waiting.Workers, From: c.Waiting.From.UTC(), Reason: clip(c.Waiting.Reason)}
	t.warnOfCutoffs(r, c.Scaling.Cutoffs)
	r.Contest, r.Scaling = c.Contest, c.Scaling
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}

// warnOfCutoffs records an event for the workers that people do not yet expect to stop so early.
func (t *tx) warnOfCutoffs(r *model.Reservation, cutoffs []api.Cutoff) {
	known := map[string]time.Time{}
	for _, c := range r.Scaling.Cutoffs {
		for _, name := range c.Workers {
			known[name] = c.Stop
		}
	}
	for _, c := range cutoffs {
		news := slices.DeleteFunc(slices.Clone(c.Workers), func(name string) bool {
			stop, told := known[name]
			return told && !c.Stop.Before(stop)
		})
		if len(news) > 0 {
			t.emit(r.ID, "", event.JobsCutOff{Cluster: r.Name, Nodes: nodeSet(news), Stop: c.Stop, Status: api.Stored(c.Reason)})
		}
	}
}

// checkContest refuses room that is held for more workers or jobs than a cluster can have.
func checkContest(r *model.Reservation, c model.Contest) error {
	if len(c.Held) > jobqueue.KindsMax || len(c.Short) > len(r.Spec.Workers) {
		return invalid("reservation %s holds room for %d jobs, and is short of %d pools: too many", r.ID, len(c.Held), len(c.Short))
	}
	for _, h := range c.Held {
		upTo := 0
		for _, g := range r.Spec.Workers {
			if h.Group == "" || h.Group == g.Name {
				upTo += g.UpTo
			}
		}
		if len(h.Hosts) == 0 || len(h.Hosts) > upTo {
			return invalid("room for %d workers of group %q: want 1 to its upTo of %d", len(h.Hosts), h.Group, upTo)
		}
	}
	return nil
}

// stayingExtra returns an extra worker that is not leaving.
func stayingExtra(r *model.Reservation, name string) (*model.Node, error) {
	n, ok := nodeNamed(r, name)
	if !ok || !n.Extra() || n.Leaving {
		return nil, invalid("%q is no extra worker of reservation %s, or is leaving", name, r.ID)
	}
	return n, nil
}

// promiseUntil sets the end of an extra worker. It must be later than the one that the worker has.
func (t *tx) promiseUntil(r *model.Reservation, n *model.Node, until time.Time) error {
	if !until.After(later(t.now, n.Until)) || until.After(r.End) {
		return invalid("worker %s until %s: want a time after %s, at most %s", n.Name, until, later(t.now, n.Until), r.End)
	}
	n.Until, n.ToEnd = until.UTC(), until.Equal(r.End)
	return nil
}

func (c WorkersFollow) prolong(t *tx, r *model.Reservation) error {
	for _, p := range c.Prolong {
		n, err := stayingExtra(r, p.Node)
		if err == nil {
			err = t.promiseUntil(r, n, p.Until)
		}
		if err != nil {
			return err
		}
	}
	if len(c.Prolong) > 0 {
		t.reconfigure(r.Nodes[:1])
	}
	return nil
}

func (c WorkersFollow) join(t *tx, r *model.Reservation) error {
	if len(c.Join) == 0 {
		return nil
	}
	t.reconfigure(r.Nodes)
	var names []string
	var last time.Time
	for _, n := range c.Join {
		g, _ := r.Group(n.Group)
		if like := model.WorkerOf(g, r.Spec.Storage, n.Name); model.Room(g, r.Nodes) == 0 || !like.SameShape(&n) || like.Appliance != n.Appliance || n.Shares != r.Nodes[0].Shares {
			return invalid("worker %s is not like its group, or beyond its upTo of %d", n.Name, g.UpTo)
		}
		until := n.Until
		n.Reset(t.now)
		n.SetJoining(true)
		if err := t.promiseUntil(r, &n, until); err != nil {
			return err
		}
		if err := t.checkSeat(&n, t.now); err != nil {
			return err
		}
		r.Nodes, names, last = append(r.Nodes, n), append(names, n.Name), later(last, n.Until)
	}
	if err := checkShapes(r.Nodes); err != nil {
		return err
	}
	if err := t.identify(r); err != nil {
		return err
	}
	r.Secrets = mergeSecrets(r.Secrets, c.Binding.Secrets)
	t.emit(r.ID, "", event.ClusterGrown{Cluster: r.Name, Nodes: nodeSet(names), Until: last})
	return t.giveVolumes(r, c.Binding.Volumes)
}
