package control

import (
	"cmp"
	"context"
	"errors"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Policy returns the operator's policy.
func (c *Control) Policy() api.Policy {
	m, _ := c.cfg.State.View().Meta()
	p := m.Policy.OrDefault()
	return api.Policy{HoldMax: api.FormatDuration(p.HoldMax), HoldsMax: p.HoldsMax, ParkMax: api.FormatDuration(p.ParkMax),
		ParkBytes: api.Quantity(p.ParkBytes), SeriesMax: p.SeriesMax, WaitMax: p.WaitMax, DataBytes: api.Quantity(p.DataBytes), FreshImages: api.FormatDuration(p.FreshImages),
		OS: cmp.Or(p.OS, api.OSDebian12), Limits: p.Limits, IdleAfter: api.FormatDuration(p.IdleAfter), KeepDeleted: api.FormatDuration(p.KeepDeleted),
		Placement: p.Placement(), NewPeers: p.NewPeers(), LapseAfter: api.FormatDuration(p.LapseAfter),
		Snapshots: defaultSchedule(p.Snapshots), Backups: defaultSchedule(p.Backups), ScheduleAfter: api.FormatDuration(scheduleAfter(p)),
		ExtraFor: api.FormatDuration(p.ExtraFor), KeepFree: api.FormatPercent(p.KeepFree), PatchWithin: api.FormatDuration(p.PatchWithin),
		RecordsMax: api.Quantity(p.RecordsLimit())}
}

func defaultSchedule(s model.Schedule) api.Schedule {
	return *cmp.Or(s.Spec(), &api.Schedule{Every: api.ScheduleNever})
}

// scheduleAfter returns the life beyond which volumes get the site's schedules, or would get them.
func scheduleAfter(p fsm.Policy) time.Duration {
	if p.HasSchedules() {
		return p.ScheduleAfter
	}
	return cmp.Or(p.ScheduleAfter, fsm.ScheduleAfterDefault)
}

// setSchedules gives a new policy the default schedules that are asked for. What is left out stays.
func (c *Control) setSchedules(to *fsm.Policy, asked api.Policy) error {
	m, _ := c.cfg.State.View().Meta()
	var errs []api.FieldError
	over := func(field string, s api.Schedule, old model.Schedule) model.Schedule {
		staysOff := old.Every == 0 && (s.Every == "" || s.Declines())
		if staysOff && s.Keep != 0 {
			errs = append(errs, api.FieldError{Field: field + ".every", Want: "how often, such as 1d: the site has no such schedule yet"})
		}
		if staysOff {
			return old
		}
		return fsm.ScheduleOf(s.Over(old.Spec()))
	}
	to.Snapshots, to.Backups = over("snapshots", asked.Snapshots, m.Policy.Snapshots), over("backups", asked.Backups, m.Policy.Backups)
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	to.ScheduleAfter, _ = api.ParseDuration(cmp.Or(asked.ScheduleAfter, c.Policy().ScheduleAfter))
	if !to.HasSchedules() && to.ScheduleAfter == fsm.ScheduleAfterDefault {
		to.ScheduleAfter = 0 // hosts of earlier releases do not know the field
	}
	return nil
}

// SetPolicy replaces the operator's policy.
func (c *Control) SetPolicy(ctx context.Context, who caller.Caller, p api.Policy) error {
	p = p.Defaults()
	if errs := p.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if p.OS == api.OSDebian12 {
		p.OS = "" // hosts of earlier releases do not know the field
	}
	hold, _ := api.ParseDuration(p.HoldMax) // they were validated
	park, _ := api.ParseDuration(p.ParkMax)
	fresh, _ := api.ParseDuration(cmp.Or(p.FreshImages, "0s"))
	idle, _ := api.ParseDuration(cmp.Or(p.IdleAfter, "0s"))
	keep, _ := api.ParseDuration(cmp.Or(p.KeepDeleted, c.Policy().KeepDeleted)) // released clients do not send it
	lapse, _ := api.ParseDuration(cmp.Or(p.LapseAfter, c.Policy().LapseAfter))
	pack := cmp.Or(p.Placement, c.Policy().Placement) == api.PlacementPack
	barNew := cmp.Or(p.NewPeers, c.Policy().NewPeers) == api.NewPeersBarred
	policy := fsm.Policy{HoldMax: hold, HoldsMax: p.HoldsMax, ParkMax: park, Pack: pack, BarNewPeers: barNew, LapseAfter: lapse,
		ParkBytes: int64(p.ParkBytes), SeriesMax: p.SeriesMax, WaitMax: p.WaitMax, DataBytes: int64(p.DataBytes), FreshImages: fresh, OS: p.OS, Limits: p.Limits, IdleAfter: idle, KeepDeleted: keep}
	policy.ExtraFor, _ = api.ParseDuration(cmp.Or(p.ExtraFor, c.Policy().ExtraFor))
	policy.KeepFree, _ = api.ParsePercent(cmp.Or(p.KeepFree, c.Policy().KeepFree))
	policy.PatchWithin, _ = api.ParseDuration(cmp.Or(p.PatchWithin, c.Policy().PatchWithin))
	if p.RecordsMax != api.PolicyRecordsDefault { // the default is stored as 0, which any log format can say
		policy.RecordsMax = int64(p.RecordsMax)
	}
	if err := c.setSchedules(&policy, p); err != nil {
		return err
	}
	_, err := c.apply(ctx, fsm.PolicySet{Policy: policy, By: who.Name})
	if errors.Is(err, fsm.ErrInvalid) {
		return api.Invalid(reasonOf(err), nil)
	}
	return err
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
	return c.planner.FollowsExtraFor(c.cfg.State.View(), r)
}
