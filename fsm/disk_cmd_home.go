package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// HomeSet shares a data volume, or makes it private and takes it out of other people's bookings that have not begun.
// The copies that have the same owner follow. Person must be the volume's; before log format 10, another one handed it over.
type HomeSet struct {
	model.HomeOwner
	Modified uint64 // the record's, that the change was made for
	By       string
}

var _ = register[HomeSet](TypeHomeSet)

func (c HomeSet) apply(t *tx) error {
	v, ok := first(t.reader, tabDataVolumes, "id", key(c.Volume))
	switch {
	case !ok || !v.Named():
		return fmt.Errorf("data volume %q: %w", c.Volume, ErrNotFound)
	case v.Modified != c.Modified:
		return fmt.Errorf("data volume %q: %w", c.Volume, ErrChanged)
	case !t.has(Owners):
		return c.setHome(t, v)
	case c.Person != v.Person:
		return invalid("data volume %s is the home of %q, not of %q", v.Name, v.Person, c.Person)
	}
	t.changeWithCopies(v, func(d *model.DataVolume) { d.Shared = model.SharingOf(c.Shared) })
	switch now, _ := first(t.reader, tabDataVolumes, "id", key(v.ID)); {
	case now.Private() == v.Private():
	case c.Shared:
		t.dataEvent(now, event.VolumeShared{Volume: v.Name, By: actorOf(c.By)})
	default:
		t.dataEvent(now, event.VolumeUnshared{Volume: v.Name, By: actorOf(c.By)})
	}
	if !c.Shared {
		t.evictVolume(v, "")
	}
	return nil
}

// setHome applies the command by the rules of log format 9.
func (c HomeSet) setHome(t *tx, v *model.DataVolume) error {
	if c.Person == "" && c.Shared {
		return invalid("data volume %s: only a home can be shared", v.Name)
	}
	handsOver := c.Person != v.Person
	receiver, isMember := t.AccountHolder(v.Project, c.Person)
	switch {
	case handsOver && c.Person == "":
		t.dataEvent(v, event.VolumeHandedOver{Volume: v.Name, By: actorOf(c.By)})
	case handsOver && !isMember:
		return fmt.Errorf("the receiver of %s is no member of project %s: %w", v.Name, v.Project, ErrRole)
	case handsOver:
		t.dataEvent(v, event.VolumeHandedOver{Volume: v.Name, To: clip(receiver.Shown()), By: actorOf(c.By)})
	case c.Shared:
		t.dataEvent(v, event.VolumeShared{Volume: v.Name, By: actorOf(c.By)})
	default:
		t.dataEvent(v, event.VolumeUnshared{Volume: v.Name, By: actorOf(c.By)})
	}
	t.setHomeOwner(v, c.HomeOwner)
	return nil
}
