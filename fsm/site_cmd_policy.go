package fsm

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// PolicySet replaces what the operator sets for all projects.
type PolicySet struct {
	Policy Policy
	By     string `json:",omitempty"` // for people
}

// NotifyDone says that the owners have been told of all events up to an index.
type NotifyDone struct{ Index uint64 }

var (
	_ = register[PolicySet](TypePolicySet)
	_ = register[NotifyDone](TypeNotifyDone)
)

// DefaultPolicy is what holds until the operator says otherwise.
var DefaultPolicy = Policy{
	HoldMax: time.Hour, HoldsMax: 10, ParkMax: 90 * 24 * time.Hour, SeriesMax: 100, WaitMax: 20,
}

// freshImagesDefault is the age at which a new site builds its images anew.
const freshImagesDefault = 30 * 24 * time.Hour

// NewSitePolicy returns the policy of a new site. An upgraded site keeps its system and its images, keeps no deleted
// volumes, and has no default schedules and no bounds for extra workers.
func NewSitePolicy() Policy {
	p := DefaultPolicy
	if defaultOS.in(FormatReads) { // see formatLimit
		p.OS = api.OSDebian13
		p.FreshImages = freshImagesDefault
	}
	if deferredDeletion.in(FormatReads) {
		p.KeepDeleted = api.KeepDeletedDefault
	}
	if SiteSchedules.in(FormatReads) {
		const day = 24 * time.Hour
		p.Snapshots, p.Backups, p.ScheduleAfter = model.Schedule{Every: day, Keep: 3}, model.Schedule{Every: day, Keep: 7}, ScheduleAfterDefault
	}
	if StandingQueues.in(FormatReads) {
		p.ExtraFor, p.KeepFree = ExtraForDefault, KeepFreeDefault
	}
	return p
}

// The bounds of a new site's extra workers.
const (
	ExtraForDefault = 2 * 24 * time.Hour
	KeepFreeDefault = 10
)

// ScheduleAfterDefault is Policy.ScheduleAfter of a site that has never had a default schedule.
const ScheduleAfterDefault = 3 * 24 * time.Hour

// HasSchedules reports whether the site has a default schedule.
func (p Policy) HasSchedules() bool { return p.Snapshots.Every > 0 || p.Backups.Every > 0 }

// OrDefault is the policy, or the default one where none was set.
func (p Policy) OrDefault() Policy { return cmp.Or(p, DefaultPolicy) }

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

func (c PolicySet) apply(t *tx) error {
	p := c.Policy
	switch {
	case p.HoldMax < 0 || p.HoldMax > model.HoldMax:
		return invalid("holdMax %s: want 0s-%s", p.HoldMax, model.HoldMax)
	case p.HoldsMax < 0 || p.HoldsMax > model.HoldsMax:
		return invalid("holdsMax %d: want 0-%d", p.HoldsMax, model.HoldsMax)
	case p.ParkMax < time.Hour || p.ParkMax > model.ParkMax:
		return invalid("parkMax %s: want 1h-%s", p.ParkMax, model.ParkMax)
	case p.ParkBytes < 0 || p.ParkBytes > model.BytesMax:
		return invalid("parkBytes %d: want 0-%d", p.ParkBytes, model.BytesMax)
	case p.DataBytes < 0 || p.DataBytes > model.BytesMax:
		return invalid("dataBytes %d: want 0-%d", p.DataBytes, model.BytesMax)
	case p.SeriesMax < 1 || p.SeriesMax > model.SeriesMax:
		return invalid("seriesMax %d: want 1-%d", p.SeriesMax, model.SeriesMax)
	case p.WaitMax < 0 || p.WaitMax > model.WaitlistMax:
		return invalid("waitMax %d: want 0-%d", p.WaitMax, model.WaitlistMax)
	case p.FreshImages != 0 && (p.FreshImages < api.FreshMin || p.FreshImages > api.FreshMax):
		return invalid("freshImages %s: want 0s or %s-%s", p.FreshImages, api.FreshMin, api.FreshMax)
	case p.IdleAfter != 0 && (p.IdleAfter < api.IdleAfterMin || p.IdleAfter > api.IdleAfterMax):
		return invalid("idleAfter %s: want 0s or %s-%s", p.IdleAfter, api.IdleAfterMin, api.IdleAfterMax)
	case p.LapseAfter != 0 && (p.LapseAfter < api.LapseAfterMin || p.LapseAfter > api.LapseAfterMax):
		return invalid("lapseAfter %s: want 0s or %s-%s", p.LapseAfter, api.LapseAfterMin, api.LapseAfterMax)
	case p.KeepDeleted < 0 || p.KeepDeleted > api.KeepDeletedMax:
		return invalid("keepDeleted %s: want 0s-%s", p.KeepDeleted, api.KeepDeletedMax)
	case !validSchedule(p.Snapshots) || !validSchedule(p.Backups) || p.ScheduleAfter < 0:
		return invalid("default schedules %s and %s, after %s", p.Snapshots, p.Backups, p.ScheduleAfter)
	case !zeroOrWithin(p.ExtraFor, api.ExtraForMin, api.ExtraForMax):
		return invalid("extraFor %s: want 0s or %s-%s", p.ExtraFor, api.ExtraForMin, api.ExtraForMax)
	case p.KeepFree < 0 || p.KeepFree > api.KeepFreeMax:
		return invalid("keepFree %d: want 0-%d", p.KeepFree, api.KeepFreeMax)
	case !zeroOrWithin(p.PatchWithin, api.PatchWithinMin, api.PatchWithinMax):
		return invalid("patchWithin %s: want 0s or %s-%s", p.PatchWithin, api.PatchWithinMin, api.PatchWithinMax)
	case p.RecordsMax < 0 || p.RecordsMax > model.BytesMax:
		return invalid("recordsMax %d: want 0-%d", p.RecordsMax, model.BytesMax)
	case !ratesWithin(p.Limits, int64(api.RateMax)):
		return invalid("limits %+v", p.Limits)
	}
	old, err := t.meta()
	if err != nil {
		return err
	}
	m := *old
	m.Policy = p
	if t.put(tabMeta, &m); p.IdleAfter != old.Policy.IdleAfter {
		t.withdrawIdleWarnings()
	}
	if p.PatchWithin != old.Policy.PatchWithin {
		t.followPatchPolicy(old.Policy.PatchWithin, p.PatchWithin)
	}
	if p.KeepDeleted != old.Policy.KeepDeleted {
		t.applyUndeletePeriod()
	}
	if p.ExtraFor != old.Policy.ExtraFor {
		t.touchHosts() // schedulers give time limits by it
	}
	if p.LapseAfter != old.Policy.LapseAfter {
		t.restartLapses()
	}
	text := "the operator's policy was changed"
	if t.has(policyEventsListChanges) {
		changes := old.Policy.OrDefault().changes(p.OrDefault())
		if changes == "" {
			return nil
		}
		text = by("the policy was changed", c.By) + ": " + changes
	}
	t.event("", "", "policy.set", "%s", text)
	return nil
}

