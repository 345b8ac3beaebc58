package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// revokeOfCluster repeats a revocation within a reservation. That may be over: a course takes the accounts of its
// openings and of new dates from its last date.
func (t *tx) revokeOfCluster(c model.AccessChange) (none api.Difference) {
	old, err := t.reservation(c.Grant.Object)
	if err != nil {
		return none
	}
	r := clone(old)
	found := t.narrowCluster(r, c)
	if found == "" {
		return none
	}
	t.saveNarrowed(old, r)
	return repetition("cluster", r.Project, r.Name, found)
}

func (t *tx) narrowCluster(r *model.Reservation, c model.AccessChange) (found string) {
	var had bool
	switch g := c.Grant; g.Kind {
	case model.GrantAccount, model.GrantHolder, model.GrantSudo, model.GrantKey:
		return t.narrowAccount(r, g)
	case model.GrantReach:
		return narrowReach(&r.Spec.Reach, &r.Spec.ReachFrom, g.Item, c.Left.Rules)
	case model.GrantPort:
		r.Spec.Expose, had = without(r.Spec.Expose, func(ports string) bool { return ports == g.Item })
		found = "the port " + g.Item + " was closed"
	case model.GrantShare:
		r.Spec.Shares, had = without(r.Spec.Shares, func(m api.ShareMount) bool { return m.Name == g.Item })
		found = "the share " + g.Item + " was taken away"
	case model.GrantCode:
		r.Codes, had = without(r.Codes, func(k model.Code) bool { return codeGrant(r, k) == g })
		found = "the one-time code of " + g.Account + " was used or revoked"
	case model.GrantAllMembers:
		had = r.Spec.AllMembers
		r.Spec.AllMembers = false
		found = "not every member had an account"
	case model.GrantOpening:
		left := model.Access{Weekly: min(r.Access.Weekly, c.Left.Opening.Weekly), After: min(r.Access.After, c.Left.Opening.After)}
		had = left != r.Access
		r.Access = left
		found = "the time for which its people may open it was cut"
	}
	if !had {
		return ""
	}
	return found
}

func (t *tx) narrowAccount(r *model.Reservation, g model.Grant) (found string) {
	i := slices.IndexFunc(r.Spec.Users, func(u api.User) bool { return u.Name == g.Account })
	if i < 0 || !slices.Contains(userGrants(r, &r.Spec.Users[i]), g) {
		return ""
	}
	r.Spec.Users = slices.Clone(r.Spec.Users)
	u := &r.Spec.Users[i]
	found = "the account " + u.Name + " was removed"
	switch g.Kind {
	case model.GrantSudo:
		u.Admin = false
		return "sudo was taken from " + u.Name
	case model.GrantKey:
		u.Keys, _ = without(u.Keys, func(k string) bool { return sshKeyDigest(k) == g.Item })
		if link, _ := get(t.reader, tabLinks, key(r.Course(), u.Name)); len(u.Keys) == 0 && link.Code != "" {
			u.Link = true
		}
		if hasWayIn(u) {
			return "an ssh key of " + u.Name + " was removed"
		}
		found = "the account " + u.Name + " lost all its earlier keys"
	}
	r.Spec.Users, _ = without(r.Spec.Users, func(u api.User) bool { return u.Name == g.Account })
	return found
}

// hasWayIn reports whether an account has a key, or needs none of its own.
func hasWayIn(u *api.User) bool {
	followsProfile := u.Member != "" && !u.OwnKeys
	return len(u.Keys) > 0 || u.Link || followsProfile
}

// saveNarrowed saves a reservation that allows less than before. Unlike an owner's change it cannot be refused: a
// node that its host cannot close is withheld.
func (t *tx) saveNarrowed(old, r *model.Reservation) {
	r.Left, r.Users = leftAfter(old, r.Spec), accountsAfter(r.Users, r.Spec)
	t.recordAccounts(old, r)
	newNeeds := r.Live() && t.markNeeds(r)
	if newNeeds {
		t.replaceBookings(r)
	}
	if r.Running() {
		t.reconfigure(changedFor(old, r))
	}
	t.rewrite(r)
	if r.Placed() {
		t.touchAll(r.ID)
	}
	if newNeeds {
		for _, host := range t.involved(r.ID) {
			t.noteShort(host)
		}
	}
}
