package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// The homes of a cluster have a disk of their own. It is a DataVolume, and is served, fenced and mounted
// like one. It has two forms:
//
//	the cluster's   It has no name, and Of is the reservation. Node.HomeBytes of the frontend books, counts and
//	                meters it. It lies beside the frontend's disk, and is made and deleted with the cluster.
//	the project's   It is an ordinary data volume, and Reservation.HomeVolume names it.
//
// atEnd.keepHomes gives it the second form when it is asked for. So nothing can be refused at the end.

// homesName is what nodes call the disk of the homes in both forms.
const homesName = "homes"

// WithHomes gives the homes of nodes from LayOut a disk of their own, unless a data volume has them. What it
// makes of a specification is part of the log's format.
func WithHomes(nodes []model.Node, spec api.Spec) []model.Node {
	nodes[0].DiskBytes -= int64(spec.Home)
	if spec.HomeVolume() == "" {
		nodes[0].HomeBytes = int64(spec.HomeSize())
	}
	return nodes
}

// HomeDiskID returns the id of the disk of a reservation's homes.
func HomeDiskID(reservation string) string { return homeDiskID(reservation) }

func homeDiskID(reservation string) string {
	sum := sha256.Sum256([]byte(reservation))
	return (homeDiskPrefix + hex.EncodeToString(sum[:]))[:dataVolumeIDMax]
}

const homeDiskPrefix = "h-"

// hasHomeDiskID reports whether a volume has or had the id of a reservation's home disk. It computes that id, which is a
// hash, only for volumes that could have it.
func hasHomeDiskID(d *model.DataVolume, reservation string) bool {
	if !isHomeDiskID(d.ID) && len(d.Former) == 0 {
		return false
	}
	return d.HasID(homeDiskID(reservation))
}

func isHomeDiskID(id string) bool { return strings.HasPrefix(id, homeDiskPrefix) }

// HomeDisk returns the disk of a reservation's homes in either form, once it has a record.
func (v *View) HomeDisk(r *model.Reservation) (model.DataVolume, bool) {
	if !r.OwnsHomes() {
		return model.DataVolume{}, false
	}
	if r.HomeVolume != "" && r.Live() { // a restore gives it another id
		return v.DataVolumeByName(r.Project, r.HomeVolume)
	}
	d, ok := v.DataVolume(homeDiskID(r.ID))
	return d, ok && d.Deleted == nil && (r.HomeVolume != "" || d.Of == r.ID)
}

// clusterHomes returns the disk of the homes while it is the cluster's.
func (r reader) clusterHomes(res *model.Reservation) (*model.DataVolume, bool) {
	if len(res.Nodes) == 0 || res.Nodes[0].HomeBytes == 0 {
		return nil, false
	}
	v, ok := first[model.DataVolume](r, tabDataVolumes, "id", key(homeDiskID(res.ID)))
	return v, ok && v.Of == res.ID
}

// mounted is a further disk of a frontend. data is nil if there is no data volume of that name.
type mounted struct {
	api.VolumeMount
	data *model.DataVolume
}

// mounted returns the disks that a frontend has beside its own, in their order.
func (r reader) mounted(res *model.Reservation) (out []mounted) {
	if v, ok := r.clusterHomes(res); ok {
		out = append(out, mounted{api.VolumeMount{Name: homesName, Mount: api.HomeMount}, v})
	}
	for _, m := range res.Mounts() {
		v, _ := r.dataVolume(res.Project, m.Name)
		out = append(out, mounted{m, v})
	}
	return out
}

// title names the disk in messages.
func (m mounted) title() string {
	if m.data != nil && m.data.Of != "" {
		return "the disk of the homes"
	}
	return "data volume " + m.Name
}

// newHomeDisk returns the record of a reservation's homes that are not made yet.
func (t *tx) newHomeDisk(r *model.Reservation) (model.DataVolume, error) {
	v := model.DataVolume{Project: r.Project, Created: t.now, HomesKnown: true, Disk: model.Disk{ID: homeDiskID(r.ID), Generation: 1}}
	t.ownAsCluster(&v, r)
	v.Unused = t.has(deferredDeletion)
	v.Snapshots, v.Backups = ScheduleOf(r.Spec.HomeSnapshots), ScheduleOf(r.Spec.HomeBackups)
	if _, dup := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(v.ID)); dup {
		return v, fmt.Errorf("disk %q of the homes: %w", v.ID, ErrExists)
	}
	return v, nil
}

