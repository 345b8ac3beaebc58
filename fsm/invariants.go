package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// CheckInvariants returns an error if the state is one that must never be. Tests call it after
// every command. It works from the records, and compares its results with the indexes and derived
// tables that Apply uses.
func CheckInvariants(v *View) error {
	var work []model.Assignment
	for _, h := range v.Hosts() {
		work = append(work, withoutCopies(v.AssignmentFor(h.ID)))
	}
	errs := []error{v.checkWork(work), v.checkWriters(work), v.checkBounds()}
	for _, t := range tables {
		for _, check := range t.checks {
			errs = append(errs, check(v))
		}
	}
	return errors.Join(errs...)
}

// live returns every live reservation, by a scan of all.
func (v *View) live() []model.Reservation {
	return slices.DeleteFunc(v.Reservations(ReservationFilter{Closed: true}), func(r model.Reservation) bool { return !r.Live() })
}

// checkBookings checks that no host is overbooked at any instant, and that bookings and lines
// follow from the rows of the other tables.
func (v *View) checkBookings() error {
	var want []Booking
	for b := range v.rowBookings() {
		want = append(want, *b)
	}
	byID := func(a, b Booking) int {
		return cmp.Or(cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Host, b.Host), a.From.Compare(b.From), a.Until.Compare(b.Until))
	}
	have := list(scan[Booking](v.reader, tabBookings, "id", ""))
	slices.SortFunc(have, byID)
	slices.SortFunc(want, byID)
	if !slices.Equal(have, want) {
		return fmt.Errorf("bookings are %v, the rows say %v", have, want)
	}
	byHost := map[string][]Booking{}
	for _, b := range want {
		byHost[b.Host] = append(byHost[b.Host], b)
	}
	var errs []error
	check := func(h model.Host, have Amounts) {
		errs = append(errs, v.checkHostTime(h, have, byHost[h.ID]))
		delete(byHost, h.ID)
	}
	if m, ok := v.Meta(); ok {
		check(model.Host{ID: Identifiers, Name: "the pool of identifiers", Short: v.PoolShortage()}, m.Pools.Capacity())
	}
	for _, h := range v.Hosts() {
		check(h, h.Capacity())
		for _, kind := range v.bookedKinds(h.ID) {
			check(model.Host{ID: kind.StockOf(h.ID), Name: kind.StockOf(h.Name), Short: h.Short}, h.Stock(kind))
		}
	}
	if len(byHost) > 0 {
		return fmt.Errorf("bookings of unknown hosts: %v", byHost)
	}
	return errors.Join(errs...)
}

// checkHostTime sums the bookings at every instant at which one begins or ends.
func (v *View) checkHostTime(h model.Host, have Amounts, bookings []Booking) error {
	var instants []int64
	for _, b := range bookings {
		instants = append(instants, b.From.UnixNano(), b.Until.UnixNano())
	}
	slices.Sort(instants)
	line, n, last := v.line(h.ID), 0, Amounts{}
	for _, t := range slices.Compact(instants) {
		var sum, used Amounts // with maintenance, and without
		for _, b := range bookings {
			if b.From.UnixNano() <= t && b.Until.UnixNano() > t {
				sum = sum.Plus(b.Amounts)
				if !IsMaintenance(&b) {
					used = used.Plus(b.Amounts)
				}
			}
		}
		if got := line.At(t); got != sum {
			return fmt.Errorf("timeline of %s at %s is %+v, bookings sum to %+v", h.Name, time.Unix(0, t).UTC(), got, sum)
		}
		future := t > v.Clock().UnixNano() // a host may have shrunk since the past was admitted
		if future && h.Short == "" && !used.Above(have).IsZero() {
			return fmt.Errorf("%s is overbooked at %s: %+v", h.Name, time.Unix(0, t).UTC(), sum)
		}
		if sum != last {
			n++
		}
		last = sum
	}
	if len(line.Steps()) != n {
		return fmt.Errorf("timeline of %s has %d steps, its bookings %d", h.Name, len(line.Steps()), n)
	}
	return nil
}

