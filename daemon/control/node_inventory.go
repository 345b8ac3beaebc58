package control

import (
	"context"
	"slices"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// AskNodes has hosts ask nodes for their inventories at once. It leaves out the nodes that could not answer, and those
// that are being asked.
func (c *Control) AskNodes(ctx context.Context, id string, req api.AskNodesRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	v := c.cfg.State.View()
	r, ok := v.Reservation(id)
	if !ok {
		return problem(plan.NoReservation(id))
	}
	if err := nodesProblem(&r, req.Nodes, func(*model.Node) string { return "" }); err != nil {
		return err
	}
	cmd, catalog := fsm.InventoryAsk{Reservation: id}, c.planner.Catalog(r.Project)
	for i := range r.Nodes {
		n := &r.Nodes[i]
		named := len(req.Nodes) == 0 || slices.Contains(req.Nodes, n.Name)
		runs := n.State == model.NodeReady || n.State == model.NodeDraining
		if !named || !runs {
			continue
		}
		if rolls, _ := v.Software(&r, n); catalog.HasAbility(rolls, guestapi.Inventory) && !v.Additions(n).Pending {
			cmd.Nodes = append(cmd.Nodes, n.Name)
		}
	}
	if len(cmd.Nodes) == 0 || !r.Running() {
		return nil
	}
	if _, err := c.apply(ctx, cmd); err != nil {
		return problem(err)
	}
	return nil
}
