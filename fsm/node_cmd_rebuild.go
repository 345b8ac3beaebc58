package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A cluster that loses the disk of its frontend, or its homes, keeps all that it has booked. It is Rebuilding until
// its disks are whole and its frontend starts:
//
//	HostForget        its nodes lose their power, and the workers wait for the frontend
//	FrontendRebuild   the frontend gets a new disk. If its host is lost too, it then fails over as any node does
//	VolumeRefill      the homes get their content; see disk_loss.go
//
// A worker must not go on from its memory: it would write what it has cached into files of an earlier time.

// FrontendRebuild gives a frontend whose disk was on a forgotten host a new one. The cluster's own homes were beside
// the old disk, and get their place beside the new one.
type FrontendRebuild struct {
	Reservation          string
	Modified             uint64
	Storage              string
	Volume, User, Secret string
}

var _ = register[FrontendRebuild](TypeFrontendRebuild)

// FrontendDiskLost reports whether the frontend of a cluster that runs, or is parked, needs a new disk.
func (r reader) FrontendDiskLost(res *model.Reservation) bool {
	return res.KeepsDisks() && res.State != api.StateEnding && r.locationGone(res.Nodes[0].Location())
}

func (c FrontendRebuild) apply(t *tx) error {
	r, err := t.unchanged(c.Reservation, c.Modified)
	if err != nil {
		return err
	}
	if !t.FrontendDiskLost(r) {
		return fmt.Errorf("the disk of the frontend of %s is not lost: %w", r.Name, ErrState)
	}
	n, to := &r.Nodes[0], model.LocationOn(c.Storage)
	disk := model.Volume{Node: n.Name, Disk: model.Disk{ID: c.Volume, User: c.User, Secret: c.Secret}}
	if err := t.checkNewVolume(&disk, map[string]bool{}); err != nil {
		return err
	}
	if err := t.checkLocation(to); err != nil {
		return err
	}
	t.touchAll(r.ID)
	n.Sit(model.Seat{Host: n.Host, Storage: c.Storage})
	t.serveRollout(r)
	t.swapDisk(r, n, disk, n.Power.OffCause() != model.OffByOwner)
	n.SetStays("")
	if r.Running() && r.HomesApart() {
		n.Succeed(t.now)
	}
	if !r.Running() || !r.HomesApart() || n.Power.Off { // nobody waits for this boot
		n.EndNewDisk()
	}
	if homes, ok := t.clusterHomes(r); ok {
		row := *homes
		if row.Loss == nil { // a recovery has brought the cluster back
			row.Loss = &model.Loss{Host: row.Location().Server(), Since: t.now, Backup: row.SavedAs, Saved: row.Saved}
		}
		relocate(&row.Disk, to)
		row.ServedBytes = 0
		t.putData(row)
	}
	t.approved = true // its project has had this room all along
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return err
	}
	r.Rebuilding = true
	t.emit(r.ID, c.Storage, event.NodeDiskRecreated{Cluster: r.Name, Node: n.Name, Store: t.locationName(to), Cause: event.NewDiskHostGone})
	t.touchAll(r.ID)
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}

// beginRebuild restarts the nodes of a cluster at once. The caller settles it.
func (t *tx) beginRebuild(r *model.Reservation, why string) {
	r.Rebuilding = true
	if r.Running() && !r.Halted() {
		for i := range r.Nodes {
			if n := &r.Nodes[i]; !n.Power.Off && n.LeftIndex == 0 {
				n.Command(api.PowerRestart, true, "restarted: "+why, t.index, t.now)
				n.EndRestart() // it is missing from now on
			}
		}
	}
	t.touchAll(r.ID)
	t.save(r)
}

// restartUser restarts the cluster whose frontend may have run with a data volume while that was lost.
func (t *tx) restartUser(d *model.DataVolume) {
	r, err := t.reservation(d.Reservation)
	if err != nil || !r.Running() || r.WorkersWait {
		return
	}
	for _, m := range t.mounted(r) {
		if m.data != nil && m.data.ID == d.ID && r.Plugged(m.VolumeMount) {
			t.beginRebuild(clone(r), m.title()+" has new content")
			restarts := event.ClusterRestartsForVolume{Cluster: r.Name}
			if m.data.Of == "" {
				restarts.Volume = m.Name
			}
			t.emit(r.ID, "", restarts)
		}
	}
}

// trackRebuild ends the rebuilding of a cluster.
func (e *edit) trackRebuild() {
	t, r := e.t, e.r
	if !r.Rebuilding {
		return
	}
	front := &r.Nodes[0]
	if t.locationGone(front.Location()) || !t.disk(front.Volume).Made || len(t.lostData(r)) > 0 {
		return
	}
	started := front.Power.Index == 0 && (front.State == model.NodeBooting || front.State == model.NodeReady)
	if r.Kept || started || front.Power.OffCause() == model.OffByOwner {
		r.Rebuilding, e.dirty = false, true
		t.touchAll(r.ID)
	}
}

// lostData returns the disks beside its own for which a frontend waits because they are lost.
func (r reader) lostData(res *model.Reservation) (lost []mounted) {
	for _, m := range r.mounted(res) {
		if m.data != nil && m.data.Lost() && res.Plugged(m.VolumeMount) {
			lost = append(lost, m)
		}
	}
	return lost
}

// LostDataText says for which lost disks a cluster cannot start. It is empty if there are none.
func (v *View) LostDataText(r *model.Reservation) (text api.Text) {
	for _, m := range v.lostData(r) {
		text = api.JoinTexts(" ", text, api.Textf("%s is lost: %s", m.title(), v.lossText(m.data)))
	}
	return text
}

// lossTexts returns what the condition of a cluster says of its lost disks.
func (t *tx) lossTexts(r *model.Reservation) (texts []string) {
	for _, m := range t.lostData(r) {
		texts = append(texts, m.title()+" is lost: "+t.lossText(m.data).String())
	}
	if r.Rebuilding && t.FrontendDiskLost(r) {
		texts = append(texts, "the frontend gets a new disk as soon as a store has room for it")
	}
	return texts
}