// checkLeasesHeld checks that live reservations hold exactly their leases, that each value is
// leased once, that there are no other leases, and that names are unique.
func (v *View) checkLeasesHeld() error {
	want, names := map[[2]string]model.Lease{}, map[[2]string]bool{}
	for _, r := range v.live() {
		if names[[2]string{r.Project, r.Name}] {
			return fmt.Errorf("name %s/%s is held twice", r.Project, r.Name)
		}
		names[[2]string{r.Project, r.Name}] = true
		if bound := r.Bound; bound != (r.VLAN != 0) {
			return fmt.Errorf("reservation %s: bound %v, VLAN %d", r.ID, bound, r.VLAN)
		}
		for _, l := range leasesOf(&r) {
			k := [2]string{l.Kind, l.Value}
			if o, twice := want[k]; twice {
				return fmt.Errorf("%s %s is leased to %s and %s", l.Kind, l.Value, o.Reservation, l.Reservation)
			}
			want[k] = l
		}
	}
	for _, l := range v.Leases() {
		k := [2]string{l.Kind, l.Value}
		if want[k] != l {
			return fmt.Errorf("lease %+v is of no live reservation", l)
		}
		delete(want, k)
	}
	for _, l := range want { // any one will do
		return fmt.Errorf("live reservation without its lease %+v", l)
	}
	return nil
}

// checkDisks checks that every node of a live reservation has its volume, served to its generation,
// and that there are no other volumes. A volume that its host reports as ready is made.
func (v *View) checkDisks() error {
	n := 0
	for _, r := range v.live() {
		for _, node := range r.Nodes {
			if node.Leaving && r.State == api.StateEnding { // it may have been deleted already
				if vol, ok := v.Volume(node.Volume); ok && vol.Reservation == r.ID {
					n++
				}
				continue
			}
			if !r.Bound && !r.Kept || r.Kept && node.Volume == "" || node.LeftIndex != 0 && node.State == model.NodeGone {
				if vol, ok := v.Volume(node.Volume); ok {
					return fmt.Errorf("node %s/%s is only promised, or gone, and has volume %s", r.ID, node.Name, vol.ID)
				}
				continue
			}
			vol, ok := v.Volume(node.Volume)
			if !ok || vol.Reservation != r.ID || vol.Node != node.Name {
				return fmt.Errorf("node %s/%s has no volume %s of its own", r.ID, node.Name, node.Volume)
			}
			if vol.Generation != node.Generation {
				return fmt.Errorf("volume %s is served to generation %d, node %s/%s has %d",
					vol.ID, vol.Generation, r.ID, node.Name, node.Generation)
			}
			if o, ok := v.diskReport(&vol.Disk); ok && o.State == model.ObjReady && !vol.Made {
				return fmt.Errorf("volume %s is ready on %s and not known to be made", vol.ID, v.locationName(vol.Location()))
			}
			n++
		}
	}
	if have := len(v.Volumes("")); have != n {
		return fmt.Errorf("%d volumes for %d nodes", have, n)
	}
	return nil
}

// checkDataVolumes checks that a data volume is of one running cluster at a time, that the times in
// which reservations hold it do not overlap, and that it stays as long as one names it.
func (v *View) checkDataVolumes() error {
	for _, r := range v.live() {
		for _, m := range r.Mounts() {
			if _, ok := v.dataVolume(r.Project, m.Name); !ok && r.State != api.StateEnding {
				return fmt.Errorf("reservation %s is %s, and its data volume %s is gone", r.ID, r.State, m.Name)
			}
		}
	}
	for _, d := range v.DataVolumes("") {
		if d.Reservation != "" {
			r, ok := v.Reservation(d.Reservation)
			if !ok || !r.Names(&d) || !r.Bound || r.NodesGone || d.GoneIndex != 0 || d.User == "" || d.Node > r.Nodes[0].Generation {
				return fmt.Errorf("data volume %s (generation %d of %d) is served to %s, which is %s", d.ID, d.Node, d.Generation, d.Reservation, r.State)
			}
		}
		if from, ok := v.DataVolume(d.From); d.From != "" && d.GoneIndex == 0 && (d.Made || !ok || from.Reservation != "" || from.GoneIndex != 0 || from.Location() != d.Location()) {
			return fmt.Errorf("data volume %s becomes a copy of %s, which is served to %q", d.ID, d.From, from.Reservation)
		}
		if !d.Until.After(d.Expires) || !d.Until.After(d.Created) {
			return fmt.Errorf("data volume %s is kept until %s and expires at %s", d.ID, d.Until, d.Expires)
		}
		last := time.Time{}
		for _, r := range v.usersOf(&d) {
			from, until, ok := holdsData(r)
			if ok && from.Before(last) {
				return fmt.Errorf("data volume %s is held by %s from %s, and by another until %s", d.ID, r.ID, from, last)
			}
			if ok {
				last = until
			}
			if r.State != api.StateWaitlisted && d.Until.Before(model.StorageUntil(r)) {
				return fmt.Errorf("data volume %s is kept until %s, and %s needs it until %s", d.ID, d.Until, r.ID, model.StorageUntil(r))
			}
		}
	}
	return nil
}

