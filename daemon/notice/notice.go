package notice

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/lack"
)

// Notice is an event together with what its receivers and its text depend on.
type Notice struct {
	model.Event
	// Cluster is the event's reservation. It is zero if there is none.
	Cluster model.Reservation
	// Joined are further events of the same kind and cause. They share this notice.
	Joined []model.Event
	v      *fsm.View
	zone   *string // the result of Zone, once it is known
}

// Of returns the notice of an event or a reminder.
func Of(v *fsm.View, e model.Event) *Notice {
	r, _ := v.Reservation(e.Reservation)
	return &Notice{Event: e, Cluster: r, v: v}
}

// Personal is an event or a reminder, with the text of a person's mail about it.
type Personal struct {
	model.Event
	Text api.Text
}

// ForPerson returns the events and reminders of a period of which a person is told, oldest first.
func ForPerson(v *fsm.View, person string, from, to time.Time) (out []Personal) {
	p, ok := v.Person(person)
	if !ok {
		return nil
	}
	roles := map[string]api.ProjectRole{}
	for _, m := range v.RolesOf(person) {
		roles[m.Project] = m.Role
	}
	isTold := func(e model.Event) bool {
		n := Of(v, e)
		role, inProject := roles[n.ProjectID()]
		return (inProject || p.Operator) && n.isFor(&p, role)
	}
	events := v.LastEvents(math.MaxInt, func(e *model.Event) bool { return e.Time.After(from) && has(*e, owners) && isTold(*e) })
	reminders := slices.DeleteFunc(Reminders(v, from, to), func(e model.Event) bool { return !isTold(e) })
	for _, e := range append(events, reminders...) {
		out = append(out, Personal{e, Of(v, e).TextFor(&p)})
	}
	slices.SortStableFunc(out, func(a, b Personal) int { return a.Time.Compare(b.Time) })
	// The state has one event about a volume for each cluster that subscribes to it.
	return slices.CompactFunc(out, func(a, b Personal) bool { return a.Index == b.Index && slices.Equal(a.Text, b.Text) })
}

// ProjectID returns the project that the event belongs to.
func (n *Notice) ProjectID() string { return cmp.Or(n.Project, n.Cluster.Project) }

// Topic returns the kind under which the notices about the dates of a series share a mail. The result of a run that is
// cancelled goes with the cancellation of its cluster.
func (n *Notice) Topic() string {
	if n.Kind == kindRunFinished && n.Cluster.State == api.StateCancelled {
		return kindCancelled
	}
	return n.Kind
}

func (n *Notice) aboutVolume() bool { return strings.HasPrefix(n.Kind, "volume.") }

func (n *Notice) aboutProject() bool { return n.Kind == kindSuspended || n.Kind == kindResumed }

// resumes reports whether the event books a parked cluster again.
func (n *Notice) resumes() bool {
	_, ok := argumentsOf[event.ClusterResumeBooked](n.Event)
	return ok
}

// addsToSeries reports whether the event books a further cluster in a series.
func (n *Notice) addsToSeries() bool {
	s, ok := n.v.Series(n.Cluster.Series)
	return ok && n.Kind == kindBooked && n.Cluster.Created.After(s.Created) && !n.resumes()
}

// owners returns the ids of the owners and co-owners of what the event is about. An unknown owner is "".
func (n *Notice) owners() (owners, coOwners []string) {
	cluster := n.v.OwnershipOf(&n.Cluster)
	switch {
	case n.Person != "":
		return []string{n.Person}, nil
	case n.Volume.Owner == "":
		return []string{cluster.Owner}, cluster.CoOwners
	case n.Cluster.Live() && n.Cluster.ID != "" && !n.Volume.Private:
		return []string{n.Volume.Owner, cluster.Owner}, slices.Concat(n.Volume.CoOwners, cluster.CoOwners)
	}
	return []string{n.Volume.Owner}, n.Volume.CoOwners
}

// concernsOwners reports whether the event is worth a mail that nobody has asked for.
func (n *Notice) concernsOwners() bool {
	switch {
	case !has(n.Event, owners), has(n.Event, requested) && n.By == "", n.alarmsNeedlessly(), n.isSuperseded():
		return false
	case n.Kind == kindDeleting:
		return n.deletionIsNews()
	case n.aboutVolume():
		return !n.Volume.Scheduled || n.By != ""
	case n.Kind == fsm.EventBookingLost, n.aboutProject():
		return true
	case n.Cluster.ID == "", n.Cluster.Opens != "", n.Cluster.IsFileAccess():
		return false
	case n.Kind == kindBooked:
		return n.resumes() || n.addsToSeries()
	case n.Kind == kindEndsSoon:
		return !n.endsAsRoutine() && !n.repeatsWarning()
	case n.Kind == kindEnded:
		return n.requester() != "" || !n.endsAsRoutine() && !n.endsFinishedRun()
	}
	return true
}

