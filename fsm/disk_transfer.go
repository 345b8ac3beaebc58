package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// A transfer makes a copy of a disk, or of the two disks of a frontend. What it is for (Kind) and how the bytes
// travel (Way) are independent:
//
//	way       when                                          stages of one try
//	pull      no node runs with the disk                    measuring, copying
//	clone     the same, within one store                    measuring, copying
//	freeze    a node runs, and the store shares blocks      measuring, freezing, copying, releasing
//	mirror    a node runs, and its hypervisor copies        measuring, opening, copying, releasing
//	load      the source is a backup                        copying
//
// A backup has the stage saving after these. The original is the disk until the report that the copy is whole.
// That report switches a move. So a try can be given up at any time, and a transfer holds up nothing else: when the
// disk gets another size, generation or user, the transfer begins a new try. docs/design/storage.md has the reasons.

const tabTransfers table[model.Transfer] = "transfers"

var _ = registerTable(tabTransfers, schema[model.Transfer]{
	place: 32, since: 6,
	id:     func(x *model.Transfer) string { return key(x.ID) },
	books:  transferBookings,
	checks: []func(*View) error{(*View).checkTransfers, (*View).checkBars},
})

func transferBookings(x *model.Transfer) []*Booking {
	if x.HeldBytes == 0 {
		return nil
	}
	return []*Booking{{Host: x.To, Owner: x.ID, From: x.Began, Until: x.Until, Amounts: model.DiskNeeds(x.HeldBytes)}}
}

// Transfer returns one transfer by ID.
func (v *View) Transfer(id string) (model.Transfer, bool) {
	return get[model.Transfer](v.reader, tabTransfers, key(id))
}

// Transfers returns all transfers by ID, also those that have failed lately.
func (v *View) Transfers() []model.Transfer {
	return list(scan[model.Transfer](v.reader, tabTransfers, "id", ""))
}

// TransferOf returns the transfer that reads or fills a data volume. One that is active comes first.
func (v *View) TransferOf(d *model.DataVolume) (model.Transfer, bool) {
	return v.latestTransfer(func(x *model.Transfer) bool {
		return x.Volume == d.ID || x.Into == d.ID || x.Replaces != "" && x.Replaces == d.ID || d.Of != "" && x.Reservation == d.Of && x.Node == api.FrontendName
	})
}

// TransferOfNode returns the move of a node's own disk, likewise.
func (v *View) TransferOfNode(r *model.Reservation, n *model.Node) (model.Transfer, bool) {
	homes := ""
	if n.HomeBytes > 0 {
		homes = homeDiskID(r.ID)
	}
	return v.latestTransfer(func(x *model.Transfer) bool {
		return x.Reservation == r.ID && x.Node == n.Name || homes != "" && x.Volume == homes
	})
}

func (v *View) latestTransfer(is func(*model.Transfer) bool) (out model.Transfer, found bool) {
	for x := range scan[model.Transfer](v.reader, tabTransfers, "id", "") {
		if is(x) && (!found || x.Active() || !out.Active() && x.Began.After(out.Began)) {
			out, found = *x, true
		}
	}
	return out, found
}

// TransferProgress says what a transfer does now, or why it has failed.
func (v *View) TransferProgress(x *model.Transfer) string {
	switch {
	case x.Failed != "":
		return x.Failed
	case x.Stage == model.StageWaiting:
		return "waiting: " + x.Waits
	}
	for _, o := range v.stepReports(x) {
		if o != nil && o.Message != "" {
			return o.Message
		}
	}
	return x.Stage
}

// beginTransfer stores a new transfer, and books its room.
func (t *tx) beginTransfer(x model.Transfer) error {
	if _, dup := first[model.Transfer](t.reader, tabTransfers, "id", key(x.ID)); dup || !validID(x.ID) || x.Rate < 0 {
		return invalid("transfer %q at %d bytes a second: want a new id, and no negative rate", x.ID, x.Rate)
	}
	if err := t.checkLocation(model.LocationOn(x.To)); err != nil {
		return err
	}
	if x.Kind == model.TransferMove || x.Kind == model.TransferBackup { // an earlier failure would be shown after this one succeeds
		t.forgetFailed(func(o *model.Transfer) bool {
			return o.Kind == x.Kind && o.Volume == x.Volume && o.Reservation == x.Reservation && o.Node == x.Node
		})
	}
	x.By, x.Began, x.Stage, x.Index = clip(x.By), t.now, model.StageWaiting, t.index
	t.put(tabTransfers, &x)
	return t.admit(transferBookings(&x), nil)
}

// forgetFailed deletes the failed transfers that match. Snapshots and restores must not match: their rows delete
// their blank copies later.
func (t *tx) forgetFailed(match func(*model.Transfer) bool) {
	for _, x := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
		if x.Stage == model.StageFailed && match(x) {
			t.del(tabTransfers, x)
		}
	}
}

// makeWay returns an error if a transfer is at work on a disk that another one needs. One of the site's is cancelled.
func (t *tx) makeWay(x model.Transfer, found bool) error {
	if !found || !x.Active() {
		return nil
	}
	if !x.Spare {
		return fmt.Errorf("a %s of it is under way: %w", x.Kind, ErrState)
	}
	t.cancelTransfer(x, "it has given way to another copy")
	return nil
}

// touchTransfer touches the hosts that have a part in a transfer.
func (t *tx) touchTransfer(x *model.Transfer) {
	for _, host := range []string{x.From, x.To, x.Try.User.Host} {
		if _, err := t.host(host); err == nil {
			t.touch(host)
		}
	}
}

// checkTransfers checks that a disk and a node each have one transfer at work, and that each blank copy has its own.
func (v *View) checkTransfers() error {
	var taken []string
	for _, x := range v.Transfers() {
		var mine []string
		if x.Active() && x.Copied.IsZero() && x.Stage != model.StageWaiting && x.Stage != model.StageReleasing {
			for _, d := range x.Try.AllDisks() {
				mine = append(mine, d.ID)
			}
		}
		if holdsNode(&x) {
			mine = append(mine, nodeID(x.Try.User.Reservation, x.Try.User.Node))
		}
		if slices.ContainsFunc(mine, func(id string) bool { return slices.Contains(taken, id) }) {
			return fmt.Errorf("transfer %s shares one of %v with another", x.ID, mine)
		}
		taken = append(taken, mine...)
	}
	for d := range scan[model.DataVolume](v.reader, tabDataVolumes, "id", "") {
		if _, has := v.TransferOf(d); d.Filling && d.GoneIndex == 0 && (!has || d.Made) {
			return fmt.Errorf("data volume %s is being filled, and nothing fills it", d.ID)
		}
	}
	return nil
}
