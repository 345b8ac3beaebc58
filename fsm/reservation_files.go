package fsm

import (
	"bytes"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Access to files is a reservation of a frontend alone, with one account and a data volume. It belongs to no course,
// and needs no earlier reservation: its bounds are in the volume's record (disk_last_use.go). It is free of charge and
// takes nothing of a quota, so each asker has one at a time, and nothing of it but its end can change.

// FileAccessAhead bounds how far ahead the end of an access to files may be. Its first start may wait for an image.
const FileAccessAhead = 4 * time.Hour

// FileAccessOf returns the access to files of a person or a token that runs or starts, or nil.
func (r reader) FileAccessOf(asker string) *model.Reservation {
	for open := range scan(r, tabReservations, "open", "") {
		if open.IsFileAccess() && open.Files.Asker == asker {
			return open
		}
	}
	return nil
}

// Transferring reports whether data moves through the frontend of an access to files, by the word of its host.
func (r reader) Transferring(res *model.Reservation) bool {
	n := &res.Nodes[0]
	o, ok := r.object(n.Host, model.KindNode, nodeID(res.ID, n.Name))
	return ok && o.Transferring && res.Running() && n.State == model.NodeReady
}

// FileAccessFault says why an access to files may not begin or go on, or returns "".
func (v *View) FileAccessFault(res *model.Reservation, now time.Time) string {
	return v.fileAccessFault(res, now, v.rules())
}

func (r reader) fileAccessFault(res *model.Reservation, now time.Time, rules ruleSet) string {
	asker := res.Files.Asker
	if !r.mayAsk(res.Project, asker, now) {
		return "whoever asked for it may no longer work in the project"
	}
	if len(res.Spec.Users) != 1 {
		return "its account has left the project"
	}
	u := res.Spec.Users[0]
	for _, m := range r.mounted(res) {
		d := m.data
		if d == nil || d.Of != "" {
			continue
		}
		files, _ := r.filesOf(d, asker, rules)
		switch own := u.Member == asker; {
		case !r.mayOpen(d, asker, own, rules):
			return "data volume " + d.Name + " is private"
		case u.Admin && !(own && files.Admin):
			return "its account may not use sudo with data volume " + d.Name
		}
	}
	return ""
}

// MayOpen reports whether a person or a token may have access to the files of a volume. asSelf says that the account is
// the asker's own. Any other account needs the right to mount the volume.
func (v *View) MayOpen(d *model.DataVolume, asker string, asSelf bool) bool {
	return v.mayOpen(d, asker, asSelf, v.rules())
}

func (r reader) mayOpen(d *model.DataVolume, asker string, asSelf bool, rules ruleSet) bool {
	if !rules.has(Owners) {
		return asSelf || !d.Private() || d.Person == asker
	}
	_, hasFiles := r.filesOf(d, asker, rules)
	return asSelf && hasFiles || r.MayMount(r.AsOwner(d.Project, asker), d)
}

// mayAsk reports whether a person or a token may still use accounts of a project.
func (r reader) mayAsk(project, asker string, now time.Time) bool {
	if token, ok := first(r, tabTokens, "id", key(asker)); ok {
		return token.Expires.After(now)
	}
	s := r.Standing(project, asker)
	return s.Role.Includes(api.RoleMember) || s.Person.Operator
}

// checkFileAccess checks a new access to files.
func (t *tx) checkFileAccess(r *model.Reservation) error {
	if !r.IsFileAccess() {
		return nil
	}
	if !isFrontendForFiles(r) || r.End.After(t.now.Add(FileAccessAhead)) {
		return invalid("access to files %s is more than a frontend with one account, for now", r.Name)
	}
	if d, ok := first(t.reader, tabDataVolumes, "id", key(r.Files.Volume)); !ok || !d.Named() || !r.Names(d) {
		return fmt.Errorf("%s lacks the data volume %q: %w", r.Name, r.Files.Volume, ErrChanged)
	}
	if other := t.FileAccessOf(r.Files.Asker); other != nil {
		return fmt.Errorf("%s is the asker's access to files already: %w", other.Name, ErrChanged)
	}
	if why := t.fileAccessFault(r, t.now, t.ruleSet); why != "" {
		return fmt.Errorf("%s: %s: %w", r.Name, why, ErrChanged)
	}
	for _, m := range t.mounted(r) {
		if m.data != nil && m.data.IsSnapshot() && !m.ReadOnly {
			return fmt.Errorf("%s would write to the snapshot %s: %w", r.Name, m.Name, ErrChanged)
		}
	}
	return t.checkReachOnDemand(r)
}

// isFrontendForFiles reports whether a reservation has nothing that access to files does without.
func isFrontendForFiles(r *model.Reservation) bool {
	s := &r.Spec
	alone := len(r.Nodes) == 1 && s.HasNoWorkers() && r.Series+r.Opens == ""
	plain := len(s.Expose)+len(s.Shares)+len(s.Packages)+len(s.Rolls) == 0 && s.Notify == nil && s.Run == nil
	return alone && plain && !s.AllMembers && !model.Parks(r) && r.State == api.StateBooked
}

// checkReachOnDemand refuses a frontend that could reach more than the last cluster of one of its volumes.
func (t *tx) checkReachOnDemand(r *model.Reservation) error {
	for _, m := range r.Mounts() {
		if d, ok := t.dataVolume(r.Project, m.Name); ok && !LastUseOf(d).Allows(t.Perimeter(r.Project, &r.Spec)) {
			return fmt.Errorf("%s would reach more than the last cluster of data volume %s: %w", r.Name, d.Name, ErrChanged)
		}
	}
	return nil
}

// onlyProlongs reports whether a change gives an access to files a near end, and nothing else.
func (c ReservationChange) onlyProlongs(old *model.Reservation, now time.Time) bool {
	spec := c.Spec
	if c.Accounts != nil {
		spec.Users = c.Accounts.applyTo(old.Spec.Users)
	}
	spec.Slot = old.Spec.Slot
	// The log keeps no difference between an empty list and none.
	asked, askedErr := json.Marshal(spec, json.Deterministic(true))
	had, hadErr := json.Marshal(old.Spec, json.Deterministic(true))
	sameSpec := errors.Join(askedErr, hadErr) == nil && bytes.Equal(asked, had)
	sameNode := len(c.Nodes) == 1 && !c.Reinstall
	return sameSpec && sameNode && !c.End.After(now.Add(FileAccessAhead))
}

// onlyFiles refuses what would make more of an access to files.
func onlyFiles(r *model.Reservation) error {
	return fmt.Errorf("%s is access to files, which has one account, ends by itself, and cannot be changed: %w", r.Name, ErrState)
}
