package people

import (
	"cmp"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// remaindersAtSite returns all that a removal from the site leaves: first what needs a new owner, then the ways in.
func remaindersAtSite(before, after *fsm.View, p *model.Person) []api.Leftover {
	var managers, waysIn []api.Leftover
	for _, s := range before.StandingsOf(p.ID) {
		if roleEver(s.Standing) == api.RoleManager && !slices.ContainsFunc(after.Roster(s.Project), fsm.Standing.CanManage) {
			managers = append(managers, remainder("manager", s.Project, s.Project, nil))
		}
		if roleEver(s.Standing).Includes(api.RoleMember) {
			waysIn = append(waysIn, remainders(after, s.Project, s.Standing)...)
		}
	}
	keys := remaindersOfAccounts("keys", accountsWithKeyOf(after, p))
	// An address that the provider has not verified may be somebody else's, so its accounts stay.
	unverified := accountsWhere(after, func(u api.User) bool {
		return p.Mail != "" && u.Member == "" && model.SameAddress(p.Mail, u.Person.Mail)
	})
	unverified = slices.DeleteFunc(unverified, func(a api.PersonAccount) bool { // remainders has named these
		return roleEver(before.Standing(a.Project, p.ID)).Includes(api.RoleMember)
	})
	all := slices.Concat(managers, belongings(before, after, p), keys, remaindersOfAccounts("accounts", unverified), waysIn)
	for i, r := range all {
		if r.Of != r.Project {
			all[i].Text, all[i].Parts = api.Textf("%s/%s", r.Project, api.TextOf(r.Text, r.Parts)).Fields()
		}
	}
	if p.Operator {
		all = append(all, operatorRemainder(after))
	}
	return all
}

// roleEver returns the role of a standing, also if it has lapsed.
func roleEver(s fsm.Standing) api.ProjectRole { return cmp.Or(s.Role, s.Added.Role) }

// belongings returns the volumes and bookings that stay after a person has lost roles: first those that need a new
// owner, and then those that the person's tokens have made or that need the person's account.
func belongings(before, after *fsm.View, p *model.Person) (out []api.Leftover) {
	courses, volumes := orphaned(after, func(o caller.Ownership) bool { return o.Owner == p.ID })
	for _, d := range volumes {
		kind := "volume"
		if d.Person != "" {
			kind = "home"
		}
		out = append(out, remainder(kind, d.Project, d.Name, nil))
	}
	for _, b := range courses {
		out = append(out, describeBooking(b, "cluster", "series")...)
	}
	projects := map[string]bool{}
	for _, l := range out {
		projects[l.Project] = true
	}
	for _, project := range slices.Sorted(maps.Keys(projects)) {
		out = append(out, remainder("orphans", project, project, nil))
	}
	for _, b := range before.BookedBy(p) {
		b.Dates = slices.DeleteFunc(b.Dates, func(r *model.Reservation) bool {
			now, _ := after.Reservation(r.ID)
			return !isBooked(&now)
		})
		if len(b.Dates) == 0 {
			continue
		}
		r := b.Next()
		switch o := before.OwnershipOf(r); {
		case o.Owner == p.ID:
		case runsAs(r, p):
			out = append(out, describeBooking(b, "run", "runs")...)
		case o.OfProject():
			out = append(out, describeBooking(b, "token-cluster", "token-series")...)
		}
	}
	return out
}

// runsAs reports whether a reservation is a run with a person's account.
func runsAs(r *model.Reservation, p *model.Person) bool {
	if r.Spec.Run == nil {
		return false
	}
	u, ok := r.Account(r.Spec.Run.User)
	return ok && p.Holds(u)
}

// describeBooking returns one leftover of the kind series for a series. It returns one of the kind cluster for a single
// cluster, and for each run of a series whose runs have all begun.
func describeBooking(b fsm.Booked, cluster, series string) (out []api.Leftover) {
	next, last := b.Next(), b.Dates[len(b.Dates)-1]
	if next.Series != "" && (next.Spec.Run == nil || !last.Placed()) {
		return []api.Leftover{describeRemainder(series, next.Project, b.Name, wording.Count(len(b.Dates), "date"))}
	}
	for _, r := range b.Dates {
		out = append(out, describeRemainder(cluster, r.Project, r.Name, string(r.State)))
	}
	return out
}

// remaindersOfAccounts makes one remainder of the accounts of each cluster or series. They are sorted by that.
func remaindersOfAccounts(kind string, accounts []api.PersonAccount) (out []api.Leftover) {
	for len(accounts) > 0 {
		first := accounts[0]
		var names []string
		for len(accounts) > 0 && accounts[0].Project == first.Project && accounts[0].Of == first.Of {
			names, accounts = append(names, accounts[0].Account), accounts[1:]
		}
		out = append(out, remainder(kind, first.Project, first.Of, names))
	}
	return out
}

// operatorRemainder names the tokens that root, or an operator before release 0.6, has made.
func operatorRemainder(v *fsm.View) api.Leftover {
	r := api.Leftover{Kind: "operator"}
	text := api.Textf("as an operator they could read all secrets of the site. If you do not trust them, replace its keys: %s", api.Verbatim("vcnctl ca rotate"))
	for _, k := range v.Tokens() {
		if k.Maker+k.Author == "" && k.Expires.After(v.Clock()) {
			r.Names = append(r.Names, k.ID)
		}
	}
	if len(r.Names) > 0 {
		text = api.Textf("%s. They may have made the tokens that record no maker (%s). End one: %s", text, someNames(r.Names), api.Verbatim("vcnctl token revoke ID"))
	}
	r.Text, r.Parts = text.Fields()
	return r
}
