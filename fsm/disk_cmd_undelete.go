package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// VolumeUndelete makes a deleted volume a data volume of its project again, with its schedules. It needs quota and
// capacity as a new one does. To do it again changes nothing.
type VolumeUndelete struct {
	ID, Name string
	Expires  time.Time // zero: never
	// Overbook takes it back although its store is booked up after the time in which it can be taken back.
	Overbook bool `json:",omitzero"`
	By       string
}

var _ = register[VolumeUndelete](TypeVolumeUndelete)

func (c VolumeUndelete) apply(t *tx) error {
	v, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(c.ID))
	switch {
	case ok && v.Named() && v.Name == c.Name:
		return nil
	case !ok || !v.Recoverable():
		return fmt.Errorf("deleted volume %q: %w", c.ID, ErrNotFound)
	}
	if err := t.checkDataName(v.Project, c.Name); err != nil {
		return err
	}
	size, was := v.SizeBytes, v.Name
	v.Name, v.Deleted, v.SizeBytes = c.Name, nil, 0 // all of it is new to the project
	v.Expires, v.Overdue, v.Origin = time.Time{}, false, ""
	if err := t.sizeData(&v, size, c.Expires); c.Overbook && errors.Is(err, ErrNoCapacity) {
		t.holdData(v)
		t.noteShort(v.Location().Server())
	} else if err != nil {
		return err
	}
	for _, o := range all(scan[model.DataVolume](t.reader, tabDataVolumes, "id", "")) {
		if i := slices.Index(o.Former, v.ID); i >= 0 { // its backups are its own again
			row := *o
			row.Former = slices.Concat(o.Former[:i], o.Former[i+1:])
			t.putData(row)
		}
	}
	for _, id := range append([]string{v.ID}, v.Former...) {
		t.forgetGone(id)
	}
	t.touchDisk(v.Location())
	t.dataEvent(&v, event.VolumeUndeleted{Volume: v.Name, Former: was, Expires: v.Expires, By: actorOf(c.By)})
	return nil
}

// checkDataName returns an error if a data volume cannot get this name.
func (t *tx) checkDataName(project, name string) error {
	if !validID(name) || !validID(project) {
		return invalid("data volume named %q of project %q", name, project)
	}
	if _, taken := t.dataVolume(project, name); taken {
		return fmt.Errorf("project %s has a data volume named %q: %w", project, name, ErrNameTaken)
	}
	return nil
}