// withoutCopies leaves out the nodes that migrate to a host, and their access to disks. Such a copy
// stays paused.
func withoutCopies(a model.Assignment) model.Assignment {
	a.Nodes = slices.DeleteFunc(a.Nodes, func(n model.NodeWork) bool {
		return n.Migration != nil && !n.Migration.Switched && n.Migration.To == a.Host
	})
	for i := range a.Volumes {
		a.Volumes[i].Access = slices.DeleteFunc(a.Volumes[i].Access, func(w model.AccessWork) bool { return w.Next })
	}
	return a
}

// checkWork checks all assignments together: no node runs on two hosts, no volume is served by two
// hosts or to more than one, no VLAN carries two clusters.
func (v *View) checkWork(work []model.Assignment) error {
	nodes, volumes, vlans := map[string]string{}, map[string]string{}, map[int]string{}
	for _, a := range work {
		for _, n := range a.Nodes {
			id := nodeID(n.Reservation, n.Node)
			if o, twice := nodes[id]; twice {
				return fmt.Errorf("node %s is assigned to %s and %s", id, o, a.Host)
			}
			nodes[id] = a.Host
			if vol, ok := v.Volume(n.Volume); n.Run && (!ok || vol.Generation != n.Generation) {
				return fmt.Errorf("node %s may run, volume %s is not of its generation", id, n.Volume)
			}
			if n.Run && n.Frontend && slices.ContainsFunc(a.Clusters[n.Reservation].Mounts, func(m model.MountWork) bool {
				return !slices.ContainsFunc(n.Data, func(d model.DiskWork) bool { return d.Volume == m.Volume })
			}) {
				return fmt.Errorf("frontend %s may run with %d of its %d data volumes", id, len(n.Data), len(a.Clusters[n.Reservation].Mounts))
			}
			if n.Run != (n.Wait == "") {
				return fmt.Errorf("node %s: run %v, wait %q", id, n.Run, n.Wait)
			}
		}
		for _, w := range a.Volumes {
			if o, twice := volumes[w.ID]; twice || len(w.Access) > 1 {
				return fmt.Errorf("volume %s is assigned to %s and %s, or to several: %v", w.ID, o, a.Host, w.Access)
			}
			volumes[w.ID] = a.Host
		}
		for _, n := range a.Networks {
			if o, ok := vlans[n.VLAN]; ok && o != n.Reservation {
				return fmt.Errorf("VLAN %d carries %s and %s", n.VLAN, o, n.Reservation)
			}
			vlans[n.VLAN] = n.Reservation
		}
	}
	return nil
}

// checkWriters checks that a disk has one writer: at most one node on one host may run with it, the
// storage host serves it to nobody else, and has reported that under the generation of that node.
func (v *View) checkWriters(work []model.Assignment) error {
	works, writers := map[string]model.VolumeWork{}, map[string]string{}
	for _, a := range work {
		for _, w := range a.Volumes {
			works[w.ID] = w
		}
	}
	for _, a := range work {
		for _, n := range a.Nodes {
			if !n.Run {
				continue
			}
			for _, d := range n.Disks() {
				disk, w := v.disk(d.Volume), works[d.Volume]
				o, _ := v.DiskReport(&disk)
				local := disk.Location().On(a.Host) && len(w.Access) == 0
				if o.Generation != w.Generation || o.State != model.ObjReady || !local && (len(w.Access) != 1 || w.Access[0].Host != a.Host) {
					return fmt.Errorf("node %s may run on %s, and its disk %+v is reported as %+v", nodeID(n.Reservation, n.Node), a.Host, w, o)
				}
				if other, twice := writers[d.Volume]; twice {
					return fmt.Errorf("disk %s has two writers, on %s and %s", d.Volume, other, a.Host)
				}
				writers[d.Volume] = a.Host
			}
		}
	}
	return nil
}

