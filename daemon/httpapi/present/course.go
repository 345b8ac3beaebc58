package present

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// CourseRows are the reservations of one course.
type CourseRows struct {
	Dates   []*model.Reservation
	Current *model.Reservation
}

// Add adds a date.
func (c *CourseRows) Add(r *model.Reservation) {
	c.Dates = append(c.Dates, r)
	if c.Current == nil || moreCurrent(r, c.Current) {
		c.Current = r
	}
}

// Title returns what people call the course.
func (c *CourseRows) Title() string { return cmp.Or(c.Current.Spec.Title, c.Current.Name) }

// Cores counts the cores of the current date. One that waits for room has no nodes yet.
func (c *CourseRows) Cores() (cores int) {
	r := c.Current
	for i := range r.Nodes {
		cores += r.Nodes[i].CPUs
	}
	if cores > 0 {
		return cores
	}
	for _, g := range r.Spec.Workers {
		cores += g.Count * g.CPUs
	}
	return cores + r.Spec.Frontend.CPUs
}

// currency orders the states by which date stands for its course. States that are over come last.
var currency = map[api.State]int{api.StateActive: 6, api.StateReady: 5, api.StateProvisioning: 4,
	api.StateBooked: 3, api.StateWaitlisted: 3, api.StateEnding: 2, api.StateParked: 1}

// moreCurrent prefers the earlier of two dates to come, and the later of two that are past.
func moreCurrent(a, b *model.Reservation) bool {
	switch x, y := currency[a.State], currency[b.State]; {
	case x != y:
		return x > y
	case a.Lingers() != b.Lingers():
		return a.Lingers()
	case a.Trimmed != b.Trimmed:
		return b.Trimmed
	case x >= currency[api.StateBooked]:
		return a.Start.Before(b.Start)
	}
	return a.Start.After(b.Start)
}

// Course returns a course without its accounts. Afterwards the rows are the answer's dates, in their order.
func (pr *Presenter) Course(rows *CourseRows, who caller.Caller) api.Course {
	r := rows.Current
	rows.Dates = slices.DeleteFunc(slices.Clone(rows.Dates), func(d *model.Reservation) bool { return d != r && pr.v.IsRebooked(d) })
	c := api.Course{ID: r.ID, Name: r.Name, Title: r.Spec.Title, Project: r.Project, Total: len(rows.Dates),
		People: len(r.Spec.Users) + len(r.Codes), Current: pr.Reservation(*r), OwnerName: pr.OwnerName(r.Owner, who), Cores: rows.Cores()}
	if x, ok := pr.v.Series(r.Series); ok {
		c.ID, c.Name, c.Repeat, c.Each = x.ID, x.Name, x.Spec.Slot.Repeat, len(x.Spec.Each) > 0
	}
	slices.SortFunc(rows.Dates, func(a, b *model.Reservation) int {
		return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.Name, b.Name))
	})
	for _, r := range rows.Dates {
		d := api.CourseDate{ID: r.ID, Name: r.Name, State: r.State, Message: r.Message, Start: r.Start, End: r.End, Accounts: len(r.Spec.Users)}
		for _, g := range r.Spec.Workers {
			d.Workers += g.Count
		}
		for i := 0; c.Each && i < len(r.Spec.Users); i++ {
			if account := r.Spec.Users[i].Name; (api.Spec{Name: c.Name}).EachName(account) == r.Name {
				d.Account = account
			}
		}
		if d.Left() {
			c.Left++
		}
		c.Dates = append(c.Dates, d)
	}
	pr.access(&c)
	if c.Each {
		c.People = c.Left
	} else if pr.hidesPeople(r.Project) {
		c.Account = accountToOpen(withoutPeople(r.Spec.Users), who)
	} else {
		c.Account = accountToOpen(r.Spec.Users, who)
	}
	if u, _ := r.Account(c.Account); !c.Current.May.Console && u.Member == "" {
		c.Account = "" // it is not the caller's own
	}
	return c
}

// OwnerName returns what a caller's reports of usage call an owner. It may be empty.
func (pr *Presenter) OwnerName(id string, who caller.Caller) string {
	name, _ := ledgerOwner(pr.v, who, id)
	return name
}

// access adds how a course can be opened.
func (pr *Presenter) access(out *api.Course) {
	c := pr.v.Course(out.ID)
	if c.Homes == nil {
		return
	}
	zone, _ := api.LoadZone(c.Last().Zone)
	used, _ := c.OpenedInWeek(Now(pr.v).In(cmp.Or(zone, time.UTC)))
	a := c.Last().Access
	out.Access = api.CourseAccess{WeeklySeconds: int64(a.Weekly.Seconds()), UsedSeconds: int64(used.Seconds()), AfterSeconds: int64(a.After.Seconds()),
		Until: c.Until(), Lingers: c.Last().Lingers()}
	if r := c.Running; r != nil && r.Opens != "" {
		out.Opening = &api.CourseDate{ID: r.ID, Name: r.Name, State: r.State, Start: r.Start, End: r.End, Accounts: len(r.Spec.Users)}
	}
}

