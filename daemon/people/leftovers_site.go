package people

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// remaindersAtSite returns all that a removal from the site leaves: first what needs a new owner, then the ways in.
func remaindersAtSite(before, after *fsm.View, p *model.Person) []api.Leftover {
	var managers, waysIn []api.Leftover
	for _, s := range before.StandingsOf(p.ID) {
		if roleEver(s.Standing) == api.RoleManager && !hasManager(after, s.Project) {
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
	all := slices.Concat(managers, belongings(before, p), keys, remaindersOfAccounts("accounts", unverified), waysIn)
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

func hasManager(v *fsm.View, project string) bool {
	return slices.ContainsFunc(v.Roster(project), func(s fsm.Standing) bool { return s.Role == api.RoleManager })
}

// belongings returns a person's homes and bookings. v is the state before the person has lost any access.
func belongings(v *fsm.View, p *model.Person) (out []api.Leftover) {
	for _, h := range ownHomesOf(v, p) {
		out = append(out, remainder("home", h.Project, h.Name, nil))
	}
	left := func(kind, project, of, facts string) {
		out = append(out, describeRemainder(kind, project, of, facts))
	}
	for _, b := range v.BookedBy(p) {
		switch r, dates := b.Next(), wording.Count(len(b.Dates), "date"); {
		case r.Series != "" && r.Spec.Run == nil:
			left("series", r.Project, b.Name, dates)
		case r.Series != "" && !b.Dates[len(b.Dates)-1].Placed():
			left("runs", r.Project, b.Name, dates)
		default: // a single cluster, or the runs of a series that have begun
			for _, r := range b.Dates {
				left("cluster", r.Project, r.Name, string(r.State))
			}
		}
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
