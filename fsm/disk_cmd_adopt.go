package fsm

import (
	"cmp"
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// VolumeAdopt makes an unknown volume a data volume. The data is there already, so neither room nor quota refuses it.
type VolumeAdopt struct{ Host, ID, Name, Project, Owner, By string }

// VolumeDiscard has an unknown volume removed.
type VolumeDiscard struct{ Host, ID, By string }

var (
	_ = register[VolumeAdopt](TypeVolumeAdopt)
	_ = register[VolumeDiscard](TypeVolumeDiscard)
)

func (c VolumeAdopt) apply(t *tx) error {
	o, ok := t.object(c.Host, model.KindVolume, c.ID)
	switch {
	case !ok || !t.unknown(o):
		return fmt.Errorf("unknown volume %q: %w", c.ID, ErrNotFound)
	case !validDataID(c.ID) && model.IsDataID(c.ID) || o.SizeBytes < 1 || o.SizeBytes > model.BytesMax:
		return invalid("volume %q of %d bytes", c.ID, o.SizeBytes)
	case t.disk(c.ID).ID != "":
		return fmt.Errorf("data volume %q: %w", c.ID, ErrExists)
	}
	for r := range scan[model.Reservation](t.reader, tabReservations, "name", "") {
		if !r.Placed() && r.OwnsHomes() && homeDiskID(r.ID) == c.ID {
			return fmt.Errorf("it has the homes of %s, which gets them when it starts; release that first: %w", r.Name, ErrState)
		}
	}
	// A host can cut the sessions of other hosts. Its own nodes have the disk open until they are removed.
	for n := range scan[objectRow](t.reader, tabObjects, "id", key(c.Host, model.KindNode)) {
		if _, err := t.reservation(n.Reservation); err != nil && n.Node == api.FrontendName {
			return fmt.Errorf("%w: an unknown node may write to %s", ErrVolumeBooked, c.ID)
		}
	}
	if err := t.checkDataName(c.Project, c.Name); err != nil {
		return err
	}
	// The copy for a backup has the id of its transfer, whose end would take the volume's booking.
	t.forgetFailed(func(x *model.Transfer) bool { return x.ID == c.ID })
	if _, ends := first[model.Transfer](t.reader, tabTransfers, "id", key(c.ID)); ends {
		return fmt.Errorf("the backup that has made %s is still being ended: %w", c.ID, ErrState)
	}
	home, _ := t.volumeOwnerOf(c.ID) // private in any case: its original may have become so meanwhile
	row := model.DataVolume{Name: c.Name, Project: c.Project, Owner: c.Owner, Person: home.Person, Created: t.now, Until: Forever,
		Disk: model.Disk{ID: c.ID, Host: c.Host, SizeBytes: o.SizeBytes, Generation: o.Generation + 1, Made: true, Moves: o.Label.Moves}}
	if row.Shared = t.newSharing(); row.Shared != model.SharingUnstated {
		row.Owner = cmp.Or(home.OwnerID(), c.Owner)
	}
	if !model.IsDataID(c.ID) { // a replaced disk, of which only the label is left
		row.SystemOf = o.Label.Name
	}
	v := t.holdData(row)
	t.noteShort(c.Host)
	t.touch(c.Host)
	t.dataEvent(v, event.VolumeAdopted{Volume: v.Name, Host: t.hostName(c.Host), Size: event.Size(v.SizeBytes), By: actorOf(c.By)})
	return nil
}

func (c VolumeDiscard) apply(t *tx) error {
	o, ok := t.object(c.Host, model.KindVolume, c.ID)
	if ok && o.Discard != "" {
		return nil
	} else if !ok || !t.unknown(o) {
		return fmt.Errorf("unknown volume %q: %w", c.ID, ErrNotFound)
	}
	t.discard(o, api.CauseAsked)
	t.emit("", c.Host, event.UnknownVolumeDiscarded{ID: c.ID, Project: o.Label.Project, Name: o.Label.Name, Host: t.hostName(c.Host), By: actorOf(c.By)})
	return nil
}
