package control

import (
	"context"
	"errors"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
)

// poolFields has the fields of a request by the flags of "vcnd init", which the state names.
var poolFields = strings.NewReplacer("public-pool", "publicPool", "public-gateway", "publicGateway")

// ChangePools adds ranges to the pools of identifiers, or takes added ones back.
func (c *Control) ChangePools(ctx context.Context, who caller.Caller, req api.PoolRequest, remove bool) error {
	cmd := fsm.PoolsChange{Remove: remove, By: who.Name}
	for _, r := range []fsm.PoolRange{{Kind: fsm.LeaseVLAN, Text: req.VLANs}, {Kind: fsm.LeaseSubnet, Text: req.Subnets},
		{Kind: fsm.LeasePublic, Text: req.PublicPool, Gateway: req.PublicGateway}} {
		if r.Text != "" || r.Gateway != "" {
			cmd.Ranges = append(cmd.Ranges, r)
		}
	}
	if len(cmd.Ranges) == 0 {
		return api.Invalid("no range is named", []api.FieldError{{Field: "publicPool", Want: "a range here, or of VLANs or subnets"}})
	}
	_, err := c.apply(ctx, cmd)
	if wrong, ok := errors.AsType[api.FieldError](err); ok {
		wrong.Field = poolFields.Replace(wrong.Field)
		return api.Invalid("the pools are not changed", []api.FieldError{wrong})
	}
	if errors.Is(err, fsm.ErrState) {
		why := strings.TrimSuffix(err.Error(), ": "+fsm.ErrState.Error())
		return refuse(api.CodeConflict, "the range is still needed: "+why, "add another range first, or wait until these clusters have ended")
	}
	return problem(err)
}