// deletionIsNews reports whether the deletion of a volume needs a notice of its own.
func (n *Notice) deletionIsNews() bool {
	switch cause := n.Volume.Deleted; {
	case cause == "", cause == api.CauseSurplus, cause == api.CauseEmpty:
		return false
	case deletedByEnd(n.Event): // the notice of the cluster's end says it. A reminder does if that end is held up
		return n.IsReminder()
	}
	return !n.Volume.Scheduled || n.By != ""
}

// endsAsRoutine reports whether the cluster is an occurrence of a series whose homes outlive it.
func (n *Notice) endsAsRoutine() bool {
	return n.Cluster.Series != "" && n.Cluster.Spec.HomeVolume() != ""
}

// endsFinishedRun reports whether the owner has had the notice of the run's outcome, and loses no files with the end.
func (n *Notice) endsFinishedRun() bool {
	_, finished := n.previous(kindRunFinished)
	return finished && n.Cluster.Spec.HomeVolume() != ""
}

// repeatsWarning reports whether an earlier default warning has announced the same end. The short ones are meant for
// those who work in the cluster. An owner who has chosen the warnings gets each.
func (n *Notice) repeatsWarning() bool {
	if n.IsReminder() || !hasDefaultWarnings(&n.Cluster) {
		return false
	}
	last, _ := n.previous(kindEndsSoon, kindEndMoved, kindChanged, kindParked)
	return last.Kind == kindEndsSoon
}

// alarmsNeedlessly reports whether the event is about hosts of a booking that vcn replaces by itself. People hear of a
// lack from its reminder, and of the end of a lack only after that reminder.
func (n *Notice) alarmsNeedlessly() bool {
	switch n.Kind {
	case kindOtherHosts:
		return true
	case kindLacksResources:
		return !n.IsReminder()
	case kindHasResources:
		missing, ok := n.previous(kindLacksResources)
		return ok && n.Time.Before(lack.Alarm(missing.Time, n.Cluster.Provision))
	}
	return false
}

// requester returns the id of the person or token that asked for what the event reports, or "".
func (n *Notice) requester() string {
	if !has(n.Event, action) {
		return ""
	}
	if !n.completesEnd() {
		return n.By
	}
	// A cluster ends some time after the request, when its hosts have removed it.
	if last, _ := n.previous(kindEnding, kindParked); last.Kind == kindEnding {
		return last.By
	}
	return n.By
}

// soleRequester returns the requester if that person has asked for all that the event reports, and so needs no notice.
// It returns "" if a purge was requested while the cluster was ending, because that request may be somebody else's.
func (n *Notice) soleRequester() string {
	if n.Cluster.Purge && n.completesEnd() {
		last, _ := n.previous(kindEnding)
		if ending, ok := argumentsOf[event.ClusterEnding](last); ok && !ending.Purge {
			return ""
		}
	}
	return n.requester()
}

// completesEnd reports whether the event is the result of a cluster's end.
func (n *Notice) completesEnd() bool {
	return slices.Contains([]string{kindEnded, kindCancelled, kindParked}, n.Kind) || deletedByEnd(n.Event)
}

// previous returns the cluster's last event of some kinds before this one.
func (n *Notice) previous(kinds ...string) (last model.Event, ok bool) {
	if n.Reservation == "" {
		return last, false
	}
	for _, e := range n.v.Events(0, math.MaxInt, n.Reservation) {
		if !n.IsReminder() && cmp.Or(cmp.Compare(e.Index, n.Index), cmp.Compare(e.Sub, n.Sub)) >= 0 {
			break
		}
		if slices.Contains(kinds, e.Kind) {
			last, ok = e, true
		}
	}
	return last, ok
}

// Subscribed returns the receivers that the reservation's notify names for the event. Both may be empty. Of an
// on-demand cluster only the homes matter.
func (n *Notice) Subscribed() (to api.Notify) {
	r := &n.Cluster
	if n.Mail != "" {
		return api.Notify{Mail: n.Mail}
	}
	if r.Spec.Notify == nil || !has(n.Event, subscribers) || r.Opens != "" && !n.aboutVolume() {
		return to
	}
	if hasOwnEvent := n.IsReminder() && n.Kind == kindLacksResources; !hasOwnEvent {
		to.Webhook = r.Spec.Notify.Webhook
	}
	if address := Subscriber(n.v, r); !n.alarmsNeedlessly() && !n.requestedBy(address) {
		to.Mail = address
	}
	return to
}

// requestedBy reports whether the person with this address asked for what the event reports.
func (n *Notice) requestedBy(address string) bool {
	p, ok := n.v.Person(n.soleRequester())
	return ok && strings.EqualFold(Address(&p), address)
}
