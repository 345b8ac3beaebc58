package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/debversion"
)

// What a node runs has two sources. Its disk's image and the latest edition differ by an ImageUpdatesNote, and the node
// differs from that image by its inventory, which its host reports. An inventory belongs to a disk, so it outlasts
// a stop and parking, and a new disk begins without one.

const tabInventories table[model.DiskInventory] = "inventories"

var _ = registerTable(tabInventories, schema[model.DiskInventory]{
	place: 43, since: 8,
	id:       func(i *model.DiskInventory) string { return key(i.Disk) },
	checks:   []func(*View) error{(*View).checkInventories},
	restless: true,
})

// inventory returns the row of a node's disk. It is empty if the node has neither answered nor been asked.
func (r reader) inventory(n *model.Node) model.DiskInventory {
	row, _ := get(r, tabInventories, key(n.Volume))
	row.Disk = n.Volume
	return row
}

// askInventory has a node's host ask it at once. An answer that was begun earlier does not count as fresh.
func (t *tx) askInventory(n *model.Node) {
	if _, hasDisk := first(t.reader, tabVolumes, "id", key(n.Volume)); !hasDisk {
		return
	}
	row := t.inventory(n)
	row.Work.Asked = t.index
	t.put(tabInventories, &row)
	t.touch(n.Host)
}

// takeInventories stores the answers that hosts have reported.
func (e *edit) takeInventories() {
	t := e.t
	for i := range e.r.Nodes {
		if e.unaffected(i) {
			continue
		}
		n := &e.r.Nodes[i]
		o, ok := t.object(n.Host, model.KindNode, nodeID(e.r.ID, n.Name))
		if !ok || o.Generation != n.Generation {
			continue
		}
		if o.Inventory.Digest != "" {
			t.takeInventory(n, o.Inventory)
		}
	}
}

func (t *tx) takeInventory(n *model.Node, report model.InventoryReport) {
	row := t.inventory(n)
	if _, hasDisk := first(t.reader, tabVolumes, "id", key(n.Volume)); !hasDisk || !row.Work.Lacks(report) {
		return
	}
	if row.Work.AnsweredBy(report) {
		row.Work.Asked = 0
	}
	row.Work.Digest, row.Answered = report.Digest, t.now
	if answer := report.Inventory(); answer.Failure != "" {
		row.Inventory.Failure = answer.Failure
	} else {
		row.Inventory = answer
	}
	t.put(tabInventories, &row)
	t.touch(n.Host)
}

// boundInventory returns a reported inventory as the table of objects may hold it.
func boundInventory(r model.InventoryReport) model.InventoryReport {
	if r.Digest = clip(r.Digest); len(r.Body) > model.InventoryBytesMax {
		r.Body = ""
	}
	return r
}

// forgetInventory removes the inventory of a disk.
func (t *tx) forgetInventory(disk string) {
	if row, ok := first(t.reader, tabInventories, "id", key(disk)); ok {
		t.del(tabInventories, row)
	}
}

// Updates returns the age of what a node runs, and the updates that it lacks. It is zero for an imported
// image, and until the node's disk is made.
func (r reader) Updates(n *model.Node) api.NodeUpdates {
	disk, _ := get(r, tabVolumes, key(n.Volume))
	img, ok := first(r, tabImages, "id", key(disk.Recipe))
	if !ok || img.Imported != nil {
		return api.NodeUpdates{}
	}
	digest := r.DigestOfDisk(&disk)
	if digest == "" {
		return api.NodeUpdates{}
	}
	known := r.knownUpdates(img, digest)
	latest := r.latestEdition(disk.Recipe).Digest
	out := api.NodeUpdates{Built: img.Wanted, Checked: known.Checked, Uncompared: latest != "" && latest != known.Against, More: known.More, Since: known.MoreSince}
	if !out.Uncompared {
		out.Checked = later(out.Checked, r.latestEdition(disk.Recipe).Confirmed)
	}
	installed := r.inventory(n).Inventory.Versions
	for _, p := range known.Packages {
		update, lacks := missingUpdate(p, installed)
		if !lacks {
			continue
		}
		out.Packages, out.Kernel = append(out.Packages, update), out.Kernel || p.Kernel
		if out.Since.IsZero() || update.Since.Before(out.Since) {
			out.Since = update.Since
		}
	}
	return out
}

