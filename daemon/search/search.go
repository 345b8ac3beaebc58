package search

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Find returns what a text names among the things that the caller may see.
func Find(v *fsm.View, who caller.Caller, text string) api.SearchResult {
	q, sender := parse(text)
	s := searcher{v: v, who: who, query: q}
	s.courses = s.visibleCourses()
	result := collect(append(s.peopleAndAccounts(), s.clusters(), s.projects()))
	if len(result.Items) == 0 { // people write from other addresses than the site has
		s.query = sender
		result = collect(s.peopleAndAccounts())
	}
	return result
}

// collect joins the hits of each kind. It keeps their order, except that exact ones come first.
func collect(kinds [][]api.SearchHit) api.SearchResult {
	result := api.SearchResult{Items: []api.SearchHit{}}
	for _, hits := range kinds {
		var first, others []api.SearchHit
		for _, h := range hits {
			if h.Exact {
				first = append(first, h)
			} else {
				others = append(others, h)
			}
		}
		shown := min(len(hits), api.SearchHitsMax)
		result.Items = append(result.Items, append(first, others...)[:shown]...)
		result.More += len(hits) - shown
	}
	return result
}

type searcher struct {
	v       *fsm.View
	who     caller.Caller
	courses []course
	query
}

// peopleAndAccounts returns the hits of two kinds. An account is left out if its person is a hit.
func (s searcher) peopleAndAccounts() [][]api.SearchHit {
	var hits []api.SearchHit
	var found []model.Person
	for _, p := range s.v.PeopleAndInvitees() {
		if hit, ok := s.person(&p); ok {
			hits, found = append(hits, hit), append(found, p)
		}
	}
	slices.SortStableFunc(hits, byName)
	return [][]api.SearchHit{hits, s.accounts(found)}
}

func byName(a, b api.SearchHit) int { return cmp.Compare(spell(a.Name), spell(b.Name)) }

// person returns the hit of a person who matches. Without a right on the whole site the caller finds only colleagues.
func (s searcher) person(p *model.Person) (api.SearchHit, bool) {
	seesAll := s.who.May(caller.ReadPersons, caller.Site)
	names := []string{p.Name, p.Mail, p.Account, p.Subject}
	if _, invitedAs, ok := strings.Cut(p.Subject, "/"); ok && p.Issuer == api.IssuerInvited {
		names[3] = invitedAs // else the name of a project would find all its people
	}
	rank := s.matchWithID(p.ID, names...)
	if rank == noMatch {
		return api.SearchHit{}, false
	}
	hit := api.SearchHit{Kind: api.HitPerson, ID: p.ID, Name: p.Shown(), Exact: rank == exact}
	for _, standing := range s.v.StandingsOf(p.ID) {
		if s.who.May(caller.ReadPeople, standing.Project) {
			hit.Projects = append(hit.Projects, standing.Project)
		}
	}
	hit.Detail = s.describe(p)
	return hit, seesAll || len(hit.Projects) > 0
}

func (s searcher) describe(p *model.Person) string {
	var facts []string
	if p.Mail != "" && p.Mail != p.Shown() {
		facts = append(facts, p.Mail)
	}
	if p.Account != "" {
		facts = append(facts, "account "+p.Account)
	}
	if _, removed := s.v.PersonBar(p.ID); removed {
		facts = append(facts, "removed from the site")
	} else if p.Created.IsZero() {
		facts = append(facts, "has not logged in yet")
	}
	return strings.Join(facts, ", ")
}

// accounts returns the matching accounts that are neither a member's nor of one of some people, once for each course.
func (s searcher) accounts(found []model.Person) (hits []api.SearchHit) {
	addresses := map[string]bool{}
	for _, p := range found {
		if p.MailVerified {
			addresses[strings.ToLower(p.Mail)] = true
		}
	}
	for _, c := range s.courses {
		if !s.who.May(caller.ReadPeople, c.Project) {
			continue
		}
		for _, u := range c.Spec.Users {
			if u.Member != "" || u.Person.Mail != "" && addresses[strings.ToLower(u.Person.Mail)] {
				continue
			}
			if rank := s.match(u.Name, u.Person.Name, u.Person.Mail, u.Person.Login); rank != noMatch {
				hits = append(hits, api.SearchHit{Kind: api.HitAccount, ID: c.ID, Name: cmp.Or(u.Person.Name, u.Person.Mail, u.Name), Projects: []string{c.Project},
					State: c.State, Detail: "account " + u.Name + " in " + c.name, Exact: rank == exact})
			}
		}
	}
	return hits
}

