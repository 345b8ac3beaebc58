package plan

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// OpeningLength is how far ahead an opening is booked, where there is room.
const OpeningLength = time.Hour

// Opening asks for the frontend of a course with its homes, from now on. There is nothing to do while the course runs.
type Opening struct {
	Course string
	Staff  bool // a teacher asks, whom the course's access does not bind
}

// Openable returns a course, or refuses one without homes that outlive its dates.
func Openable(v *fsm.View, id string) (fsm.Course, error) {
	c := v.Course(id)
	if c.Homes == nil {
		return c, &Refusal{Code: api.CodeConflict, Detail: "this course has no data volume with its homes, so there is nothing to open outside its dates",
			Remedies: advice{wording.Flag("", "book a course that keeps its homes", "with --keep-homes")}}
	}
	return c, nil
}

// closed refuses an opening in words for a student. again is when it may work, or zero. A date may come before that.
func closed(c fsm.Course, why string, again time.Time) *Refusal {
	next := "ask your teacher"
	if date := c.Current[0]; date.State == api.StateBooked && (again.IsZero() || date.Start.Before(again)) {
		next = "the next date begins at " + date.Start.Format(time.RFC3339)
	} else if !again.IsZero() && again.Before(c.Until()) {
		next = "try again at " + again.Add(grain-1).Truncate(grain).UTC().Format(time.RFC3339)
	}
	return &Refusal{Code: api.CodeNoFit, Kind: api.CauseClosed, Detail: why, Remedies: advice{wording.Do(next)}}
}

// allowed returns the longest opening that the asker may have.
func (a *Opening) allowed(c fsm.Course, now time.Time) (time.Duration, error) {
	used, nextWeek := c.OpenedInWeek(now.In(Zone(c.Last().Zone)))
	weekly := c.Last().Access.Weekly
	switch {
	case c.Running != nil:
		return 0, ErrNothingToDo
	case a.Staff:
		return OpeningLength, nil
	case weekly == 0 || !now.Before(c.Until()):
		return 0, closed(c, "only a teacher can open this course now", time.Time{})
	case weekly-used < api.OpeningMin:
		return 0, closed(c, "the course has used its hours of this week", nextWeek)
	}
	return min(OpeningLength, weekly-used).Truncate(time.Second), nil
}

func (a *Opening) propose(r *round) (*Proposal, error) {
	v := r.state.View()
	c, err := Openable(v, a.Course)
	if err != nil {
		return nil, err
	}
	length, err := a.allowed(c, r.now)
	if err != nil {
		return nil, err
	}
	d, err := a.draft(r, v, withinLastUse(v, c))
	if err != nil {
		return nil, err
	}
	p, why, err := r.bookOnDemand(d, length)
	if why != nil {
		return nil, r.noRoom(c, d, why)
	}
	return p, err
}

// bookOnDemand proposes a frontend for a length, or for less if only that fits. why says what even the shortest one lacks.
func (r *round) bookOnDemand(d *draft, length time.Duration) (p *Proposal, why *Refusal, err error) {
	for d.window.Length = length; ; d.window.Length = max(d.window.Length/2, api.OpeningMin).Truncate(time.Second) {
		p, err = r.book([]*draft{d}, nil, model.Requested{})
		if why = shortage(err); why == nil || d.window.Length == api.OpeningMin {
			return p, why, err
		}
	}
}

// nextRoom returns when a draft could be provisioned within a month; zero if it could not.
func (r *round) nextRoom(d *draft) time.Time {
	if d.window.Latest = r.now.AddDate(0, 1, 0); r.search(d) != nil {
		return time.Time{}
	}
	return d.slot.provision
}

// noRoom refuses an opening, and names the next time with room.
func (r *round) noRoom(c fsm.Course, d *draft, why *Refusal) error {
	text := "there is no room to open the course now"
	if why.Limit != "" {
		text = "the course's project has used its share of the computers for now"
	}
	no := closed(c, text, r.nextRoom(d))
	no.Causes, no.Limit = why.Why(), why.Limit
	return no
}

