package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// HomeSet shares a home, makes it private, or hands a volume over. Its snapshots follow; see disk_home_owner.go.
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
	case c.Person == "" && c.Shared:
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
