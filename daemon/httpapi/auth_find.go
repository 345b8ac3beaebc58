package httpapi

import (
	"cmp"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// owned is a kind of object that belongs to a project. Handlers get such objects from its methods,
// which leave out what the caller does not reach.
type owned[T any] struct {
	byID    func(*fsm.View, string) (T, bool)
	all     func(*fsm.View) iter.Seq[*T]
	name    func(*T) (project, name string)
	live    func(*fsm.View, *T) bool
	created func(*T) time.Time // orders objects of one name that are over; nil: their name is ambiguous
	// guard refuses the action of a caller whose role allows it; nil: the leader's calls do that.
	guard func(*fsm.View, caller.Caller, *T) error
	// otherKind returns the refusal of an unknown name that belongs to another kind of object, or nil. It is optional.
	otherKind func(*fsm.View, caller.Caller, FindIn) error

	missing     string // the refusal of an unknown name, as a format
	whereListed api.Remedy
	ambiguous   string     // the refusal of a name that several have, as a format
	howChosen   api.Remedy // the next step after that refusal
}

var byIDOrProject = api.Step("give its id, or name its project%s", api.Hint("--project, or ?project= in the API"))

var (
	ownedReservations = owned[model.Reservation]{
		byID:      (*fsm.View).Reservation,
		all:       (*fsm.View).EachReservation,
		name:      func(r *model.Reservation) (string, string) { return r.Project, r.Name },
		live:      func(_ *fsm.View, r *model.Reservation) bool { return r.Live() },
		created:   func(r *model.Reservation) time.Time { return r.Created },
		guard:     guardReservation,
		otherKind: refuseSeries,
		missing:   "there is no reservation %.100s", whereListed: wording.See("list", "shows those there are (--all: also those that are over)"),
		ambiguous: "%d projects have a reservation named %.100s", howChosen: byIDOrProject,
	}
	ownedSeries = owned[model.Series]{
		byID: (*fsm.View).Series,
		all:  func(v *fsm.View) iter.Seq[*model.Series] { return pointers(v.AllSeries()) },
		name: func(x *model.Series) (string, string) { return x.Project, x.Name },
		live: func(v *fsm.View, x *model.Series) bool {
			return slices.ContainsFunc(v.OfSeries(x.ID), func(r model.Reservation) bool { return r.Live() })
		},
		created: func(x *model.Series) time.Time { return x.Created },
		missing: "there is no series %.100s", whereListed: wording.Listed("series list"),
		ambiguous: "%d series are named %.100s", howChosen: byIDOrProject,
	}
	ownedVolumes = owned[model.DataVolume]{
		byID: func(v *fsm.View, id string) (model.DataVolume, bool) {
			d, ok := v.DataVolume(id)
			return d, ok && d.Of == "" && d.Deleted == nil && d.Replaces == ""
		},
		all:     func(v *fsm.View) iter.Seq[*model.DataVolume] { return v.EachDataVolume("") },
		name:    func(d *model.DataVolume) (string, string) { return d.Project, d.Name },
		live:    func(_ *fsm.View, d *model.DataVolume) bool { return d.GoneIndex == 0 },
		missing: "there is no data volume %.100s", whereListed: wording.Listed("volume list"),
		ambiguous: "%d projects have a data volume named %.100s", howChosen: byIDOrProject,
	}
)

// FindIn names one object.
type FindIn struct {
	ID      string `path:"id" maxLength:"100" doc:"id, or name"`
	Project string `query:"project" maxLength:"100" doc:"whose, where a name is given and several projects have it"`
}

type findBodyIn struct {
	FindIn
	BodyIn
}

type findKeyedIn struct {
	FindIn
	Key string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	BodyIn
}

// findBookingIn is the input of a route that books another slot for an object.
type findBookingIn struct {
	FindIn
	Key    string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	DryRun bool   `query:"dryRun" doc:"only say what would be booked"`
	BodyIn
}

type findAccountIn struct {
	FindIn
	Account string `path:"account" maxLength:"100"`
}

type idIn struct {
	ID string `path:"id" maxLength:"100"`
}

// list yields the objects that the caller reaches. If only is a project that the caller reaches, it
// yields the objects of that project alone.
func (k owned[T]) list(v *fsm.View, who caller.Caller, only string) iter.Seq[*T] {
	narrow := only != "" && who.Reaches(only)
	return func(yield func(*T) bool) {
		for row := range k.all(v) {
			if project, _ := k.name(row); (!narrow || project == only) && who.Reaches(project) && !yield(row) {
				return
			}
		}
	}
}

// find returns the object with an id or a name. A name means a live object first, so that a repeated
// request to end an object still finds it. An object that the caller does not see is missing, not
// forbidden: the answer must not tell that it exists.
func (k owned[T]) find(v *fsm.View, who caller.Caller, in FindIn) (none T, err error) {
	in.Project = cmp.Or(in.Project, who.Project)
	reader := who
	reader.Action = caller.Read // a name must mean the same object for a change as for a look
	row, err := k.reached(v, reader, in)
	if project, _ := k.name(&row); err == nil && !who.Reaches(project) {
		return none, needsRole(who, project)
	}
	if err == nil && k.guard != nil {
		if err := k.guard(v, who, &row); err != nil {
			return none, err
		}
	}
	return row, err
}

// unguarded returns the kind for a look-up that only names an object, or shows what everybody may see of it.
func (k owned[T]) unguarded() owned[T] {
	k.guard = nil
	return k
}

// guardReservation refuses an action on somebody else's reservation. For some actions the answer depends on the rest of
// the request, so the handler or the leader decides.
func guardReservation(v *fsm.View, who caller.Caller, r *model.Reservation) error {
	switch {
	case who.Action == caller.Change: // everybody may leave a cluster
	case who.Action == caller.UseAccount && !r.IsFileAccess(): // and may use their own account
	default:
		return rights.CheckCluster(v, who, who.Action, r)
	}
	return nil
}

// refuseSeries returns the refusal of a series that was named in place of a reservation. It returns nil if the caller
// reaches no such series.
func refuseSeries(v *fsm.View, who caller.Caller, in FindIn) error {
	x, err := ownedSeries.reached(v, who, in)
	if err != nil {
		return nil
	}
	return newProblem(http.StatusNotFound, api.CodeNotFound, in.ID+" is a series, not a single reservation", "").
		Advise(wording.See("series show "+x.Name, "lists its reservations"))
}

// reached returns the object with an id or a name among those that the caller reaches.
func (k owned[T]) reached(v *fsm.View, who caller.Caller, in FindIn) (none T, err error) {
	if row, ok := k.byID(v, in.ID); ok {
		if project, _ := k.name(&row); who.Reaches(project) {
			return row, nil
		}
	}
	var found, over []*T
	for row := range k.list(v, who, in.Project) {
		switch _, name := k.name(row); {
		case name != in.ID:
		case k.live(v, row):
			found = append(found, row)
		default:
			over = append(over, row)
		}
	}
	if len(over) > 1 && k.created != nil {
		over = []*T{slices.MaxFunc(over, func(a, b *T) int { return k.created(a).Compare(k.created(b)) })}
	}
	if len(found) == 0 {
		found = over
	}
	switch len(found) {
	case 0:
		if k.otherKind != nil {
			if err := k.otherKind(v, who, in); err != nil {
				return none, err
			}
		}
		return none, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf(k.missing, in.ID), "").Advise(k.whereListed)
	case 1:
		return *found[0], nil
	}
	return none, newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf(k.ambiguous, len(found), in.ID), "").Advise(k.howChosen)
}

