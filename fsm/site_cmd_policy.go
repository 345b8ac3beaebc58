package fsm

import (
	"cmp"
	"strconv"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/api/sitepolicy"
	"vcn/fsm/model"
)

// PolicySet replaces what the operator sets for all projects.
type PolicySet struct {
	Policy Policy
	By     string `json:",omitempty"` // for people
}

// NotifyDone says that the owners have been told of all events up to an index.
type NotifyDone struct {
	Index uint64
	// Reminded is the time up to which the reminders that were due have been sent.
	Reminded time.Time `json:",omitzero"`
}

var (
	_ = register[PolicySet](TypePolicySet)
	_ = register[NotifyDone](TypeNotifyDone)
)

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
	m, err := t.meta()
	if err != nil {
		return err
	}
	changes := t.setPolicy(*m, p)
	if !t.has(policyEventsListChanges) {
		t.emit("", "", event.PolicyChanged{})
	} else if len(changes) > 0 {
		t.emit("", "", event.PolicyChanged{Changes: changes, By: actorOf(c.By)})
	}
	return nil
}

// setPolicy stores a valid policy, and updates the rows that depend on it. It returns the changes for an event.
func (t *tx) setPolicy(m Meta, p Policy) (changes []event.Setting) {
	old := m.Policy
	m.Policy = p
	t.put(tabMeta, &m)
	if p.IdleAfter != old.IdleAfter {
		t.withdrawIdleWarnings()
	}
	if p.PatchWithin != old.PatchWithin {
		t.followPatchPolicy(old.PatchWithin, p.PatchWithin)
	}
	if p.KeepDeleted != old.KeepDeleted {
		t.applyUndeletePeriod()
	}
	if p.ExtraFor != old.ExtraFor {
		t.touchHosts() // schedulers give time limits by it
	}
	if p.LapseAfter != old.LapseAfter || p.LapseOfInvited != old.LapseOfInvited {
		t.restartLapses()
	}
	return old.OrDefault().changes(p.OrDefault())
}

// upgradedPolicy returns what applyDefaultPolicy makes of the policy.
func (r reader) upgradedPolicy() (api.Policy, []sitepolicy.Change) {
	var history []string
	for e := range scan(r, tabEvents, "id", "") {
		if e.Kind == sitepolicy.EventKind {
			history = append(history, e.StoredText)
		}
	}
	m, _ := get(r, tabMeta, theOne)
	return sitepolicy.Upgrade(m.Policy.OrDefault().Spec(), history)
}

// DefaultsAtMerge returns the settings that the merge of a restored state will turn on, because an earlier release
// has saved that state.
func (v *View) DefaultsAtMerge() []sitepolicy.Change {
	if r := v.st.Recovery; r == nil || r.MigrateFrom == 0 || onePolicy.in(r.MigrateFrom) {
		return nil
	}
	_, changes := v.upgradedPolicy()
	return changes
}

// applyDefaultPolicy gives a site of an earlier release the default of each setting that its operator has not chosen.
func (t *tx) applyDefaultPolicy() {
	m, _ := get(t.reader, tabMeta, theOne)
	upgraded, _ := t.upgradedPolicy()
	p := PolicyOf(upgraded)
	m.Policy.LapseOfInvited = p.LapseOfInvited // it was implied, so no lapse begins anew for it
	if changes := t.setPolicy(m, p); len(changes) > 0 {
		t.emit("", "", event.PolicyChanged{Changes: changes, ByUpgrade: true})
	}
}

func zeroOrWithin(d, least, most time.Duration) bool { return d == 0 || d >= least && d <= most }

// changes names the fields in which another policy differs, with both values.
func (p Policy) changes(now Policy) (out []event.Setting) {
	note := func(field, from, to string) {
		if from != to {
			out = append(out, event.Setting{Field: field, From: from, To: to})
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
	note("lapseOf", p.LapseOf(), now.LapseOf())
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
	return out
}

// Notified returns the index up to which owners have been told of events.
func (v *View) Notified() uint64 { return v.st.Notified }

// Reminded returns the time up to which reminders have been sent. It is zero until a leader records it in log format 10.
func (v *View) Reminded() time.Time { return v.st.Reminded }

func (c NotifyDone) apply(t *tx) error {
	if c.Index > t.index {
		return invalid("told of events up to %d, which is ahead of %d", c.Index, t.index)
	}
	t.state.Notified = max(t.state.Notified, c.Index)
	t.state.Reminded = later(t.state.Reminded, c.Reminded.UTC())
	return nil
}
