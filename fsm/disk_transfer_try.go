package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// tryFor returns the try that a transfer would begin now. Otherwise it says what the transfer waits for, or why it
// can never be done.
func (t *tx) tryFor(x *model.Transfer) (try model.Try, waits, fails string) {
	try.Index = t.index
	into, has := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(x.Into))
	switch {
	case x.Into != "" && x.Kind != model.TransferBackup && (!has || into.GoneIndex != 0):
		return try, "", "the copy was deleted"
	case x.Replaces != "" && t.irreplaceable(x.Replaces, into.SizeBytes) != "":
		return try, "", t.irreplaceable(x.Replaces, into.SizeBytes)
	case t.inShutdown() && !t.forgotten(x.To) && !t.forgotten(x.From):
		return try, haltMessage, ""
	case !t.alive(x.To):
		return try, "", "host " + t.hostName(x.To) + " is lost"
	case x.Kind == model.TransferRestore:
		try.Way, try.Disks[0] = model.WayLoad, model.TryDisk{ID: into.ID, SizeBytes: into.SizeBytes}
		return try, "", ""
	}
	disks, r, n := t.subjectOf(x)
	switch {
	case len(disks) == 0 || !disks[0].Location().On(x.From):
		return try, "", "the disk is not on host " + t.hostName(x.From) + " any more"
	case t.forgotten(x.From):
		return try, "", "host " + t.hostName(x.From) + " is gone for good"
	case has && into.SizeBytes < disks[0].SizeBytes:
		return try, "", "the disk has grown meanwhile"
	case !t.alive(x.From):
		return try, "host " + t.hostName(x.From) + " is lost", ""
	}
	for i, d := range disks {
		if try.Disks[i] = (model.TryDisk{ID: d.ID, Generation: d.Generation, SizeBytes: d.SizeBytes}); !d.Made {
			return try, "the disk is being made", ""
		}
	}
	if try.User, waits = t.userOf(x, r, n); waits == "" {
		waits = t.rival(x, &try)
	}
	t.describeTry(x, &try)
	to, _ := t.host(x.To)
	switch within := x.From == x.To; {
	case try.User.Host == "" && within:
		try.Way = model.WayClone
	case try.User.Host == "":
		try.Way = model.WayPull
	case within && to.SharesBlocks:
		try.Way = model.WayFreeze
	default:
		try.Way = model.WayMirror
	}
	return try, waits, ""
}

// subjectOf returns the disks that a transfer reads; none if they are gone. n is the node that has them, or nil.
func (t *tx) subjectOf(x *model.Transfer) (disks []*model.Disk, res *model.Reservation, n *model.Node) {
	r := t.reader
	if x.Volume != "" {
		d, ok := first[model.DataVolume](r, tabDataVolumes, "id", key(x.Volume))
		if !ok || d.GoneIndex != 0 || !d.Present() && x.Kind == model.TransferMove {
			return nil, nil, nil
		}
		if owner, err := r.reservation(d.Of); err == nil && !owner.KeepsDisks() && !t.has(deferredDeletion) {
			return nil, nil, nil
		}
		if res, err := r.reservation(d.Reservation); err == nil {
			return []*model.Disk{&d.Disk}, res, &res.Nodes[0]
		}
		return []*model.Disk{&d.Disk}, nil, nil
	}
	res, err := r.reservation(x.Reservation)
	if err != nil || !res.KeepsDisks() {
		return nil, nil, nil
	}
	n, ok := nodeNamed(res, x.Node)
	if !ok {
		return nil, nil, nil
	}
	own, ok := first[model.Volume](r, tabVolumes, "id", key(n.Volume))
	if !ok {
		return nil, nil, nil
	}
	disks = []*model.Disk{&own.Disk}
	if homes, ok := r.clusterHomes(res); ok && n.Role == api.RoleFrontend {
		disks = append(disks, &homes.Disk)
	}
	return disks, res, n
}

// userOf returns the node that runs with the disks of a transfer; none if the disks are at rest. It says what
// to wait for while neither is certain.
func (r reader) userOf(x *model.Transfer, res *model.Reservation, n *model.Node) (u model.DiskUser, waits string) {
	d, isData := first[model.DataVolume](r, tabDataVolumes, "id", key(x.Volume))
	if isData && x.Kind == model.TransferMove {
		if to, copied := r.copyOf(d); copied {
			return u, "it is being copied to " + to.Name
		}
	}
	if n == nil || res.Kept || res.NodesGone {
		return u, ""
	}
	of := n.Name + " of " + res.Name
	switch {
	case !res.Running():
		return u, res.Name + " is ending"
	case n.Migration != nil:
		return u, of + " moves to another host"
	case n.Renews() || n.Queued != nil || n.Leaving:
		return u, of + " is getting a new disk, or leaves"
	case n.Power.Index != 0 || n.Power.Off != (n.State == model.NodeStopped):
		return u, of + " is being stopped or started"
	case isData && (d.Node != n.Generation || slices.ContainsFunc(res.Plugs, func(p model.Plug) bool { return p.Name == d.Name })):
		return u, "it comes to " + res.Name + ", or is being given back"
	case n.State == model.NodeStopped:
		return u, ""
	case n.State != model.NodeReady && n.State != model.NodeDraining && n.State != model.NodeBooting && (n.State != model.NodeStarting || r.Blocked(res, n) == ""):
		return u, of + " is " + n.State
	}
	return model.DiskUser{Reservation: res.ID, Node: n.Name, Host: n.Host, Generation: n.Generation}, ""
}

// rival names another transfer that has the node or a disk of a try in hand.
func (r reader) rival(x *model.Transfer, try *model.Try) string {
	if x.Stage != model.StageWaiting {
		return ""
	}
	for o := range scan[model.Transfer](r, tabTransfers, "id", "") {
		sameNode := holdsNode(o) && o.Try.User.Reservation == try.User.Reservation && o.Try.User.Node == try.User.Node
		sameDisk := o.Stage != model.StageSaving && slices.ContainsFunc(o.Try.AllDisks(), func(d model.TryDisk) bool {
			return d.ID != "" && (d.ID == try.Disks[0].ID || d.ID == try.Disks[1].ID)
		})
		if o.ID != x.ID && (sameNode || sameDisk) {
			return "another " + o.Kind + " comes first"
		}
	}
	return ""
}