func zeroOrWithin(d, least, most time.Duration) bool { return d == 0 || d >= least && d <= most }

// changes names the fields in which another policy differs, with both values.
func (p Policy) changes(now Policy) string {
	var out []string
	note := func(field, from, to string) {
		if from != to {
			out = append(out, field+" "+from+" → "+to)
		}
	}
	note("holdMax", api.FormatDuration(p.HoldMax), api.FormatDuration(now.HoldMax))
	note("holdsMax", strconv.Itoa(p.HoldsMax), strconv.Itoa(now.HoldsMax))
	note("parkMax", api.FormatDuration(p.ParkMax), api.FormatDuration(now.ParkMax))
	note("parkBytes", api.Quantity(p.ParkBytes).String(), api.Quantity(now.ParkBytes).String())
	note("seriesMax", strconv.Itoa(p.SeriesMax), strconv.Itoa(now.SeriesMax))
	note("waitMax", strconv.Itoa(p.WaitMax), strconv.Itoa(now.WaitMax))
	note("dataBytes", api.Quantity(p.DataBytes).String(), api.Quantity(now.DataBytes).String())
	note("freshImages", api.FormatDuration(p.FreshImages), api.FormatDuration(now.FreshImages))
	note("idleAfter", api.FormatDuration(p.IdleAfter), api.FormatDuration(now.IdleAfter))
	note("lapseAfter", api.FormatDuration(p.LapseAfter), api.FormatDuration(now.LapseAfter))
	note("keepDeleted", api.FormatDuration(p.KeepDeleted), api.FormatDuration(now.KeepDeleted))
	note("snapshots", p.Snapshots.String(), now.Snapshots.String())
	note("backups", p.Backups.String(), now.Backups.String())
	note("scheduleAfter", api.FormatDuration(p.ScheduleAfter), api.FormatDuration(now.ScheduleAfter))
	note("extraFor", api.FormatDuration(p.ExtraFor), api.FormatDuration(now.ExtraFor))
	note("keepFree", api.FormatPercent(p.KeepFree), api.FormatPercent(now.KeepFree))
	note("patchWithin", api.FormatDuration(p.PatchWithin), api.FormatDuration(now.PatchWithin))
	note("recordsMax", api.Quantity(p.RecordsLimit()).String(), api.Quantity(now.RecordsLimit()).String())
	note("placement", p.Placement(), now.Placement())
	note("newPeers", p.NewPeers(), now.NewPeers())
	note("os", cmp.Or(p.OS, api.OSDebian12), cmp.Or(now.OS, api.OSDebian12))
	note("limits", cmp.Or(p.Limits.String(), "none"), cmp.Or(now.Limits.String(), "none"))
	return strings.Join(out, ", ")
}

func (c NotifyDone) apply(t *tx) error {
	if c.Index > t.index {
		return invalid("told of events up to %d, which is ahead of %d", c.Index, t.index)
	}
	t.state.Notified = max(t.state.Notified, c.Index)
	return nil
}
