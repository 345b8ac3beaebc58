package hostcheck

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/pause"
)

const (
	project         = "vcn-check"
	slotLength      = "30m"
	workersMax      = 32 // of one cluster, so that all are measured within its slot
	frontendCPUsMax = 4
	deviceMemory    = 2 * api.GiB

	lookEvery = 500 * time.Millisecond
	// A check gives up on nodes that show no progress for stillMax, unless their images are being built.
	stillMax    = 5 * time.Minute
	tidyTimeMax = 2 * time.Minute
)

// owner books the clusters of checks. No token has its id.
var owner = caller.Caller{Token: "host-check", Name: "the host check", Project: project}

// spec returns a cluster with a worker for each host, and the host of each worker group.
func (r *run) spec(hosts []model.Host) (api.Spec, map[string]string) {
	public, _, _ := ed25519.GenerateKey(nil) // an account needs a key, and nobody logs in
	key, _ := ssh.NewPublicKey(public)
	cpus := cmp.Or(r.req.CPUs, 1)
	if r.req.Dedicated {
		cpus = cmp.Or(r.req.CPUs, 2)
	}
	spec, on := api.Spec{Name: "check-" + r.id, Slot: api.Slot{Start: api.StartAsap, For: slotLength}, MinWorkers: 1,
		Frontend: api.NodeShape{CPUs: min(max(cpus, 1), frontendCPUsMax)}, Rolls: r.req.Rolls,
		Users: []api.User{{Name: "check", Keys: []string{strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))}}}}, map[string]string{}
	if !slices.ContainsFunc(spec.Rolls, func(roll string) bool { return strings.HasPrefix(roll+"@", "slurm@") }) {
		spec.Rolls = append(slices.Clone(spec.Rolls), "slurm")
	}
	for i, h := range hosts {
		devices, count := devicesOf(h)
		g := api.WorkerGroup{Name: groupName(i), Count: 1, Devices: devices, Dedicated: r.req.Dedicated}
		g.CPUs, g.Memory = cpus, cmp.Or(r.req.Memory, api.Quantity(max(cpus, 1))*api.DefaultMemory+api.Quantity(count)*deviceMemory)
		spec.Workers, on[g.Name] = append(spec.Workers, g), h.ID
	}
	return spec, on
}

func groupName(place int) string { return fmt.Sprintf("w%d", place) }

// devicesOf returns the devices of a host that its worker gets: all that one node can take, but one NIC of each pool.
func devicesOf(h model.Host) (_ api.Devices, count int) {
	pools := map[string]int{}
	for _, d := range h.Devices {
		if d.Fault == "" && count < api.DevicesMax && (!d.Card || pools[d.Pool] == 0) {
			pools[d.Pool]++
			count++
		}
	}
	return api.DevicesOf(pools), count
}

func (r *run) reserve(ctx context.Context, hosts []model.Host, dryRun bool) (*model.Reservation, error) {
	spec, on := r.spec(hosts)
	return r.Control.ReserveOn(ctx, owner, spec, on, dryRun)
}

// checkRequest refuses a worker that no host could start.
func (r *run) checkRequest(ctx context.Context) error {
	if q := r.req; q.CPUs == 0 && q.Memory == 0 && !q.Dedicated && len(q.Rolls) == 0 {
		return nil
	} else if q.Quick {
		return api.Invalid("one field is wrong", []api.FieldError{{Field: "quick", Value: "true", Want: "no cpus, memory, dedicated or rolls beside it: a quick check starts no worker"}})
	}
	_, err := r.reserve(ctx, []model.Host{{}}, true)
	p, ok := errors.AsType[*api.Problem](err)
	if !ok || p.Code != api.CodeInvalid {
		return nil
	}
	for i := range p.Errors {
		p.Errors[i].Field = strings.TrimPrefix(p.Errors[i].Field, "workers[0].")
	}
	return p
}