// giveHomeDisk gives a reservation that is being bound the disk that its frontend has booked for the homes.
func (t *tx) giveHomeDisk(r *model.Reservation) error {
	if _, has := t.clusterHomes(r); has || r.Nodes[0].HomeBytes == 0 {
		return nil
	}
	v, err := t.newHomeDisk(r)
	if err != nil {
		return err
	}
	v.Of, v.SizeBytes = r.ID, r.Nodes[0].HomeBytes
	if asker, isPerson := get(t.reader, tabPeople, key(r.Files.Asker)); isPerson {
		v.Person = asker.ID // it has the key of the asker's account, and what they unpack there
	}
	v.Locate(r.Nodes[0].Location())
	t.putData(v)
	return nil
}

// resizeHomes takes over what the frontend of a cluster with disks books for the homes after a change.
func resizeHomes(r *model.Reservation, nodes []model.Node) error {
	if !r.Placed() || len(nodes) == 0 || nodes[0].Role != api.RoleFrontend {
		return nil
	}
	had, has := r.Nodes[0].HomeBytes, nodes[0].HomeBytes
	if kept := has == 0 && r.Spec.KeptHomes() != ""; has != had && !kept && (had == 0 || has < had) {
		return invalid("homes of %d bytes cannot become homes of %d", had, has)
	}
	r.Nodes[0].HomeBytes = has
	return nil
}

// fitHomes brings the disk of the homes up to a reservation that is booked or changed. The reservation's own
// bookings are up to date. old is nil for a new one.
func (t *tx) fitHomes(r, old *model.Reservation) error {
	t.rescheduleHomes(r, old)
	name := r.Spec.KeptHomes()
	if name == "" && r.HomeVolume == "" {
		if v, ok := t.clusterHomes(r); ok && v.SizeBytes != r.Nodes[0].HomeBytes {
			row := *v
			row.SizeBytes = r.Nodes[0].HomeBytes
			t.putData(row)
			t.touchAll(r.ID)
		}
		return nil
	}
	if r.Nodes[0].HomeBytes != 0 || name != "" && !validID(name) {
		return invalid("homes that are kept as %q, of which the frontend books %d bytes", name, r.Nodes[0].HomeBytes)
	}
	if _, taken := t.dataVolume(r.Project, name); taken && name != r.HomeVolume {
		return fmt.Errorf("project %s has a data volume named %q: %w", r.Project, name, ErrNameTaken)
	}
	if r.HomeVolume == "" {
		r.HomeVolume = name
		return t.keepHomes(r, old)
	}
	had, ok := t.dataVolume(r.Project, r.HomeVolume)
	if !ok {
		return fmt.Errorf("%w: project %s has none named %s", ErrNoVolume, r.Project, r.HomeVolume)
	}
	v := *had
	if name != old.Spec.KeptHomes() {
		if o, used := t.otherUser(had, r.ID); used {
			return fmt.Errorf("reservation %s uses the data volume %s: %w", o.Name, v.Name, ErrState)
		}
	}
	if name != "" && name != v.Name {
		t.dataEvent(had, event.VolumeRenamed{From: had.Name, To: name})
		v.Name, r.HomeVolume = name, name
		t.putData(v)
	}
	if size := int64(r.Spec.HomeSize()); size > v.SizeBytes {
		t.touchDisk(v.Location())
		return t.sizeData(&v, size, v.Expires)
	}
	return nil
}

// rescheduleHomes gives the disk of the homes the schedules that a change of the specification names.
func (t *tx) rescheduleHomes(r, old *model.Reservation) {
	if old == nil || !t.has(homeSchedules) {
		return
	}
	v, ok := (&View{reader: t.reader}).HomeDisk(old)
	if !ok {
		return
	}
	if r.Name != old.Name || r.Spec.KeptHomes() != old.Spec.KeptHomes() {
		t.touchDisk(v.Location()) // for its label
	}
	if !reflect.DeepEqual(r.Spec.HomeSnapshots, old.Spec.HomeSnapshots) {
		v.Snapshots = ScheduleOf(r.Spec.HomeSnapshots)
		t.putData(v)
	}
	if !reflect.DeepEqual(r.Spec.HomeBackups, old.Spec.HomeBackups) {
		v.Backups = ScheduleOf(r.Spec.HomeBackups)
		t.putData(v)
	}
}

