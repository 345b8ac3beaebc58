package notice

import (
	"cmp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// termsOfHandOver returns the lines that tell the receiver of a hand-over what comes with it. It returns none for other
// people and other events, and if the object has ended or has another owner by now.
func (n *Notice) termsOfHandOver(p *model.Person) []api.Text {
	if e, ok := argumentsOf[event.ClusterHandedOver](n.Event); ok {
		dates := slices.DeleteFunc(n.v.Dates(n.Cluster.Course()), func(r *model.Reservation) bool { return !r.Live() || r.Opens != "" })
		if len(dates) > 0 && n.hasReceived(p, e.To, n.v.OwnershipOf(&n.Cluster)) {
			return n.termsOfCourse(e, dates)
		}
	}
	if e, ok := argumentsOf[event.VolumeHandedOver](n.Event); ok {
		d, exists := n.v.DataVolumeByName(n.ProjectID(), e.Volume)
		if exists && n.hasReceived(p, e.To, n.v.VolumeOwnership(&d)) {
			return n.termsOfVolume(e, &d)
		}
	}
	return nil
}

// hasReceived reports whether a person is the receiver whom an event names, and is still the owner. Its managers stand
// for a project.
func (n *Notice) hasReceived(p *model.Person, to string, o caller.Ownership) bool {
	if to == "" {
		return o.OfProject() && n.v.AsOwner(o.Project, p.ID).Entitled(caller.HandOver, o)
	}
	return o.Owner == p.ID && to == p.Shown()
}

func (n *Notice) termsOfCourse(e event.ClusterHandedOver, dates []*model.Reservation) []api.Text {
	end := api.Textf("You can end it%s", api.Hint("vcnctl release %s --project %s", e.Cluster, n.ProjectID()))
	if e.Series {
		end = api.Textf("You can cancel the dates that have not begun%s", api.Hint("vcnctl series cancel %s --project %s", e.Cluster, n.ProjectID()))
	}
	return []api.Text{
		api.Textf("%s %s", whoPays(e.To), bookedUntil(dates)),
		whoHasSudo(dates),
		api.Textf("%s, or %s.", end, n.handBack("vcnctl hand-over "+e.Cluster)),
	}
}

func (n *Notice) termsOfVolume(e event.VolumeHandedOver, d *model.DataVolume) []api.Text {
	size := api.Textf("Its size is %s, and it does not expire.", api.Quantity(d.SizeBytes).Short())
	if !d.Expires.IsZero() {
		size = api.Textf("Its size is %s, and it expires on %s.", api.Quantity(d.SizeBytes).Short(), d.Expires)
	}
	lines := []api.Text{api.Textf("%s %s", whoPays(e.To), size)}
	if !d.Private() {
		lines = append(lines, api.Words("It is shared, so all members of the project may mount and copy it."))
	}
	for _, r := range n.v.DataUsers(*d) {
		if r.ID == d.Reservation {
			lines = append(lines, api.Textf("Cluster %s has it now. %s", r.Name, whoHasSudo([]*model.Reservation{&r})))
		}
	}
	return append(lines, api.Textf("You can delete it%s, or %s.",
		api.Hint("vcnctl volume delete %s --project %s", d.Name, d.Project), n.handBack("vcnctl volume hand-over "+d.Name)))
}

func whoPays(receiver string) api.Text {
	if receiver == "" {
		return api.Words("The project pays for it from now on.")
	}
	return api.Words("You pay for it from now on.")
}

// bookedUntil says when the last of some dates ends.
func bookedUntil(dates []*model.Reservation) api.Text {
	last := slices.MaxFunc(dates, func(a, b *model.Reservation) int { return a.End.Compare(b.End) })
	switch {
	case len(dates) > 1:
		return api.Textf("It has %d dates left, and is booked until %s.", len(dates), last.End)
	case last.State == api.StateParked:
		return api.Textf("It is parked until %s.", last.ParkedUntil)
	case last.State == api.StateWaitlisted:
		return api.Words("It is on the waiting list.")
	}
	return api.Textf("It is booked until %s.", last.End)
}

// whoHasSudo names the accounts that have sudo in any of some clusters.
func whoHasSudo(clusters []*model.Reservation) api.Text {
	var names []string
	for _, r := range clusters {
		for _, u := range r.Spec.Users {
			if u.Admin && !slices.Contains(names, u.Name) {
				names = append(names, u.Name)
			}
		}
	}
	if len(names) == 0 {
		return api.Words("No account has sudo there.")
	}
	return api.Textf("These accounts have sudo there: %s.", strings.Join(names, ", "))
}

// handBack says how to undo a hand-over with a command. The event names the former owner first among those whom it concerns.
func (n *Notice) handBack(command string) api.Text {
	project := n.ProjectID()
	if len(n.Concerns) > 0 {
		if (caller.Ownership{Owner: n.Concerns[0]}).OfProject() {
			return api.Textf("hand it back to the project%s", api.Hint("%s --to-project --project %s", command, project))
		}
		if former, isMember := n.v.AccountHolder(project, n.Concerns[0]); isMember {
			return api.Textf("hand it back to %s%s", former.Shown(), api.Hint("%s --to %s --project %s", command, cmp.Or(former.Mail, former.ID), project))
		}
	}
	return api.Textf("hand it over to somebody else%s", api.Hint("%s --to PERSON --project %s", command, project))
}
