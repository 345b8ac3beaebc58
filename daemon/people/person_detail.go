package people

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

func showPerson(v *fsm.View, p *model.Person) api.Person {
	bar, _ := v.PersonBar(p.ID)
	out := api.Person{ID: p.ID, Issuer: p.Issuer, Subject: p.Subject, Known: !p.Created.IsZero(), Name: p.Name, Mail: p.Mail, Account: p.Account,
		Operator: p.Operator, LastLogin: v.LastLogin(p), Removed: bar.Since}
	for _, s := range v.StandingsOf(p.ID) {
		project, _ := v.Project(s.Project)
		out.Projects = append(out.Projects, api.PersonRole{Project: s.Project, Role: cmp.Or(s.Role, s.Added.Role), Group: s.Group, Suspended: project.Suspended})
	}
	if len(out.Roles()) > 0 {
		out.RolesUntil, out.Lapsed = p.RolesUntil, p.Lapsed
	}
	return out
}

func (svc *Service) personDetail(v *fsm.View, p *model.Person) api.PersonDetail {
	now := svc.leader.Now()
	out := api.PersonDetail{Person: showPerson(v, p), Groups: p.Groups, Bookings: bookingsOf(v, p), Homes: ownHomesOf(v, p),
		Accounts: accountsWhere(v, p.Holds), KeysIn: accountsWithKeyOf(v, p)}
	for _, s := range v.SessionsOf(p.ID) {
		if s.Expires.After(now) {
			out.Sessions++
		}
	}
	for _, k := range v.TokensBy(p.ID) {
		if k.Expires.After(now) {
			out.Tokens = append(out.Tokens, k.Shown())
		}
	}
	for _, i := range v.InvitationsOf(p) {
		if i.Expires.After(now) {
			out.Invitations = append(out.Invitations, showInvitation(i))
		}
	}
	return out
}

func bookingsOf(v *fsm.View, p *model.Person) (bookings []api.PersonBooking) {
	for _, b := range v.BookedBy(p) {
		bookings = append(bookings, showBooking(b))
	}
	return bookings
}

func showBooking(b fsm.Booked) api.PersonBooking {
	r := b.Next()
	return api.PersonBooking{Project: r.Project, Name: b.Name, ID: r.ID, Series: r.Series, Dates: len(b.Dates),
		Run: r.Spec.Run != nil, State: r.State, Start: r.Start, End: b.Dates[len(b.Dates)-1].End}
}

func ownHomesOf(v *fsm.View, p *model.Person) (homes []api.PersonHome) {
	for _, d := range v.OwnHomes(p.ID) {
		homes = append(homes, api.PersonHome{Project: d.Project, Name: d.Name, ID: d.ID, Size: api.Quantity(d.SizeBytes), Shared: !d.Private()})
	}
	return homes
}

// accountsWithKeyOf returns the accounts that are not a person's, and have a key of the person's profile.
func accountsWithKeyOf(v *fsm.View, p *model.Person) []api.PersonAccount {
	profile := api.User{Keys: p.Keys}
	return accountsWhere(v, func(u api.User) bool { return !p.Holds(u) && u.SharesKey(profile) })
}

// accountsWhere returns the accounts that match and can still be used, once for all dates of a course.
func accountsWhere(v *fsm.View, matches func(api.User) bool) (accounts []api.PersonAccount) {
	seen, searched := map[[2]string]bool{}, map[string][]api.User{}
	for r := range v.EachReservation() {
		if !r.KeepsLinks() || fsm.SameAccounts(searched[r.Course()], r.Spec.Users) {
			continue
		}
		searched[r.Course()] = r.Spec.Users
		for _, u := range r.Spec.Users {
			if id := [2]string{r.Course(), u.Name}; !seen[id] && matches(u) {
				seen[id] = true
				link, _ := v.Link(r.Course(), u.Name)
				accounts = append(accounts, api.PersonAccount{Project: r.Project, Of: cmp.Or(v.CourseName(r.Course()), r.Name), Account: u.Name, Admin: u.Admin, Link: link.Code != ""})
			}
		}
	}
	slices.SortFunc(accounts, func(a, b api.PersonAccount) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Of, b.Of), cmp.Compare(a.Account, b.Account))
	})
	return accounts
}
