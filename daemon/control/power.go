package control

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Power restarts, stops or starts nodes.
func (c *Control) Power(ctx context.Context, who caller.Caller, id string, req api.PowerRequest) (*model.Reservation, error) {
	if err := c.checkCluster(who, caller.Power, id); err != nil {
		return nil, err
	}
	if errs := req.Validate(); len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	asked := struct {
		ID    string
		Power api.PowerRequest
	}{id, req}
	return c.commandNodes(ctx, who, id, asked, func(r *model.Reservation, q model.Requested) (fsm.Command, error) {
		cmd := fsm.NodePower{ID: id, Requested: q, Nodes: req.Nodes, Action: req.Action, Now: req.Now, By: who.Name}
		return cmd, nodesProblem(r, req.Nodes, func(n *model.Node) string { return c.cfg.State.View().PowerRefused(r, n, req.Action) })
	})
}

// Reinstall gives nodes new disks: workers once no job runs on them, and the frontend once it has packed its state.
func (c *Control) Reinstall(ctx context.Context, who caller.Caller, id string, req api.ReinstallRequest) (*model.Reservation, error) {
	if err := c.checkCluster(who, caller.Reinstall, id); err != nil {
		return nil, err
	}
	if errs := req.Validate(); len(errs) > 0 {
		return nil, api.Invalid("", errs)
	}
	asked := struct {
		ID        string
		Reinstall api.ReinstallRequest
	}{id, req}
	return c.commandNodes(ctx, who, id, asked, func(r *model.Reservation, q model.Requested) (_ fsm.Command, err error) {
		if slices.Equal(req.Nodes, []string{api.FrontendName}) && plan.FrontendStranded(c.cfg.State.View(), r) {
			if cmd, err := c.reinstallStranded(r, q, who); err == nil || !r.Nodes[0].Renews() { // a renewal may always be repeated
				return cmd, err
			}
		}
		cmd := fsm.NodeReinstall{ID: id, Requested: q, AtOnce: req.AtOnce, By: who.Name}
		if cmd.SkipHandover, err = c.planner.SkipsHandover(r, req, c.now()); err != nil {
			return nil, err
		}
		if !cmd.SkipHandover {
			if err := nodesProblem(r, req.Nodes, func(n *model.Node) string { return c.reinstallRefused(r, n) }); err != nil {
				return nil, err
			}
		}
		if cmd.Discard, err = c.planner.ReinstallLosses(r, req, c.now()); err != nil {
			return nil, err
		}
		if req.Deadline != "" {
			d, _ := api.ParseDuration(req.Deadline) // it was validated
			if req.AtOnce > 0 {
				cmd.Patience = max(d, time.Second) // zero would be for ever
			} else {
				cmd.Deadline = c.now().Add(d)
			}
		}
		cmd.Volumes, err = plan.NewDisks(id, req.Nodes)
		return cmd, err
	})
}

// reinstallStranded returns the command for a frontend whose store is silent.
func (c *Control) reinstallStranded(r *model.Reservation, q model.Requested, who caller.Caller) (_ fsm.Command, err error) {
	if why := c.planner.FrontendStays(c.cfg.State.View(), r); why != "" {
		return nil, refuse(api.CodeConflict, api.FrontendName+" cannot get a new disk: "+why, "")
	}
	cmd := fsm.NodeReinstall{ID: r.ID, Requested: q, By: who.Name}
	if cmd.Storage, err = c.planner.StoreForStrandedFrontend(r, c.now()); err != nil {
		return nil, err
	}
	cmd.Volumes, err = plan.NewDisks(r.ID, []string{api.FrontendName})
	return cmd, err
}

// reinstallRefused says why a node cannot get a new disk, or is empty.
func (c *Control) reinstallRefused(r *model.Reservation, n *model.Node) string {
	if why := fsm.ReinstallRefused(r, n); why != "" || n.Role == api.RoleWorker {
		return why
	}
	if why := c.planner.FrontendStays(c.cfg.State.View(), r); why != "" {
		return n.Name + " cannot get a new disk: " + why
	}
	return ""
}

// commandNodes commits the command that decide makes for the nodes of a reservation. asked tells the
// request from others under its idempotency key.
func (c *Control) commandNodes(ctx context.Context, who caller.Caller, id string, asked any,
	decide func(*model.Reservation, model.Requested) (fsm.Command, error)) (*model.Reservation, error) {
	r, ok := c.cfg.State.View().Reservation(id)
	if !ok {
		return nil, problem(plan.NoReservation(id))
	}
	q, done, err := c.begin(ctx, who.Key, r.Project, asked)
	if err != nil {
		return nil, err
	}
	defer done()
	return commit(c, q, c.reservationOf, func() (*model.Reservation, error) {
		r, ok := c.cfg.State.View().Reservation(id)
		if !ok {
			return nil, plan.NoReservation(id)
		}
		cmd, err := decide(&r, q.Requested)
		if err != nil {
			return nil, err
		}
		res, err := c.apply(ctx, cmd)
		return c.answer(id, res, err)
	})
}

// nodesProblem returns why the state would refuse a request about nodes, or nil. refused
// says it of one node.
func nodesProblem(r *model.Reservation, asked []string, refused func(*model.Node) string) error {
	have, names := make(map[string]*model.Node, len(r.Nodes)), make([]string, len(r.Nodes))
	for i := range r.Nodes {
		names[i] = r.Nodes[i].Name
		have[names[i]] = &r.Nodes[i]
	}
	var wrong []api.FieldError
	for i, name := range asked {
		if have[name] == nil {
			wrong = append(wrong, api.FieldError{Field: fmt.Sprintf("nodes[%d]", i), Value: name, Want: "a node of " + r.Name + ": " + strings.Join(names, ", ")})
		}
	}
	if len(wrong) > 0 {
		return api.Invalid("", wrong)
	}
	for _, name := range asked {
		if why := refused(have[name]); why != "" {
			return advise(api.CodeConflict, why, powerNext(r)...)
		}
	}
	return nil
}

// powerNext returns what to do about a refusal.
func powerNext(r *model.Reservation) []api.Remedy {
	switch r.State {
	case api.StateBooked, api.StateWaitlisted, api.StateProvisioning:
		return []api.Remedy{wording.Run("wait until it is ready", "watch "+r.Name)}
	case api.StateParked:
		return []api.Remedy{wording.Run("bring it back", "resume "+r.Name+" --for 8h")}
	case api.StateReady, api.StateActive:
		return []api.Remedy{wording.Run("see its nodes", "node list "+r.Name)}
	}
	return nil
}