// withinLastUse returns the current date of a course, with no more reach than the last cluster of its homes had.
func withinLastUse(v *fsm.View, c fsm.Course) *model.Reservation {
	date := *c.Current[0]
	if last := fsm.LastUseOf(c.Homes).Perimeter(); last != nil {
		date.Spec.Reach, date.Spec.ReachFrom = last.Narrow(date.Spec.Reach, date.Spec.ReachFrom).Texts()
	}
	return &date
}

// draft returns the opening that goes with a date.
func (a *Opening) draft(r *round, v *fsm.View, date *model.Reservation) (*draft, error) {
	s := date.Spec
	g := s.Workers[max(slices.IndexFunc(s.Workers, api.WorkerGroup.RunsJobs), 0)]
	spec := api.Spec{Name: nameInCourse(v, date, "open"), Title: s.Title, Slot: api.Slot{Start: api.StartAsap, For: api.FormatDuration(OpeningLength), Zone: date.Zone},
		Frontend: s.Frontend, Workers: []api.WorkerGroup{{Name: g.Name, Appliance: g.Appliance, NodeShape: g.NodeShape, Count: 1}},
		Storage: s.Storage, HomeStorage: s.HomeStorage, OS: s.OS, Packages: s.Packages, HomeQuota: s.HomeQuota, Expose: s.Expose, Shares: s.Shares,
		Volumes: []api.VolumeMount{{Name: s.HomeVolume(), Mount: api.HomeMount}}, AtEnd: &api.AtEnd{Warn: []string{"10m"}}}
	takesLatest := needsLatestRolls(date)
	for _, roll := range date.Rolls { // in the date's versions, whose image exists
		name, _, _ := strings.Cut(roll, "@")
		if takesLatest {
			roll = name
		}
		if name != api.ScratchGroup {
			spec.Rolls = append(spec.Rolls, roll)
		}
	}
	users, _ := v.AccountsDue(&model.Reservation{Project: date.Project, Opens: a.Course})
	d, err := r.draftLike(date, spec, users)
	if err != nil {
		return nil, err
	}
	// Schedulers start as they do for a group that grows from zero. The group of an opening never grows.
	d.spec.Workers[0].Count, d.spec.Workers[0].UpTo = 0, 1
	d.nodes, d.opens, d.byStaff = d.layOut(), a.Course, a.Staff
	return d, nil
}

// needsLatestRolls reports whether the rolls of a date are too old for an opening.
func needsLatestRolls(date *model.Reservation) bool {
	if !servesHomeDisk(date.Rolls) { // rolls of that age need workers, and cannot tell that nobody is there
		return true
	}
	// Nobody can change the rolls of a date that has ended.
	return model.ExposesKernels(date.Rolls, date.Spec.Packages)
}

// draftLike returns a draft for the course of a date, whose owner pays for it. Accounts and receivers are not checked
// again: one key that has expired since must not shut everybody out.
func (r *round) draftLike(date *model.Reservation, spec api.Spec, users []api.User) (*draft, error) {
	spec.Project, spec.Notify, spec.Users = date.Project, nil, []api.User{{Name: "somebody", Link: true}}
	if spec.Image == "" {
		spec.OS = cmp.Or(spec.OS, api.OSDebian12)
	} else {
		spec.Users = users
	}
	spec.Reach, spec.ReachFrom = r.state.View().Perimeter(date.Project, &date.Spec).Texts() // the project may be narrower by now
	run := spec.Run
	if run != nil {
		spec.Run = new(*run)
		spec.Run.User = ""
	}
	d, err := r.newDraft(spec, r.state.View().OwnershipOf(date).Owner)
	if err == nil {
		d.spec.Run = run
		d.spec.Users, d.asked, d.spec.Notify = users, nil, date.Spec.Notify
		d.spec.Reach, d.spec.ReachFrom = date.Spec.Reach, date.Spec.ReachFrom
		d.users = fsm.AccountsLike(date, d.spec)
	}
	return d, err
}

