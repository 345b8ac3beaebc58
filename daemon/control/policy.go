package control

import (
	"cmp"
	"context"
	"errors"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Policy returns the operator's policy.
func (c *Control) Policy() api.Policy {
	v := c.cfg.State.View()
	m, _ := v.Meta()
	p := m.Policy.OrDefault()
	if p.LapseAfter > 0 && !v.Uses(fsm.ProviderLapses) {
		p.LapseOfInvited = true
	}
	return p.Spec()
}

// SetPolicy replaces the operator's policy. Settings that api.Policy marks so keep their values if they are left out.
func (c *Control) SetPolicy(ctx context.Context, who caller.Caller, p api.Policy) error {
	p = p.Defaults()
	if errs := p.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	p, errs := completePolicy(p, c.Policy())
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := c.apply(ctx, fsm.PolicySet{Policy: fsm.PolicyOf(p), By: who.Name})
	if errors.Is(err, fsm.ErrInvalid) {
		return api.Invalid(reasonOf(err), nil)
	}
	return err
}

// completePolicy fills the settings that p leaves out with those of the policy that holds now.
func completePolicy(p, now api.Policy) (_ api.Policy, errs []api.FieldError) {
	p.OS, p.FreshImages, p.PatchWithin = cmp.Or(p.OS, now.OS), cmp.Or(p.FreshImages, now.FreshImages), cmp.Or(p.PatchWithin, now.PatchWithin)
	p.Placement, p.NewPeers = cmp.Or(p.Placement, now.Placement), cmp.Or(p.NewPeers, now.NewPeers)
	p.LapseAfter, p.LapseOf = cmp.Or(p.LapseAfter, now.LapseAfter), cmp.Or(p.LapseOf, now.LapseOf)
	p.KeepDeleted, p.ScheduleAfter = cmp.Or(p.KeepDeleted, now.KeepDeleted), cmp.Or(p.ScheduleAfter, now.ScheduleAfter)
	p.ExtraFor, p.KeepFree = cmp.Or(p.ExtraFor, now.ExtraFor), cmp.Or(p.KeepFree, now.KeepFree)
	complete := func(field string, s, old api.Schedule) api.Schedule {
		staysOff := old.Declines() && (s.Every == "" || s.Declines())
		if staysOff && s.Keep != 0 {
			errs = append(errs, api.FieldError{Field: field + ".every", Want: "how often, such as 1d: the site has no such schedule yet"})
		}
		if staysOff || s.Declines() {
			return api.Schedule{Every: api.ScheduleNever}
		}
		return *s.Over(&old)
	}
	p.Snapshots, p.Backups = complete("snapshots", p.Snapshots, now.Snapshots), complete("backups", p.Backups, now.Backups)
	return p, errs
}

// SetPrices changes prices, or takes a change back; see fsm.PriceSet.
func (c *Control) SetPrices(ctx context.Context, who caller.Caller, change api.PriceList) error {
	_, err := c.apply(ctx, fsm.PriceSet{Change: change, By: who.Name})
	if wrong, ok := errors.AsType[api.FieldError](err); ok {
		return api.Invalid("the prices were not changed", []api.FieldError{wrong})
	}
	return problem(err)
}

// FollowsExtraFor reports whether that policy binds a cluster's extra workers.
func (c *Control) FollowsExtraFor(r *model.Reservation) bool {
	return c.scaler.FollowsExtraFor(c.cfg.State.View(), r)
}
