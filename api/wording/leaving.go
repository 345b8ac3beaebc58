package wording

import "vcn/api"

// Belongings names what a person loses by leaving a project.
type Belongings struct {
	Clusters, Volumes []string // they stay, without an owner who can look after them
	Runs              []string // they are cancelled
}

// BelongingsOf picks the caller's from the courses and the volumes of a project.
func BelongingsOf(me api.Me, courses []api.Course, volumes []api.Volume) (b Belongings) {
	for _, c := range courses {
		run, owns := c.Current.Spec.Run, c.Current.Owner == me.ID
		switch {
		case c.Left == 0:
		case run != nil && (c.Left > 1 || hasNotBegun(c.Current.State)):
			if owns || run.User == c.Account && run.User == me.Profile.Account {
				b.Runs = append(b.Runs, c.Name)
			}
		case owns:
			b.Clusters = append(b.Clusters, c.Name)
		}
	}
	for _, v := range volumes {
		_, ofCluster := api.HomesOf(v.Name)
		if v.Owner == me.ID && !ofCluster && (v.SnapshotOf == nil || v.IsClone()) && v.State != api.VolumeDeleting {
			b.Volumes = append(b.Volumes, v.Name)
		}
	}
	return b
}

// BeforeLeaving says what will become of them, and what to do first.
func (b Belongings) BeforeLeaving() (lines []api.Text) {
	if len(b.Runs) > 0 {
		lines = append(lines, api.Textf("Your runs that have not begun will be cancelled: %s. A colleague who needs them must book them anew.", someNames(b.Runs)))
	}
	if len(b.Volumes) > 0 {
		lines = append(lines, api.Textf("You own these volumes: %s. Hand them over first%s, or a manager has to.",
			someNames(b.Volumes), api.Hint("vcnctl volume hand-over NAME --to PERSON")))
	}
	if len(b.Clusters) > 0 {
		lines = append(lines, api.Textf("You own these clusters and series: %s. Hand them over first%s, or a manager has to.",
			someNames(b.Clusters), api.Hint("vcnctl hand-over NAME --to PERSON")))
	}
	return lines
}

// AfterLeaving says what has become of them.
func (b Belongings) AfterLeaving() (lines []string) {
	if len(b.Runs) > 0 {
		lines = append(lines, "Your runs that had not begun are cancelled: "+someNames(b.Runs)+".")
	}
	if len(b.Volumes) > 0 {
		lines = append(lines, "Your volumes stay until a manager hands them over or deletes them: "+someNames(b.Volumes)+".")
	}
	if len(b.Clusters) > 0 {
		lines = append(lines, "Your clusters and series stay booked, and a manager can hand them over: "+someNames(b.Clusters)+".")
	}
	return lines
}