// checkWorkers books one cluster on as many of the hosts as fit together, and measures its workers. It returns the
// hosts that are left for the next cluster.
func (r *run) checkWorkers(ctx context.Context, hosts []model.Host) (rest []model.Host) {
	var batch []model.Host
	for _, h := range hosts {
		if len(batch) == workersMax {
			rest = append(rest, h)
		} else if h.IsCordoned() {
			r.skip(h, "the worker: the host is cordoned")
		} else if _, err := r.reserve(ctx, append(batch, h), true); err == nil {
			batch = append(batch, h)
		} else if len(batch) > 0 {
			rest = append(rest, h)
		} else {
			r.skip(h, "the worker, which needs room for the next %s: %s", slotLength, refusal(err))
		}
	}
	if len(batch) == 0 {
		return rest
	}
	var partner *model.Host
	all := batch
	if len(batch) == 1 {
		if h, ok := r.findPartner(ctx, batch[0]); ok {
			partner, all = &h, []model.Host{batch[0], h}
		}
	}
	if ctx.Err() != nil {
		return nil
	}
	// A booking whose answer is not awaited could outlive the check.
	booked, err := r.reserve(context.WithoutCancel(ctx), all, false)
	if err != nil {
		for _, h := range batch {
			r.skip(h, "the worker: %s", refusal(err))
		}
		return rest
	}
	r.measureAll(ctx, *booked, batch, partner)
	return rest
}

// await returns the cluster once its nodes are ready, or make no progress. The error says why it can run no job.
func (r *run) await(ctx context.Context, res model.Reservation) (model.Reservation, error) {
	for last, moved := "", time.Now(); time.Since(moved) < stillMax && pause.For(ctx, lookEvery); {
		v := r.State.View()
		now, _ := v.Reservation(res.ID)
		if !now.Running() {
			return res, fmt.Errorf("the cluster has ended: %s", cmp.Or(now.Message, "somebody has released it"))
		}
		res = now
		ready, states := 0, ""
		for _, n := range res.Nodes {
			if states += n.State + n.Message; n.State == model.NodeReady {
				ready++
			}
		}
		if ready == len(res.Nodes) {
			break
		}
		step := fmt.Sprintf("starting a cluster: %d of %d nodes are ready", ready, len(res.Nodes))
		for _, recipe := range res.Recipes {
			if image, _ := v.Image(recipe); image.State != model.ImageReady {
				step, last = "building the images of a cluster", ""
			}
		}
		if r.say("%s", step); states != last {
			last, moved = states, time.Now()
		}
	}
	if front := res.Nodes[0]; front.State != model.NodeReady {
		return res, errors.New("the frontend is not ready: " + stateOf(front))
	}
	return res, nil
}

func (r *run) removeCluster(ctx context.Context) {
	if len(r.clusters()) > 0 {
		r.say("removing the cluster")
	}
	r.tidy(ctx)
}

// clusters returns the reservations of checks that are not over.
func (c *Checker) clusters() []model.Reservation {
	return only(c.State.View().Reservations(fsm.ReservationFilter{Project: project}), func(r model.Reservation) bool { return r.Owner == owner.Token })
}

// tidy releases the clusters of checks, and removes their project with its deleted disks.
func (c *Checker) tidy(ctx context.Context) {
	c.tidying.Lock()
	defer c.tidying.Unlock()
	ctx, cancel := context.WithTimeout(ctx, tidyTimeMax)
	defer cancel()
	var err error
	for _, r := range c.clusters() {
		_, failed := c.Control.Release(ctx, owner, r.ID)
		err = errors.Join(err, failed)
	}
	for len(c.clusters()) > 0 && pause.For(ctx, lookEvery) {
	}
	if ownsProject(c.State.View()) {
		err = errors.Join(err, c.Control.RemoveProject(ctx, owner, project))
	}
	if err != nil {
		c.Log.Warn("cannot remove the cluster of a host check; it ends with its slot", "err", err)
	}
}

// ownsProject reports whether the project exists, and only because of checks.
func ownsProject(v *fsm.View) bool {
	if _, created := v.Project(project); created || !v.HasProject(project) {
		return false
	}
	booked := v.Reservations(fsm.ReservationFilter{Project: project, Closed: true})
	return len(booked) > 0 && !slices.ContainsFunc(booked, func(r model.Reservation) bool { return r.Owner != owner.Token }) &&
		!slices.ContainsFunc(v.Tokens(), func(t model.Token) bool { return t.Project == project })
}