func pointers[T any](rows []T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for i := range rows {
			if !yield(&rows[i]) {
				return
			}
		}
	}
}

// reachesReservation returns the filter for rows that belong to a reservation, by its id. A row whose
// reservation the state does not have belongs to the site.
func reachesReservation(v *fsm.View, who caller.Caller) func(id string) bool {
	known := map[string]bool{}
	return func(id string) bool {
		reaches, ok := known[id]
		if !ok {
			r, _ := v.Reservation(id)
			reaches = who.Reaches(r.Project)
			known[id] = reaches
		}
		return reaches
	}
}

// checkListed refuses to list a project that the caller does not reach: an empty list would look as if
// the project had nothing.
func checkListed(who caller.Caller, project string) error {
	if project == "" || who.Reaches(project) {
		return nil
	}
	if who.Sees(project) {
		return needsRole(who, project)
	}
	return notOf(who, project)
}

// notOf refuses a project in which the caller has no role.
func notOf(who caller.Caller, project string) *api.Problem {
	switch {
	case who.Person == "":
		return newProblem(http.StatusForbidden, api.CodeForbidden, "this token is of project "+who.Project, "leave out project, or use that project's token")
	case project == "":
		return newProblem(http.StatusForbidden, api.CodeForbidden, "you are in several projects, and the request names none", "").
			Advise(wording.Flag("", "choose one", "with --project"), wording.See("whoami", "lists them"))
	}
	return newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("you are not in project %.100s", project), "").
		Advise(wording.Flag("", "choose another", "with --project"), wording.See("whoami", "lists yours"))
}

// checkOwner refuses to make an object for a project that the caller does not reach.
func checkOwner(who caller.Caller, project string) error {
	if project = cmp.Or(project, who.Project); who.Reaches(project) {
		return nil
	}
	if who.Sees(project) {
		return needsRole(who, project)
	}
	if who.Person != "" {
		return notOf(who, project)
	}
	return newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("this token is of project %s, the request is for project %s", who.Project, project),
		"leave project out, or use that project's token")
}