// keepHomes makes the homes the data volume r.HomeVolume, and books it for ever. A cluster that has no disks yet
// gets a blank one.
func (t *tx) keepHomes(r, old *model.Reservation) error {
	var v model.DataVolume
	size := int64(r.Spec.HomeSize())
	if old != nil && old.Placed() {
		had, ok := t.clusterHomes(old)
		if !ok {
			return fmt.Errorf("the homes of %s are on the disk of its frontend: %w", r.Name, ErrState)
		}
		v, size = *had, max(size, had.SizeBytes)
		v.Of, v.Created = "", t.now
		t.recordHomes(&v, r)
	} else {
		var err error
		if v, err = t.newHomeDisk(r); err != nil {
			return err
		}
		if err := t.locateHomes(&v.Disk, size, r.Nodes[0].Location()); err != nil {
			return err
		}
	}
	v.Name, v.SizeBytes = r.HomeVolume, 0 // all of it is new to the project
	if err := t.sizeData(&v, size, time.Time{}); err != nil {
		return err
	}
	t.touchDisk(v.Location())
	t.dataEvent(&v, event.VolumeCreatedForHomes{Volume: v.Name, Cluster: r.Name, Host: t.locationName(v.Location()), Size: event.Size(size), Expires: v.Expires})
	return nil
}

// locateHomes puts a new disk where there is room for it for ever: at a preferred location, or else on the first host
// that has it.
func (t *tx) locateHomes(d *model.Disk, size int64, preferred model.Location) error {
	places := []model.Location{preferred}
	for h := range scan[model.Host](t.reader, tabHosts, "id", "") {
		places = append(places, model.LocationOn(h.ID))
	}
	for _, l := range places {
		if t.checkLocation(l) != nil {
			continue
		}
		b := &Booking{Host: l.Server(), From: t.now, Until: Forever, Amounts: model.DiskNeeds(size)}
		have, err := t.capacity(b.Host)
		if w := t.window(b); errors.Join(err, t.checkRoom(b, &w.line, have, own{})) == nil {
			d.Locate(l)
			return nil
		}
	}
	return fmt.Errorf("no storage host has room to keep homes of %s: %w", api.Quantity(size).Short(), ErrNoCapacity)
}

// otherUser returns a reservation that names a data volume, and is not the one with this id.
func (r reader) otherUser(v *model.DataVolume, id string) (*model.Reservation, bool) {
	users := r.usersOf(v)
	if i := slices.IndexFunc(users, func(o *model.Reservation) bool { return o.ID != id }); i >= 0 {
		return users[i], true
	}
	return nil, false
}

// homeDisk adds the cluster's disk of the homes, if this host keeps it.
func (w *work) homeDisk(r *model.Reservation) {
	if v, ok := w.clusterHomes(r); ok && v.Location().On(w.self) && v.Loss == nil {
		// A restored state does not look for the homes of a cluster that ends. Blank ones would hide those on another store.
		homes := *v
		homes.Made = v.Made || w.tookCensus() && !v.Unused && !r.KeepsDisks()
		w.serveData(&homes)
	}
}

// checkHomeDisks checks that a cluster with disks has the one that its frontend books for the homes, and that no
// such disk is without its cluster.
func (v *View) checkHomeDisks() error {
	for _, r := range v.live() {
		front := &r.Nodes[0]
		d, has := v.clusterHomes(&r)
		switch {
		case !has && !r.KeepsDisks() && r.State == api.StateEnding: // they are deleted
		case has != (front.HomeBytes > 0 && (r.Bound || r.Kept)), front.HomeBytes > 0 && r.HomeVolume != "":
			return fmt.Errorf("reservation %s is %s and books %d bytes for the homes; their disk is there: %v", r.ID, r.State, front.HomeBytes, has)
		case has && (d.Of != r.ID || d.SizeBytes != front.HomeBytes || d.Location() != front.Location()):
			return fmt.Errorf("the homes of reservation %s have %d bytes on %s, and its frontend books %d on %s", r.ID,
				d.SizeBytes, d.Location().Server(), front.HomeBytes, front.Location().Server())
		}
	}
	for d := range scan[model.DataVolume](v.reader, tabDataVolumes, "id", "") {
		if r, err := v.reservation(d.Of); d.Of != "" && (err != nil || !r.Live() || r.Nodes[0].HomeBytes == 0) {
			return fmt.Errorf("disk %s of the homes has outlived reservation %s", d.ID, d.Of)
		}
	}
	return nil
}
