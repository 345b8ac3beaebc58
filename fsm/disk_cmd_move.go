package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// DiskMove moves a data volume, or the own disk of a node, to another storage host. The homes of a cluster move
// with the disk of its frontend. See disk_transfer.go.
type DiskMove struct {
	ID                string // of the transfer
	Volume            string `json:",omitempty"`
	Reservation, Node string `json:",omitempty"`
	To                string
	Rate              int64 `json:",omitzero"`
	Drain             bool  `json:",omitempty"` // it ends with the drain of the disk's host
	By                string
	// GiveWay moves the promises that are in the way on the target; see reservation_give_way.go.
	GiveWay []Move `json:",omitempty"`
}

var _ = register[DiskMove](TypeDiskMove)

func (c DiskMove) apply(t *tx) error {
	x := model.Transfer{ID: c.ID, Kind: model.TransferMove, Volume: c.Volume, Reservation: c.Reservation, Node: c.Node, To: c.To, Rate: c.Rate, Automatic: c.Drain, By: c.By}
	disks, r, n := t.subjectOf(&x)
	if len(disks) == 0 || c.Volume != "" && c.Reservation != "" {
		return fmt.Errorf("disk %q, or that of node %q: %w", c.Volume, c.Node, ErrNotFound)
	}
	v, err := &View{reader: t.reader}, error(nil)
	if d, isData := v.DataVolume(c.Volume); isData {
		x.Project, x.HeldBytes, x.Until, err = d.Project, d.SizeBytes, d.BookedUntil(), t.makeWay(v.TransferOf(&d))
		if d.Of != "" {
			err = invalid("the homes of a cluster move with the disk of its frontend")
		}
	} else {
		x.Project, x.HeldBytes, x.Until, err = r.Project, n.DiskBytes+n.HomeBytes, r.DiskBookedUntil(n), t.makeWay(v.TransferOfNode(r, n))
		if n.LocalDisk {
			err = invalid("the disk of %s is local", n.Name)
		}
	}
	x.From = disks[0].Location().Server()
	from, gone := t.member(x.From)
	switch {
	case err != nil:
		return err
	case gone != nil:
		return gone
	case x.From == x.To:
		return fmt.Errorf("it is on host %s already: %w", from.Name, ErrState)
	case !x.Until.After(t.now) || c.Drain && !from.MustBeEmpty():
		return fmt.Errorf("it need not leave host %s any more: %w", from.Name, ErrChanged)
	}
	t.transferEvent(&x, event.DiskMoving{Disk: t.transferDisk(&x), From: from.Name, To: t.hostName(c.To), By: actorOf(c.By)})
	way, err := t.beginGivingWay(c.GiveWay)
	if err != nil {
		return err
	}
	way.left = []string{x.From}
	if err := t.beginTransfer(x); err != nil {
		return err
	}
	return t.finishGivingWay(way)
}

// switchDisks makes the copies of a move the disks. It changes nothing if the target has no room for them any more.
func (t *tx) switchDisks(x *model.Transfer) error {
	mark := len(t.writes)
	t.unbookAll(x.ID)
	concerned, err := t.relocateDisks(x)
	if err != nil {
		t.undoTo(mark)
		return err
	}
	x.HeldBytes = 0
	t.transferEvent(x, event.DiskMoved{Disk: t.transferDisk(x), Host: t.hostName(x.To), Took: t.now.Sub(x.Began).Round(time.Second)})
	from, _ := t.host(x.From)
	for _, id := range concerned {
		t.touchAll(id)
		t.settle(id)
		if r, err := t.reservation(id); err == nil && r.Running() && from.MustBeEmpty() {
			t.evict(clone(r), from, from.Drain().Reason) // nodes may have waited for this disk
		}
	}
	return nil
}

// relocateDisks books the disks on the target. It returns the reservations that have them.
func (t *tx) relocateDisks(x *model.Transfer) (concerned []string, err error) {
	for _, d := range x.Try.AllDisks() {
		t.editDisk(d.ID, func(d *model.Disk) {
			d.Locate(model.LocationOn(x.To))
			if t.has(diskLabels) {
				d.Moves++
			}
			if t.has(recoveryMode) {
				d.MovedFrom = x.From
			}
		})
	}
	if data, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(x.Volume)); ok {
		return t.concerned(x.Volume), t.rebook(x.Volume, dataVolumeBookings(data))
	}
	old, err := t.reservation(x.Reservation)
	if err != nil {
		return nil, err
	}
	r := clone(old)
	n, _ := nodeNamed(r, x.Node)
	n.Sit(model.Seat{Host: n.Host, Storage: x.To})
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return nil, err
	}
	t.save(r)
	return []string{r.ID}, nil
}

// TransferCancel gives up a transfer whose copy is not whole yet, or a backup. To do it again changes nothing.
type TransferCancel struct{ ID, By string }

var _ = register[TransferCancel](TypeTransferCancel)

func (c TransferCancel) apply(t *tx) error {
	x, ok := first[model.Transfer](t.reader, tabTransfers, "id", key(c.ID))
	if !ok {
		return fmt.Errorf("transfer %q: %w", c.ID, ErrNotFound)
	}
	t.cancelTransfer(*x, by(api.TransferCancelled, c.By))
	return nil
}

func (t *tx) cancelTransfer(x model.Transfer, why string) {
	if !x.Active() {
		return
	}
	t.failTransfer(&x, why)
	x.Index = t.index
	t.unbookAll(x.ID)
	t.put(tabTransfers, &x)
	t.touchTransfer(&x)
}

// endDrainMoves gives up the moves that the drain of a host has begun.
func (t *tx) endDrainMoves(host string) {
	for _, x := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
		if x.Kind == model.TransferMove && x.Automatic && x.From == host {
			t.cancelTransfer(*x, "its host is drained no more")
		}
	}
}

// retryDrainMoves forgets the moves from a host that have failed, so that a drain tries them again at once.
func (t *tx) retryDrainMoves(host string) {
	t.forgetFailed(func(x *model.Transfer) bool { return x.Kind == model.TransferMove && x.From == host })
}