// checkStates checks that each record is possible for its state.
func (v *View) checkStates() error {
	hostKeys := map[string]model.Reservation{}
	for _, r := range v.Reservations(ReservationFilter{Closed: true}) {
		bad := ""
		if k := string(r.Secrets[model.FrontendHostKey]); k != "" && r.Live() {
			if o, ok := hostKeys[k]; ok && o.Course() != r.Course() {
				bad = "it has the host key of " + o.ID
			}
			hostKeys[k] = r
		}
		switch {
		case r.Running() && !r.Bound || r.State == api.StateBooked && r.Bound || r.State == api.StateParked && (r.Bound || !r.Kept):
			bad = fmt.Sprintf("bound is %v, kept %v", r.Bound, r.Kept)
		case !r.Idle.Since.IsZero() && !r.Running():
			bad = "it is idle, and does not run"
		case !r.Patching.IsZero() && !r.Running():
			bad = "it is being patched, and does not run"
		case r.Lingers() && (r.Live() || v.Course(r.Course()).Last().ID != r.ID):
			bad = "it lingers, and is not the last date of a course that is over"
		case (r.State == api.StateWaitlisted) != (r.Wait != nil):
			bad = "it waits without a window, or has one and does not wait"
		case !r.StopAt.IsZero() && r.State != api.StateEnding:
			bad = "it has a grace before its end"
		case r.NodesGone && r.State != api.StateEnding && r.Live():
			bad = "its nodes are gone before its end"
		case r.State == api.StateEnding && (r.EndIndex == 0 || r.EndIndex > v.Index() || r.Outcome == ""):
			bad = "it ends without index or outcome"
		case !r.Live() && (r.State != r.Outcome || r.Closed.IsZero() || len(r.Secrets) > len(hostKey(r.Secrets))):
			bad = "it is closed without outcome or time, or keeps more secrets than its host key"
		case (r.State == api.StateReady || r.State == api.StateActive) && r.ReadyAt.IsZero():
			bad = "it was never ready"
		case r.State == api.StateActive && r.Start.After(v.Clock()) && !r.Asap:
			bad = "it is active before its start"
		case r.Live() && r.State != api.StateEnding && r.Outcome != "":
			bad = "it has an outcome before its end"
		case !periodsRight(&r):
			bad = "its periods overlap, are too many, or one is open though nothing runs"
		case r.Modified == 0 || r.Modified > v.Index():
			bad = "its index of change is impossible"
		}
		for _, n := range r.Nodes {
			if n.Power != (model.Power{}) && !r.Running() && r.State != api.StateEnding || n.Power.Off && r.State == api.StateProvisioning {
				bad = fmt.Sprintf("people have decided of the power of %s: %+v", n.Name, n.Power)
			}
			misplaced := n.Role == api.RoleWorker && n.Renewed && n.Renewal != nil || n.Role != api.RoleWorker && !r.HomesApart()
			if n.Renews() && (n.Leaving || misplaced || !r.Running() && r.State != api.StateEnding) {
				bad = fmt.Sprintf("%s is to get a new disk", n.Name)
			}
			if n.Loan != "" && r.Running() && !r.Halted() && !n.Power.Off {
				bad = fmt.Sprintf("%s has lent its room, and is to run", n.Name)
			}
			if n.Evict && (n.Leaving || n.Renews()) || n.Leaving && n.Queued != nil {
				bad = fmt.Sprintf("%s has operations that exclude each other", n.Name)
			}
		}
		if bad != "" {
			return fmt.Errorf("reservation %s is %s: %s", r.ID, r.State, bad)
		}
	}
	return nil
}

