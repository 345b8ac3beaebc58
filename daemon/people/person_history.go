package people

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// addHistory adds to a person's detail what has happened, and what a removal would not end.
func (svc *Service) addHistory(out *api.PersonDetail, v *fsm.View, p *model.Person) {
	for _, s := range slices.Backward(v.SessionsOf(p.ID)) {
		out.Logins = append(out.Logins, api.PersonLogin{Client: s.Client, Created: s.Created, Expires: s.Expires, LastUse: svc.sessionUses.lastUse(&s)})
	}
	out.Invited, out.Clusters = svc.invitationsFor(v, p), svc.clustersOf(v, p)
	volumes := v.DataVolumes("")
	var homes []api.PersonHome
	for _, h := range out.Homes {
		d, _ := v.DataVolume(h.ID)
		isOriginal := func(o api.PersonHome) bool {
			original, _ := v.DataVolume(o.ID)
			return isSnapshotOf(&d, &original)
		}
		if !slices.ContainsFunc(out.Homes, isOriginal) { // a snapshot is listed with its home
			h.HomeState = homeState(v, &d, volumes)
			homes = append(homes, h)
		}
	}
	out.Homes = homes
	for _, d := range otherHomesOf(v, p, volumes) {
		out.OtherHomes = append(out.OtherHomes, api.PersonHome{Project: d.Project, Name: v.DataName(&d), ID: d.ID, Size: api.Quantity(d.SizeBytes),
			HomeState: homeState(v, &d, volumes)})
	}
	for _, d := range v.DeletedVolumes("") {
		if d.Recoverable() && !d.Deleted.Purge && !d.IsSnapshot() && !d.IsOldDisk() && hadHomeOf(v, &d, p) {
			out.Deleted = append(out.Deleted, api.DeletedHome{ID: d.ID, Project: d.Project, Name: v.DataName(&d), Expires: d.Expires})
		}
	}
}

// hadHomeOf reports whether a deleted volume was a person's home, or had a home directory of theirs.
func hadHomeOf(v *fsm.View, d *model.DataVolume, p *model.Person) bool {
	cluster, _ := v.Reservation(d.Deleted.Of)
	isTheirs := func(h api.Home) bool { return p.Holds(api.User{Member: h.Member, Person: h.Person}) }
	return d.Person == p.ID || slices.ContainsFunc(d.Homes, isTheirs) || slices.ContainsFunc(cluster.Spec.Users, p.Holds)
}

// invitationsFor returns the links that were made for a person, the latest first.
func (svc *Service) invitationsFor(v *fsm.View, p *model.Person) (links []api.PersonInvitation) {
	for _, i := range v.InvitationsFor(p) {
		link := api.PersonInvitation{Project: i.Project, State: api.InvitationOpen, Time: i.Expires}
		if !i.Expires.After(svc.leader.Now()) {
			link.State = api.InvitationExpired
		}
		links = append(links, link)
	}
	for _, used := range p.UsedLinks {
		links = append(links, api.PersonInvitation{Project: used.Project, State: api.InvitationUsed, Time: used.Used})
	}
	slices.SortStableFunc(links, func(a, b api.PersonInvitation) int { return b.Time.Compare(a.Time) })
	return links
}

// clustersOf returns a person's clusters: first those that are not over, by their starts, and then the latest that are.
// Of the dates of a series that have not begun it has only the first.
func (svc *Service) clustersOf(v *fsm.View, p *model.Person) (clusters []api.PersonCluster) {
	owners := v.OwnerIDs(p.ID)
	var live, over []*model.Reservation
	for r := range v.EachReservation() {
		switch isTheirs := slices.Contains(owners, r.Owner) || slices.ContainsFunc(r.Spec.Users, p.Holds); {
		case !isTheirs || r.IsFileAccess():
		case r.Live():
			live = append(live, r)
		case r.State != api.StateCancelled || r.Series == "":
			over = append(over, r)
		}
	}
	slices.SortStableFunc(live, func(a, b *model.Reservation) int { return a.Start.Compare(b.Start) })
	slices.SortStableFunc(over, func(a, b *model.Reservation) int { return b.Over().Compare(a.Over()) })
	hasNextDate := map[string]bool{}
	for _, r := range slices.Concat(live, over[:min(len(over), api.PersonEndedClustersMax)]) {
		if r.State == api.StateBooked {
			if hasNextDate[r.Course()] {
				continue
			}
			hasNextDate[r.Course()] = true
		}
		clusters = append(clusters, svc.personCluster(r, p, slices.Contains(owners, r.Owner)))
	}
	return clusters
}

