package fsm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/fsm/model"
)

// Refusals about added rolls.
var (
	// ErrRollExists: the version is there with another content.
	ErrRollExists = errors.New("this version of the roll exists with another content")
	// ErrRollUsed: somebody needs the roll that is to go.
	ErrRollUsed = errors.New("the roll is in use")
	// ErrRollGone: a reservation or an image names a roll that was removed.
	ErrRollGone = errors.New("the roll was removed")
	// ErrRollRoom: added rolls would take more than AddedRollsBytesMax.
	ErrRollRoom = errors.New("no room for the roll")
)

const tabAddedRolls table[model.AddedRoll] = "addedrolls"

var _ = registerTable(tabAddedRolls, schema[model.AddedRoll]{
	place: 18, since: 4,
	id:     func(r *model.AddedRoll) string { return key(r.Name, r.Version) },
	checks: []func(*View) error{(*View).checkAddedRolls},
})

// AddedRolls returns the rolls that operators added, by name and version.
func (v *View) AddedRolls() []model.AddedRoll {
	return list(scan[model.AddedRoll](v.reader, tabAddedRolls, "id", ""))
}

// RollsMark returns a value that stays equal as long as no roll is added or removed.
func (v *View) RollsMark() any { return v.db.by(tabAddedRolls.name(), "id") }

// rollRow returns the record of name@version.
func (r reader) rollRow(id string) (*model.Roll, bool) {
	name, version, _ := strings.Cut(id, "@")
	return first[model.Roll](r, tabRolls, "id", key(name, version))
}

// checkRolls refuses rolls that were removed since the leader planned with them. Their records stay,
// without a digest. What was never registered may still be known to the hosts.
func (r reader) checkRolls(ids []string) error {
	for _, id := range ids {
		if row, ok := r.rollRow(id); ok && row.Digest == "" {
			return fmt.Errorf("%s: %w", id, ErrRollGone)
		}
	}
	return nil
}

// RollsRemoved reports whether one of these rolls was removed.
func (v *View) RollsRemoved(ids []string) bool { return v.checkRolls(ids) != nil }

// checkRollsOf refuses a reservation with rolls of another project.
func (r reader) checkRollsOf(res *model.Reservation) error {
	for _, id := range res.Rolls {
		name, version, _ := strings.Cut(id, "@")
		if a, ok := first[model.AddedRoll](r, tabAddedRolls, "id", key(name, version)); ok && a.Project != "" && a.Project != res.Project {
			return invalid("roll %s of project %s in a reservation of project %s", id, a.Project, res.Project)
		}
	}
	return r.checkRolls(res.Rolls)
}

// rollUser names one who needs a roll: a reservation that is not over, or another added roll.
func (t *tx) rollUser(gone *model.AddedRoll) string {
	id := gone.ID()
	for r := range scan[model.Reservation](t.reader, tabReservations, "name", "") {
		if slices.Contains(r.Rolls, id) {
			return fmt.Sprintf("reservation %s of project %s, which is %s", r.Name, r.Project, r.State)
		}
	}
	for img := range scan[model.Image](t.reader, tabImages, "id", "") {
		if !slices.Contains(img.Rolls, id) {
			continue
		}
		for _, user := range t.ImageUsers(img.Recipe) { // its rolls were changed, and some disks have the old ones
			if r, err := t.reservation(user); err == nil {
				return fmt.Sprintf("disks of reservation %s of project %s", r.Name, r.Project)
			}
		}
	}
	others := false // other versions
	for r := range scan[model.Roll](t.reader, tabRolls, "id", key(gone.Name)) {
		others = others || r.Version != gone.Version && r.Digest != ""
	}
	for r := range scan[model.AddedRoll](t.reader, tabAddedRolls, "id", "") {
		if r.ID() != id && (slices.Contains(r.Requires, id) || !others && slices.Contains(r.Requires, gone.Name)) {
			return "roll " + r.ID() + ", which requires it"
		}
	}
	return ""
}

// abandonImages gives up the images with a roll that nobody has built and nobody needs.
func (t *tx) abandonImages(id string) {
	for _, old := range all(scan[model.Image](t.reader, tabImages, "id", "")) {
		if old.Digest != "" || !slices.Contains(old.Rolls, id) {
			continue
		}
		img := *old
		img.Builder, img.State, img.Message, img.Lasting = "", model.ImageFailed, "roll "+id+" was removed", false
		t.put(tabImages, &img)
		if old.Builder != "" {
			t.touch(old.Builder)
		}
	}
}

// rolls lists the added rolls among those of the clusters, of their disks and of the images to build.
func (w *work) rolls() {
	if w.count(tabAddedRolls) == 0 {
		return
	}
	var named []string
	for _, c := range w.a.Clusters {
		named = append(named, c.Rolls...)
	}
	for _, n := range w.a.Nodes {
		named = append(named, n.Rolls...)
	}
	for _, img := range w.images {
		if img.Build {
			named = append(named, img.Rolls...)
		}
	}
	slices.Sort(named)
	for _, id := range slices.Compact(named) {
		name, version, _ := strings.Cut(id, "@")
		if r, ok := first[model.AddedRoll](w.reader, tabAddedRolls, "id", key(name, version)); ok {
			w.a.Rolls = append(w.a.Rolls, model.RollWork{ID: id, Digest: r.Digest, Project: r.Project})
		}
	}
}

// checkAddedRolls checks that what is needed of the added rolls is there.
func (v *View) checkAddedRolls() error {
	sum := 0
	for _, r := range v.AddedRolls() {
		sum += len(r.Archive)
		if row, ok := v.rollRow(r.ID()); !ok || row.Digest == "" {
			return fmt.Errorf("roll %s is added and has no record", r.ID())
		}
	}
	if sum > model.AddedRollsBytesMax {
		return fmt.Errorf("added rolls have %d bytes", sum)
	}
	for _, r := range v.live() {
		if err := v.checkRollsOf(&r); err != nil {
			return fmt.Errorf("reservation %s: %w", r.ID, err)
		}
	}
	return nil
}
