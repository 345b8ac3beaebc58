package fsm

import (
	"cmp"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// DefaultPolicy returns the stored form of api.DefaultPolicy.
func DefaultPolicy() Policy { return PolicyOf(api.DefaultPolicy()) }

// unsetPolicy is what a stored policy of zero means. Early releases stored none until the operator set one, and their
// log entries are still applied by it.
var unsetPolicy = Policy{HoldMax: time.Hour, HoldsMax: 10, ParkMax: 90 * 24 * time.Hour, SeriesMax: 100, WaitMax: 20}

// OrDefault returns the policy that holds, also if none is stored.
func (p Policy) OrDefault() Policy { return cmp.Or(p, unsetPolicy) }

// PolicyOf returns the stored form of a valid policy. A setting that is left out is off.
func PolicyOf(spec api.Policy) Policy {
	length := func(text string) time.Duration {
		d, _ := api.ParseDuration(text)
		return d
	}
	p := Policy{
		HoldMax: length(spec.HoldMax), HoldsMax: spec.HoldsMax, SeriesMax: spec.SeriesMax, WaitMax: spec.WaitMax,
		ParkMax: length(spec.ParkMax), ParkBytes: int64(spec.ParkBytes), DataBytes: int64(spec.DataBytes),
		FreshImages: length(spec.FreshImages), PatchWithin: length(spec.PatchWithin), Limits: spec.Limits,
		Pack: spec.Placement == api.PlacementPack, BarNewPeers: spec.NewPeers == api.NewPeersBarred,
		IdleAfter: length(spec.IdleAfter), LapseAfter: length(spec.LapseAfter), LapseOfInvited: spec.LapseOf == api.LapseOfAll,
		KeepDeleted: length(spec.KeepDeleted), ExtraFor: length(spec.ExtraFor),
		Snapshots: ScheduleOf(&spec.Snapshots), Backups: ScheduleOf(&spec.Backups), ScheduleAfter: length(spec.ScheduleAfter),
	}
	p.KeepFree, _ = api.ParsePercent(spec.KeepFree)
	if spec.OS != api.OSDebian12 { // Debian 12 has no name in the state
		p.OS = spec.OS
	}
	if spec.RecordsMax != api.PolicyRecordsDefault { // the default is stored as 0, which the previous release can read
		p.RecordsMax = int64(spec.RecordsMax)
	}
	return p
}

// Spec is the inverse of PolicyOf.
func (p Policy) Spec() api.Policy {
	schedule := func(s model.Schedule) api.Schedule { return *cmp.Or(s.Spec(), &api.Schedule{Every: api.ScheduleNever}) }
	spec := api.Policy{
		HoldMax: api.FormatDuration(p.HoldMax), HoldsMax: p.HoldsMax, SeriesMax: p.SeriesMax, WaitMax: p.WaitMax,
		ParkMax: api.FormatDuration(p.ParkMax), ParkBytes: api.Quantity(p.ParkBytes), DataBytes: api.Quantity(p.DataBytes),
		RecordsMax: api.Quantity(p.RecordsLimit()), OS: cmp.Or(p.OS, api.OSDebian12),
		FreshImages: api.FormatDuration(p.FreshImages), PatchWithin: api.FormatDuration(p.PatchWithin), Limits: p.Limits,
		Placement: p.Placement(), NewPeers: p.NewPeers(),
		IdleAfter: api.FormatDuration(p.IdleAfter), LapseAfter: api.FormatDuration(p.LapseAfter), LapseOf: p.LapseOf(),
		KeepDeleted: api.FormatDuration(p.KeepDeleted), ExtraFor: api.FormatDuration(p.ExtraFor), KeepFree: api.FormatPercent(p.KeepFree),
		Snapshots: schedule(p.Snapshots), Backups: schedule(p.Backups), ScheduleAfter: api.FormatDuration(p.ScheduleAfter),
	}
	if !p.HasSchedules() && p.ScheduleAfter == 0 { // earlier releases stored it only with a schedule
		spec.ScheduleAfter = api.DefaultPolicy().ScheduleAfter
	}
	return spec
}

// HasSchedules reports whether the site has a default schedule.
func (p Policy) HasSchedules() bool { return p.Snapshots.Every > 0 || p.Backups.Every > 0 }

// RecordsLimit returns how many bytes the records of one project may take.
func (p Policy) RecordsLimit() int64 { return cmp.Or(p.RecordsMax, int64(api.PolicyRecordsDefault)) }

// Placement returns Pack as the API names it.
func (p Policy) Placement() string {
	if p.Pack {
		return api.PlacementPack
	}
	return api.PlacementSpread
}

// NewPeers returns BarNewPeers as the API names it.
func (p Policy) NewPeers() string {
	if p.BarNewPeers {
		return api.NewPeersBarred
	}
	return api.NewPeersAllowed
}

// LapseOf returns LapseOfInvited as the API names it.
func (p Policy) LapseOf() string {
	if p.LapseOfInvited {
		return api.LapseOfAll
	}
	return api.LapseOfProvider
}
