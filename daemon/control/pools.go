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
	ranges, err := rangesOf(req)
	if err != nil {
		return err
	}
	return c.applyToPools(ctx, fsm.PoolsChange{Ranges: ranges, Remove: remove, By: who.Name})
}

// RetireFromPools has ranges give out nothing new, and go when they are free.
func (c *Control) RetireFromPools(ctx context.Context, who caller.Caller, req api.PoolRequest) error {
	ranges, err := rangesOf(req)
	if err != nil {
		return err
	}
	return c.applyToPools(ctx, fsm.PoolsRetire{Ranges: ranges, By: who.Name})
}

// SetPoolGateway changes the router of a public network.
func (c *Control) SetPoolGateway(ctx context.Context, who caller.Caller, req api.PoolGatewayRequest) error {
	return c.applyToPools(ctx, fsm.PoolGatewaySet{Gateway: req.PublicGateway, By: who.Name})
}

func rangesOf(req api.PoolRequest) (ranges []fsm.PoolRange, err error) {
	for _, r := range []fsm.PoolRange{{Kind: fsm.LeaseVLAN, Text: req.VLANs}, {Kind: fsm.LeaseSubnet, Text: req.Subnets},
		{Kind: fsm.LeasePublic, Text: req.PublicPool, Gateway: req.PublicGateway}} {
		if r.Text != "" || r.Gateway != "" {
			ranges = append(ranges, r)
		}
	}
	if len(ranges) == 0 {
		return nil, api.Invalid("no range is named", []api.FieldError{{Field: "publicPool", Want: "a range here, or of VLANs or subnets"}})
	}
	return ranges, nil
}

// applyToPools commits a command about the pools, and words its refusal.
func (c *Control) applyToPools(ctx context.Context, cmd fsm.Command) error {
	_, err := c.apply(ctx, cmd)
	if wrong, ok := errors.AsType[api.FieldError](err); ok {
		wrong.Field = poolFields.Replace(wrong.Field)
		return api.Invalid("the pools are not changed", []api.FieldError{wrong})
	}
	if errors.Is(err, fsm.ErrState) {
		_, why, _ := strings.Cut(err.Error(), ": ") // after the name of the command
		why = strings.TrimSuffix(why, ": "+fsm.ErrState.Error())
		return refuse(api.CodeConflict, "the range is still needed: "+why, "add another range first, or wait until the clusters that need it have ended")
	}
	return problem(err)
}