// DigestOfDisk returns the digest of the image that a disk has. It is empty until the disk is made. The blank disk of a
// worker that installs itself may be made before its image is built.
func (r reader) DigestOfDisk(disk *model.Volume) string {
	if disk.ImageDigest != "" || !disk.Made {
		return disk.ImageDigest
	}
	img, _ := get(r, tabImages, key(disk.Recipe))
	return img.Digest
}

// knownUpdates returns the last comparison of an image. One that has had none lacked nothing when it was built.
func (r reader) knownUpdates(img *model.Image, digest string) model.ImageUpdates {
	known, ok := get(r, tabImageUpdates, key(img.Recipe, digest))
	if !ok {
		known = model.ImageUpdates{Against: digest, Checked: img.Wanted}
	}
	return known
}

// ImageChecked returns up to when the updates of a latest edition are known. It is zero if no builder could read the package sources.
func (v *View) ImageChecked(img *model.Image) time.Time {
	return later(v.knownUpdates(img, img.Digest).Checked, img.Confirmed)
}

// missingUpdate returns the update of a package that a node with some installed versions lacks. The host supplies the
// kernel of the image, so one that was installed in the node does not count.
func missingUpdate(p model.UpdatedPackage, installed map[string]string) (api.PackageUpdate, bool) {
	have, differs := installed[p.Name]
	if !differs || p.Kernel {
		have = p.From
	}
	next := slices.IndexFunc(p.Steps, func(s model.UpdateStep) bool { return debversion.Compare(s.Version, have) > 0 })
	if have == "" || next < 0 {
		return api.PackageUpdate{}, false
	}
	return api.PackageUpdate{Name: p.Name, From: have, To: p.Latest(), Since: p.Steps[next].Since, Kernel: p.Kernel}, true
}

// Additions returns the changes of a node's owner that a new disk would drop.
func (r reader) Additions(n *model.Node) api.NodeAdditions {
	row := r.inventory(n)
	said := row.Inventory
	out := api.NodeAdditions{Known: row.Work.Digest != "" && said.Failure == "", Pending: row.Work.Asked != 0, Answered: row.Answered, Failure: said.Failure, More: said.More}
	disk, _ := get(r, tabVolumes, key(n.Volume))
	known, _ := get(r, tabImageUpdates, key(disk.Recipe, r.DigestOfDisk(&disk)))
	res, _ := get(r, tabReservations, key(disk.Reservation))
	for _, a := range said.Additions {
		if a.Kind == api.AdditionPackage && slices.Contains(res.Spec.Packages, a.Name) {
			continue // the next image has it
		}
		if !slices.ContainsFunc(known.Packages, func(p model.UpdatedPackage) bool { return supersedes(p, a) }) {
			out.Items = append(out.Items, a)
		}
	}
	return out
}

// supersedes reports whether an addition is an upgrade by hand that the latest edition has made as well.
func supersedes(p model.UpdatedPackage, a api.Addition) bool {
	if a.Kind != api.AdditionPackage || a.Name != p.Name {
		return false
	}
	return debversion.Compare(a.Version, p.From) > 0 && debversion.Compare(a.Version, p.Latest()) <= 0
}

func (v *View) checkInventories() error {
	for row := range scan(v.reader, tabInventories, "id", "") {
		if _, ok := v.Volume(row.Disk); !ok {
			return fmt.Errorf("there is an inventory of the unknown disk %s", row.Disk)
		}
	}
	return nil
}