// nameInCourse returns a name for one more reservation of a date's course.
func nameInCourse(v *fsm.View, date *model.Reservation, suffix string) string {
	return nameWithSuffix(v, date.Project, v.CourseName(date.Course()), suffix)
}

// nameWithSuffix returns BASE-SUFFIX, with a number if a reservation of the project has that name.
func nameWithSuffix(v *fsm.View, project, base, suffix string) string {
	base = base[:min(len(base), api.SeriesNameMax)] + "-" + suffix
	for name, n := base, 2; ; name, n = fmt.Sprintf("%s-%d", base, n), n+1 {
		if _, taken := v.ReservationByName(project, name); !taken {
			return name
		}
	}
}

// courseOf returns the course to which an ask gives a date, or "".
func courseOf(v *fsm.View, ask Ask) string {
	var date model.Reservation
	switch a := ask.(type) {
	case *ExtraDate:
		return a.Series.ID
	case *Change:
		date, _ = v.Reservation(a.ID)
	case *Resume:
		date, _ = v.Reservation(a.ID)
	}
	return cmp.Or(date.Series, date.ID)
}

// beforeOpening plans an ask. If it is for a date that the course's opening is in the way of, the opening
// ends in time.
func (r *round) beforeOpening(a Ask) (*Proposal, error) {
	p, refused := a.propose(r)
	if _, ok := errors.AsType[*Refusal](refused); !ok {
		return p, refused
	}
	v := r.state.View()
	course := courseOf(v, a)
	open := v.Course(course).Running
	if open == nil || open.Opens == "" {
		return nil, refused
	}
	end, trial := fsm.OpeningEnd{ID: open.ID, Why: "a date of its course begins"}, v.DryRun()
	if trial.Apply(end, r.now) != nil {
		return nil, refused
	}
	p, err := a.propose(r.on(trial))
	if err != nil {
		return nil, err
	}
	if change, ok := a.(*Change); ok {
		end.End = change.plan.cmd.Provision.Add(-model.Turnaround)
	} else {
		end.End = p.made.Provision.Add(-model.Turnaround)
	}
	p.Steps = slices.Insert(p.Steps, 0, Step{Command: end})
	if r.try(v.DryRun(), p.Steps) != nil { // nobody loses an opening for a date that the state refuses
		return nil, refused
	}
	return p, nil
}

// on returns the same round on a copy of the state.
func (r *round) on(trial fsm.DryRun) *round {
	return &round{Planner: r.On(trial), ctx: r.ctx, now: r.now, dry: r.dry}
}

// try applies steps to a copy of the state.
func (r *round) try(trial fsm.DryRun, steps []Step) error {
	for _, s := range steps {
		if err := trial.Apply(s.Command, r.now); err != nil {
			return err
		}
	}
	return nil
}

// onlyAccounts reports whether the change leaves all but the accounts alone.
func (w *changePlan) onlyAccounts() bool {
	rest := w.ch
	if rest.Users, rest.RemoveUsers = nil, nil; rest.AllMembers != nil && *rest.AllMembers == w.r.Spec.AllMembers {
		rest.AllMembers = nil
	}
	return reflect.DeepEqual(rest, api.Change{}.Defaults())
}

// opening refuses to change what an opening has from its course.
func (w *changePlan) opening() error {
	old, now := w.r.Spec, w.cmd.Spec
	if w.r.Opens != "" && (len(w.ch.Users)+len(w.ch.RemoveUsers) > 0 || now.AllMembers || w.ch.AtEnd != nil || !slices.Equal(old.Workers, now.Workers)) {
		return w.conflict("an opening has the accounts of its course and no workers, and ends by itself", wording.Do("change the course's dates, or add one"))
	}
	changesReach := w.ch.Reach != nil || w.ch.ReachFrom != nil
	if homes := w.v.Course(w.r.Opens).Homes; changesReach && homes != nil {
		if !fsm.LastUseOf(homes).Allows(w.v.Perimeter(w.r.Project, &now)) {
			return w.conflict("an opening reaches no more than the last cluster that had its homes", wording.Do("change the course's dates, or add one"))
		}
	}
	return nil
}