// course is a cluster, or the date of a series that matters most now.
type course struct {
	*model.Reservation
	name  string
	dates int
}

// visibleCourses returns the clusters and series that the caller sees, those that matter most first.
func (s searcher) visibleCourses() (all []course) {
	var seen []*model.Reservation
	for r := range s.v.EachReservation() {
		if s.who.Sees(r.Project) && !r.OnDemand() {
			seen = append(seen, r)
		}
	}
	slices.SortStableFunc(seen, byNearness)
	at := map[string]int{}
	for _, r := range seen {
		if i, listed := at[r.Course()]; listed {
			all[i].dates++
			continue
		}
		at[r.Course()] = len(all)
		name := r.Name
		if r.Series != "" {
			name = cmp.Or(s.v.CourseName(r.Series), name)
		}
		all = append(all, course{r, name, 1})
	}
	return all
}

// byNearness puts the reservations that are not over first, the earliest first, and then the others, the latest first.
func byNearness(a, b *model.Reservation) int {
	switch {
	case a.Live() && b.Live():
		return a.Start.Compare(b.Start)
	case a.Live():
		return -1
	case b.Live():
		return 1
	}
	return b.Over().Compare(a.Over())
}

func (s searcher) clusters() (hits []api.SearchHit) {
	hit := func(r *model.Reservation, name, detail string, rank rank) api.SearchHit {
		if r.Spec.Title != "" {
			name, detail = r.Spec.Title, name+", "+detail
		}
		return api.SearchHit{Kind: api.HitCluster, ID: r.ID, Name: name, Projects: []string{r.Project}, State: r.State, Detail: detail, Exact: rank == exact}
	}
	if r, ok := s.v.Reservation(s.whole); ok && s.who.Sees(r.Project) {
		return []api.SearchHit{hit(&r, r.Name, timeOf(&r), exact)}
	}
	for _, c := range s.courses {
		rank := s.matchWithID(c.Course(), c.name, c.Name, c.Spec.Title)
		switch {
		case rank == noMatch:
		case c.dates > 1:
			hits = append(hits, hit(c.Reservation, c.name, fmt.Sprintf("%s; one of %s", timeOf(c.Reservation), wording.Count(c.dates, "date")), rank))
		default:
			hits = append(hits, hit(c.Reservation, c.name, timeOf(c.Reservation), rank))
		}
	}
	return hits
}

// timeOf words the time that tells a reservation from others of its name.
func timeOf(r *model.Reservation) string {
	switch {
	case r.State == api.StateBooked:
		return "from " + r.Start.UTC().Format(time.RFC3339)
	case r.Over().IsZero():
		return "asked for at " + r.Created.UTC().Format(time.RFC3339)
	}
	return "until " + r.Over().UTC().Format(time.RFC3339)
}

func (s searcher) projects() (hits []api.SearchHit) {
	descriptions := map[string]string{}
	for _, name := range s.v.LedgerProjects() {
		descriptions[name] = ""
	}
	for r := range s.v.EachReservation() {
		descriptions[r.Project] = ""
	}
	for _, p := range s.v.Projects() {
		descriptions[p.Name] = p.Description
	}
	for _, name := range slices.Sorted(maps.Keys(descriptions)) {
		isRemoved := fsm.ProjectName(name) != name
		if rank := s.match(name, descriptions[name]); rank != noMatch && !isRemoved && s.who.Sees(name) {
			hits = append(hits, api.SearchHit{Kind: api.HitProject, ID: name, Name: name, Detail: descriptions[name], Exact: rank == exact})
		}
	}
	return hits
}