// periodsRight reports whether periods follow each other, and only a running reservation has an
// open one.
func periodsRight(r *model.Reservation) bool {
	for i, p := range r.Periods {
		last := i == len(r.Periods)-1
		switch {
		case p.End.IsZero() && (!last || r.State != api.StateActive && (r.State != api.StateEnding || r.StopAt.IsZero())):
			return false
		case !p.End.IsZero() && (p.End.Before(p.Start) || last && r.State == api.StateActive):
			return false
		case i > 0 && p.Start.Before(r.Periods[i-1].End):
			return false
		}
	}
	return len(r.Periods) <= model.PeriodsMax
}

// cordonsEndBefore reports whether a host is cordoned, and only for maintenances that are over by a time.
func cordonsEndBefore(h *model.Host, at time.Time) bool {
	over := map[string]bool{}
	for _, m := range h.Maintenance {
		over[m.ID] = !m.End.After(at)
	}
	return h.IsCordoned() && !slices.ContainsFunc(h.AllCordons(), func(c model.Cordon) bool { return !over[c.ID] })
}

// checkPromises checks that a promise with a seat on an unusable host says so, and that no hold
// expires too late.
func (v *View) checkPromises() error {
	for _, r := range v.Reservations(ReservationFilter{}) {
		if r.State != api.StateBooked {
			continue
		}
		if s := v.Shutdown(); s != nil && !s.Meets(&r) { // its hosts are expected back in time
			continue
		}
		bad := ""
		for i := range r.Nodes {
			for id := range r.Nodes[i].Seat().Hosts() {
				h, _ := v.Host(id)
				if !h.TakesNewWork() && !cordonsEndBefore(&h, r.Provision) {
					bad = id
				}
			}
		}
		if flagged := slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type == model.CondMissing }); bad != "" && !flagged {
			return fmt.Errorf("reservation %s has a seat on %s, which is not there, and does not say so", r.ID, bad)
		}
	}
	for _, b := range v.Holds() {
		if b.Expires.After(v.Clock().Add(model.HoldMax)) && !b.Approval || b.Expires.After(v.Clock().Add(ApprovalLife)) {
			return fmt.Errorf("hold %s expires too late", b.ID)
		}
	}
	return nil
}

// checkImagesKept checks that an image is ready if and only if it is built, that nobody builds
// it then, and that none is removed that disks were cloned from.
func (v *View) checkImagesKept() error {
	for _, i := range v.Images() {
		if (i.Digest != "") != (i.State == model.ImageReady) || i.Digest != "" && i.Builder != "" {
			return fmt.Errorf("image %s is %s with digest %q and builder %q", i.Recipe, i.State, i.Digest, i.Builder)
		}
		if i.Trial && len(i.TriedBy) == 0 {
			return fmt.Errorf("image %s is a trial of no project", i.Recipe)
		}
		if users := v.ImageUsers(i.Recipe); i.Retired && len(users) > 0 {
			return fmt.Errorf("hosts remove image %s, and %s has disks of it", i.Recipe, users[0])
		}
	}
	return nil
}

// checkBounds checks that counters and times agree with the tables.
func (v *View) checkBounds() error {
	if n := v.count(tabEvents); n != v.st.Events || n > model.EventsMax {
		return fmt.Errorf("%d events, counted %d, at most %d", n, v.st.Events, model.EventsMax)
	}
	for k := range scan[keyRow](v.reader, tabKeys, "id", "") {
		if k.Expires.After(v.Clock().Add(model.KeyLife)) {
			return fmt.Errorf("key %s expires too late", k.Key)
		}
	}
	for t := range scan[touchedRow](v.reader, tabTouched, "id", "") {
		if t.Index > v.Index() {
			return fmt.Errorf("host %s was touched at %d, after %d", t.Host, t.Index, v.Index())
		}
	}
	return nil
}

// checkCodes checks that one-time codes are for new accounts of live reservations.
func (v *View) checkCodes() error {
	for _, r := range v.Reservations(ReservationFilter{Closed: true}) {
		for _, k := range r.Codes {
			if !r.Live() || r.HasAccount(k.Account) {
				return fmt.Errorf("there is a code for %s of reservation %s, which is %s", k.Account, r.ID, r.State)
			}
		}
	}
	return nil
}