// CourseWithUsers returns a course with the accounts of the dates that are left.
func (pr *Presenter) CourseWithUsers(rows *CourseRows, who caller.Caller) api.Course {
	c := pr.Course(rows, who)
	dates, datesWith := 0, map[string]int{}
	for i, r := range rows.Dates {
		if !c.Dates[i].Left() && !r.Lingers() {
			continue
		}
		dates++
		for _, u := range r.Spec.Users {
			if datesWith[u.Name]++; datesWith[u.Name] == 1 {
				c.Users = append(c.Users, u)
			}
		}
	}
	if pr.hidesPeople(c.Project) {
		c.Users = withoutPeople(c.Users)
	}
	for _, u := range c.Users {
		if datesWith[u.Name] < dates && !c.Each {
			c.OnSomeDates = append(c.OnSomeDates, u.Name)
		}
	}
	return c
}

// accountToOpen returns the caller's own account, or else the first that is no other person's. A
// teacher without an account must not be led into a student's.
func accountToOpen(users []api.User, who caller.Caller) string {
	i := slices.IndexFunc(users, func(u api.User) bool { return who.Person != "" && u.Member == who.Person })
	if i < 0 {
		i = slices.IndexFunc(users, func(u api.User) bool { return u.Member == "" && (u.Admin || u.Person == api.Identity{}) })
	}
	if i < 0 {
		return ""
	}
	return users[i].Name
}

// Workspace returns an account with its dates. zone is the domain in which clusters have names. staff says that a teacher asks.
func (pr *Presenter) Workspace(u api.User, dates []*model.Reservation, zone string, staff bool) api.Workspace {
	v, source, next := pr.v, pr.source, dates[0]
	out := api.Workspace{ID: api.WorkspaceID(next.Course(), u.Name), Course: next.Course(), Name: v.CourseName(next.Course()), Title: next.Spec.Title, Project: next.Project,
		Account: u.Name, Admin: u.Admin, Person: u.Person, Keys: u.Keys, Member: u.HasProfileKeys(),
		Homes: next.Spec.HomeVolume() != "", Dates: []api.WorkspaceDate{}, Files: pr.fileAccess(next)}
	c := v.Course(out.Course)
	for _, d := range c.Dates {
		concernsUser := d.Trimmed || d.HasAccount(u.Name) // a trimmed occurrence no longer says whom it was for
		if d.State == api.StateCancelled && d.End.After(Now(v)) && concernsUser && !v.IsRebooked(d) {
			out.Cancelled = append(out.Cancelled, d.Start)
		}
	}
	if c.Homes != nil && out.Files == nil {
		may, last := staff || c.Last().Access.Weekly > 0, dates[len(dates)-1]
		if out.Opens, out.Until = may && c.Running == nil, last.Over(); may && c.Last().HasAccount(u.Name) && c.Until().After(out.Until) {
			out.Until = c.Until()
		}
		for _, o := range c.Openings {
			out.OpenFailed = o.Outcome == api.StateFailed && Now(pr.v).Sub(o.Over()) < time.Hour
		}
	}
	_, _, out.EndedJobs = LastDateWithJobs(v, out.Course, u)
	series, _ := v.Series(out.Course)
	for _, r := range dates {
		if !r.Live() || r.Opens != "" && !r.Running() {
			continue
		}
		d := api.WorkspaceDate{Reservation: r.ID, Name: r.Name, State: r.State, Start: r.Start, End: r.End, Zone: r.Zone, Usable: Usable(r), Opening: r.OnDemand()}
		if r.State == api.StateProvisioning {
			d.Expected = r.Expected(Now(pr.v))
		}
		d.Apps, d.Jobs = appsFor(source.Apps(*r), u.Admin), source.ShowsJobs(*r)
		if address := PublicAddress(v, r); address.IsValid() {
			d.Address, d.HostKey = address.String(), source.HostKey(*r, api.FrontendName)
		}
		d.BehindNAT = IsBehindNAT(v, r)
		d.Snapshots = homesSnapshots(v, r)
		d.Volumes = otherMounts(r, d.Snapshots)
		if zone != "" && !d.BehindNAT {
			name := r.Name
			if series.Spec.Slot.Repeat != "" { // the name of a series leads to the date that runs
				name = series.Name
			}
			d.DNSName = name + "." + r.Project + "." + zone
		}
		out.Dates = append(out.Dates, d)
	}
	return out
}

// Usable reports whether people can work on a reservation's frontend now, also in its grace.
func Usable(r *model.Reservation) bool {
	switch r.State {
	case api.StateReady, api.StateActive:
		return r.Nodes[0].State == model.NodeReady
	case api.StateEnding:
		return !r.StopAt.IsZero() && !r.Nodes[0].Power.Off && !r.Halted()
	}
	return false
}
