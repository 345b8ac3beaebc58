package fsm

import "fmt"

// VolumeDelete deletes a data volume that no reservation names. To do it again changes nothing.
type VolumeDelete struct{ ID, By string }

var _ = register[VolumeDelete](TypeVolumeDelete, "VolumeDelete")

// Type is the command's number.
func (VolumeDelete) Type() Type { return TypeVolumeDelete }

func (c VolumeDelete) apply(t *tx) error {
	v, ok := first[DataVolume](t.reader, tabDataVolumes, "id", key(c.ID))
	if !ok || v.Of != "" {
		return fmt.Errorf("data volume %q: %w", c.ID, ErrNotFound)
	}
	if v.GoneIndex != 0 {
		return nil
	}
	if users := t.usersOf(v); len(users) > 0 {
		return fmt.Errorf("%w: %s by reservation %s, which is %s", ErrVolumeBooked, v.Name, users[0].Name, users[0].State)
	}
	if to, ok := t.copyOf(v); ok {
		return fmt.Errorf("%w: %s is being copied to %s", ErrVolumeBooked, v.Name, to.Name)
	}
	t.dropData(v, by("deleted", c.By))
	return nil
}
