package world

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/control"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const shortestWarning = 10 * time.Minute

// forewarnings checks that time alone deletes no data before a person has had the warning that docs/howto/reserve.md
// promises. It reads mails as a person does: a warning names the cluster or volume, and the right time.
type forewarnings struct {
	deadlines map[string]*deadline // by the id of the cluster or volume
	received  []warningMail
}

// deadline is the end of a slot, the end of a parking, or the expiry of a volume.
type deadline struct {
	phrase string // with which its warning begins
	at     time.Time
	ahead  time.Duration // of the promised warning; 0 if the deadline was set too late for any
}

// warningMail is a mail that a person has got.
type warningMail struct {
	control.Telling
	arrived   time.Time
	disturbed time.Time // the last time before its arrival at which a fault could delay it
}

// follow notes the deadlines as the last entry has left them.
func (f *forewarnings) follow(v *fsm.View) {
	for r := range v.EachReservation() {
		switch {
		case r.Spec.HomeVolume() != "", r.Opens != "", r.IsFileAccess(): // it has no homes of its own to lose
			delete(f.deadlines, r.ID)
		case r.State == api.StateActive:
			f.set(v, r.ID, "Cluster "+r.Name+" ends ", r.End, oneDay, time.Hour, shortestWarning)
		case r.State == api.StateParked && r.ParkedUntil.Sub(r.ParkedAt) >= 2*oneDay:
			f.set(v, r.ID, "Cluster "+r.Name+" stays parked ", r.ParkedUntil, oneDay)
		case !f.hasRunOut(v, r):
			delete(f.deadlines, r.ID)
		}
	}
	for _, d := range v.DataVolumes("") {
		if d.Made && d.Origin == "" && !d.Expires.IsZero() && !isDeleted(&d) {
			f.set(v, d.ID, "Data volume "+d.Name+" will be deleted ", d.Expires, oneDay)
		} else if deletionCause(&d) != api.CauseExpired {
			delete(f.deadlines, d.ID)
		}
	}
}

// hasRunOut reports whether a cluster is losing its disks because its deadline has come.
func (f *forewarnings) hasRunOut(v *fsm.View, r *model.Reservation) bool {
	d := f.deadlines[r.ID]
	return d != nil && dropsDisks(r) && !v.Clock().Before(d.at)
}

// set notes a deadline, unless it is known. The first of the warnings that still lies ahead is promised.
func (f *forewarnings) set(v *fsm.View, id, phrase string, at time.Time, warnings ...time.Duration) {
	if known := f.deadlines[id]; known != nil && known.phrase == phrase && known.at.Equal(at) {
		return
	}
	d := &deadline{phrase: phrase, at: at}
	if i := slices.IndexFunc(warnings, func(ahead time.Duration) bool { return at.Sub(v.Clock()) > ahead }); i >= 0 {
		d.ahead = warnings[i]
	}
	if f.deadlines == nil {
		f.deadlines = map[string]*deadline{}
	}
	f.deadlines[id] = d
}

// checkForewarnings returns an error if the last entry has deleted data at its deadline, and the warning was missing or late.
func (w *World) checkForewarnings(before, v *fsm.View) error {
	if !w.mail.used || v.Reminded().IsZero() { // no leader sends such mails yet
		return nil
	}
	f := &w.mail.forewarnings
	f.follow(v)
	for _, now := range v.DataRecords() {
		was, existed := before.DataVolume(now.ID)
		if !existed || isDeleted(&was) || !isDeleted(&now) {
			continue
		}
		var d *deadline
		switch cause := deletionCause(&now); {
		case cause != api.CauseEnded && cause != api.CauseExpired:
		case was.Of != "":
			d = f.deadlines[was.Of]
		default:
			d = f.deadlines[was.ID]
		}
		if d == nil || d.ahead == 0 {
			continue
		}
		if err := w.checkWarningOf(d); err != nil {
			return fmt.Errorf("entry %d has deleted %s at its deadline %s: %w", v.Index(), before.DataName(&was), d.at, err)
		}
	}
	return nil
}

// checkWarningOf returns an error unless a person has got the warning of a deadline in time. A fault may delay a warning.
func (w *World) checkWarningOf(d *deadline) error {
	due := d.at.Add(-d.ahead)
	i := slices.IndexFunc(w.mail.received, d.isWarnedOfBy)
	if i < 0 {
		if w.excuseIf(d.ahead == shortestWarning && w.lastDisturbed().After(due), missedWarning) {
			return nil
		}
		return fmt.Errorf("no person was warned %s ahead", d.ahead)
	}
	m := w.mail.received[i]
	if late := m.arrived.Sub(due); late > min(d.ahead/2, pollsWithin) && m.disturbed.Before(due) {
		return fmt.Errorf("the warning that was due %s ahead came %s late", d.ahead, late)
	}
	return nil
}

func (d *deadline) isWarnedOfBy(m warningMail) bool {
	when := wording.Reader{Medium: wording.Mail, Zone: plan.Zone(m.Zone)}.Format(api.Textf("%s", d.at))
	for line := range strings.Lines(m.Text) {
		if strings.HasPrefix(line, d.phrase) && strings.Contains(line, when) {
			return true
		}
	}
	return false
}

// lastDisturbed returns the last time at which a fault or a change of the leader may have held up the leader's tasks.
func (w *World) lastDisturbed() time.Time {
	if w.duties == nil || w.leader.skew != 0 {
		return time.Now()
	}
	return model.Latest(w.stirred, w.duties.began)
}

// receiveWarning notes a mail that has arrived. The address in notify.mail does not stand in for a project's manager.
func (w *World) receiveWarning(m control.Telling) {
	hasManager := w.log.view.RoleIn(m.Project, miaID) == api.RoleManager
	if m.Mail == "" || hasManager && m.Mail != managerAddress {
		return
	}
	w.mail.received = append(w.mail.received, warningMail{m, time.Now(), w.lastDisturbed()})
}