func (svc *Service) personCluster(r *model.Reservation, p *model.Person, booked bool) api.PersonCluster {
	out := api.PersonCluster{ID: r.ID, Project: r.Project, Name: r.Name, State: r.State, Message: r.Message, Start: r.Start, End: r.End, Booked: booked,
		Jobs: len(r.Periods) > 0 && svc.leader.ShowsJobs(*r)}
	if i := slices.IndexFunc(r.Spec.Users, p.Holds); i >= 0 {
		out.Account = r.Spec.Users[i].Name
	}
	if len(r.Periods) > 0 { // it may have been ready early, and released early
		out.Start, out.End = r.Periods[0].Start, r.Over()
	}
	if r.Running() {
		out.Warning = r.Nodes[0].Full
	}
	out.Impaired = r.Live() && slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type != model.CondChanged })
	return out
}

// otherHomesOf returns the disks that are not a person's own, and have or will have a home directory of theirs.
func otherHomesOf(v *fsm.View, p *model.Person, volumes []model.DataVolume) (homes []model.DataVolume) {
	add := func(d model.DataVolume) {
		isListed := slices.ContainsFunc(homes, func(h model.DataVolume) bool { return h.ID == d.ID })
		if d.Person != p.ID && d.Present() && !d.IsSnapshot() && !isListed {
			homes = append(homes, d)
		}
	}
	for r := range v.EachRunning() {
		if d, ok := v.HomesOf(r); ok && !r.IsFileAccess() && slices.ContainsFunc(r.Spec.Users, p.Holds) {
			add(d)
		}
	}
	isTheirs := func(h api.Home) bool { return p.Holds(api.User{Member: h.Member, Person: h.Person}) }
	for _, d := range volumes {
		if slices.ContainsFunc(d.Homes, isTheirs) {
			add(d)
		}
	}
	return homes
}

// isSnapshotOf reports whether s is a snapshot of d, also from before a restore gave d another id.
func isSnapshotOf(s, d *model.DataVolume) bool {
	return s.SnapshotOf() == d.ID || slices.Contains(d.Former, s.SnapshotOf())
}

// homeState returns what the state knows of a home. volumes are all data volumes of the site.
func homeState(v *fsm.View, d *model.DataVolume, volumes []model.DataVolume) api.HomeState {
	out := api.HomeState{IsSnapshot: d.IsSnapshot(), Saved: d.Saved, Lost: v.IsLost(d)}
	if s := d.Snapshots; s.Every > 0 {
		out.Schedule = &api.VolumeSchedule{Every: api.FormatDuration(s.Every), Keep: s.Keep, Missed: s.Missed, Site: s.Site}
	}
	if r, ok := v.Reservation(cmp.Or(d.Reservation, d.Of)); ok && r.Running() {
		out.Cluster, out.Quota = r.ID, r.Spec.HomeQuota
	}
	for _, s := range volumes {
		if s.Present() && !s.Filling && isSnapshotOf(&s, d) {
			out.Snapshots = append(out.Snapshots, api.HomeSnapshot{ID: s.ID, Name: s.Name, Created: s.Created})
		}
	}
	slices.SortStableFunc(out.Snapshots, func(a, b api.HomeSnapshot) int { return b.Created.Compare(a.Created) })
	shown := min(len(out.Snapshots), api.PersonSnapshotsMax)
	out.Snapshots, out.MoreSnapshots = out.Snapshots[:shown], len(out.Snapshots)-shown
	return out
}
