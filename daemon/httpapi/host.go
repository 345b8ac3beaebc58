package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type hostRoutes group[hostControl]

// hostControl takes hosts out of service and back. A host is named by its id.
type hostControl interface {
	Cordon(ctx context.Context, who caller.Caller, host string, req api.CordonRequest) error
	Uncordon(ctx context.Context, who caller.Caller, host string, req api.UncordonRequest) error
	BarPeer(ctx context.Context, who caller.Caller, host string, req api.PeerRequest) error
	AllowPeer(ctx context.Context, who caller.Caller, host string, req api.PeerRequest) error
	Maintain(ctx context.Context, who caller.Caller, host string, req api.MaintenanceRequest, dryRun bool) (api.MaintenancePlan, error)
	EndMaintenance(ctx context.Context, who caller.Caller, host, id string) error
	Drain(ctx context.Context, who caller.Caller, host string, req api.DrainRequest) error
	EndDrain(ctx context.Context, who caller.Caller, host string) error
	DrainOf(h model.Host) api.Drain
	Loss(ctx context.Context, host string, req api.ForgetRequest) (api.HostLoss, error)
	Forget(ctx context.Context, who caller.Caller, host string, req api.ForgetRequest) (api.HostLoss, error)
}

func (s hostRoutes) registerHosts() {
	one := api.PathHosts + "/{id}"
	add(s, operation("listHosts", http.MethodGet, api.PathHosts, "The hosts there are, with what is free on each now", "", 200, caller.ReadHosts),
		func(context.Context, *nothing) (*listOf[api.Host], error) {
			v := s.cfg.State.View()
			members := s.cfg.Cluster.Members()
			if _, _, reachesLeader := s.cfg.Cluster.Leader(); !reachesLeader && !s.cfg.Cluster.IsLeader() {
				members = present.WithoutLeader(members)
			}
			return listAt(v.Index(), s.presenter(v).Hosts(members)), nil
		})
	addRequest(s, repeats(always, operation("cordonHost", http.MethodPost, one+"/cordon", "Keep everything new away from a host",
		"What runs on it goes on. Reservations that have not begun move to other hosts, if these have room.", 200, caller.ManageHosts, http.StatusNotFound)),
		func(ctx context.Context, in *hostIn, req api.CordonRequest) (*oneOf[api.Host], error) {
			return toHost(ctx, s, in, req, s.control.Cordon)
		})
	addRequest(s, repeats(always, operation("uncordonHost", http.MethodPost, one+"/uncordon", "Let a host take new clusters again",
		"It lifts the first of the host's cordons, which is the operator's if there is one. Otherwise it calls off the maintenance or the reboot "+
			"that has that cordon. It changes nothing if the host is not cordoned.", 200, caller.ManageHosts, http.StatusNotFound)),
		func(ctx context.Context, in *hostIn, req api.UncordonRequest) (*oneOf[api.Host], error) {
			return toHost(ctx, s, in, req, s.control.Uncordon)
		})
	addRequest(s, repeats(always, operation("barPeer", http.MethodPost, one+"/peer/bar", "Keep a host out of the Raft group",
		"It gets the control state no more. A voter leaves as soon as the others have a majority without it. 409: no other living host may be a peer.",
		200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *hostIn, req api.PeerRequest) (*oneOf[api.Host], error) {
			return toHost(ctx, s, in, req, s.control.BarPeer)
		})
	addRequest(s, repeats(always, operation("allowPeer", http.MethodPost, one+"/peer/allow", "Let a host become a Raft peer",
		"It changes nothing if the host is not barred. 409: its vcnd.yaml has raft.neverPeer.", 200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *hostIn, req api.PeerRequest) (*oneOf[api.Host], error) {
			return toHost(ctx, s, in, req, s.control.AllowPeer)
		})
	addRequest(s, repeats(always, operation("forgetHost", http.MethodPost, one+"/forget", "Remove a host for good",
		"The answer is what is lost with it. Nobody waits for the host any more, no other host talks to it, and it can come back only as a new one. "+
			"No reservation ends. With restore the leader brings back what has a backup. "+
			"409: it is alive. With dryRun nothing is changed, and it may be alive.", 200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)), s.forgetHost)
	addRequest(s, repeats(never, operation("planMaintenance", http.MethodPost, one+"/maintenance", "Plan a maintenance of a host",
		"Nothing new is booked there for this time, and reservations that are booked then move to other hosts. Owners of clusters that run there and will then are told. "+
			"409: some have no room elsewhere. With dryRun nothing is changed.", 200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)), s.planMaintenance)
	add(s, repeats(always, operation("endMaintenance", http.MethodDelete, one+"/maintenance/{maintenance}", "Take a maintenance back, or end it early", "", 204,
		caller.ManageHosts, http.StatusNotFound)), s.endMaintenance)
}

type dryHostIn struct {
	ID string `path:"id" maxLength:"100" doc:"id or name of the host"`
	BodyIn
	DryRun bool `query:"dryRun" doc:"say what would happen, and change nothing"`
}

func (s hostRoutes) forgetHost(ctx context.Context, in *dryHostIn, req api.ForgetRequest) (*oneOf[api.HostLoss], error) {
	id, err := findHostToForget(s.cfg.State.View(), in.ID, req.Restore)
	if err != nil {
		return nil, err
	}
	var loss api.HostLoss
	if in.DryRun {
		loss, err = s.control.Loss(ctx, id, req)
	} else {
		loss, err = s.control.Forget(ctx, callerOf(ctx), id, req)
	}
	return answerOf(s, loss, err)
}

// findHostToForget also finds a host that is forgotten: a repeated request finds it done, or restores its volumes. A new
// server may have its name by now. While that one lives and volumes are still lost, a restore means the old one.
// While it is down the name could mean either, and the wrong choice would give up its disks.
func findHostToForget(v *fsm.View, ref string, restore bool) (id string, err error) {
	h, err := findHost(v, ref)
	forgotten := v.Forgotten()
	slices.SortFunc(forgotten, func(a, b model.Forgotten) int { return b.Time.Compare(a.Time) })
	forgotten = slices.DeleteFunc(forgotten, func(f model.Forgotten) bool { return f.ID != ref && f.Name != ref })
	for _, f := range forgotten {
		switch {
		case !restore || len(v.LostWith(f.ID)) == 0:
		case err != nil || h.ID == f.ID || h.Status == model.HostAlive:
			return f.ID, nil
		default:
			return "", newProblem(http.StatusConflict, api.CodeConflict, "two hosts have had the name "+ref+", and the present one is "+h.Status, "").
				Advise(wording.Run("to restore what was lost with the former one", "host forget "+f.ID+" --restore"),
					wording.Run("to give up the present one", "host forget "+h.ID+" --restore"))
		}
	}
	if err != nil && len(forgotten) > 0 {
		return forgotten[0].ID, nil
	}
	return h.ID, err
}

type hostIn struct {
	ID string `path:"id" maxLength:"100" doc:"id or name of the host"`
	BodyIn
}

// toHost has a request done to the host of its path.
func toHost[T any](ctx context.Context, s hostRoutes, in *hostIn, req T, do func(context.Context, caller.Caller, string, T) error) (*oneOf[api.Host], error) {
	h, err := findHost(s.cfg.State.View(), in.ID)
	if err != nil {
		return nil, err
	}
	if err := do(ctx, callerOf(ctx), h.ID, req); err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	if now, _ := v.Host(h.ID); now.Shared { // it is no machine, so the list does not have it
		return &oneOf[api.Host]{at(v.Index()), api.Host{ID: h.ID, Name: h.Name, Classes: h.Classes, Status: now.Status, Cordon: present.Cordon(now)}}, nil
	}
	for _, now := range s.presenter(v).Hosts(s.cfg.Cluster.Members()) {
		if now.ID == h.ID {
			return &oneOf[api.Host]{at(v.Index()), now}, nil
		}
	}
	return nil, noHost(in.ID)
}

// findHost looks a host up by id or name.
func findHost(v *fsm.View, ref string) (model.Host, error) {
	if h, ok := v.Host(ref); ok {
		return h, nil
	}
	if h, ok := v.HostByName(ref); ok {
		return h, nil
	}
	return model.Host{}, noHost(ref)
}

func noHost(ref string) error {
	return newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("there is no host %.100s", ref), "").Advise(wording.Listed("host list"))
}

func (s hostRoutes) planMaintenance(ctx context.Context, in *dryHostIn, req api.MaintenanceRequest) (*oneOf[api.MaintenancePlan], error) {
	h, err := findHost(s.cfg.State.View(), in.ID)
	if err != nil {
		return nil, err
	}
	p, err := s.control.Maintain(ctx, callerOf(ctx), h.ID, req, in.DryRun)
	return answerOf(s, p, err)
}

type endMaintenanceIn struct {
	ID          string `path:"id" maxLength:"100" doc:"id or name of the host"`
	Maintenance string `path:"maintenance" maxLength:"100"`
}

func (s hostRoutes) endMaintenance(ctx context.Context, in *endMaintenanceIn) (*struct{}, error) {
	h, err := findHost(s.cfg.State.View(), in.ID)
	if err != nil {
		return nil, err
	}
	return nil, s.control.EndMaintenance(ctx, callerOf(ctx), h.ID, in.Maintenance)
}
