package plan

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// fixedUsers is the version of the roll users that cannot change accounts on a node that exists.
const fixedUsers = "users@1.0"

// HasFixedAccounts reports whether the nodes of a reservation cannot take a change of accounts.
func HasFixedAccounts(r *model.Reservation) bool {
	return r.Placed() && slices.Contains(r.Rolls, fixedUsers)
}

// accounts notes which accounts come, change and go.
func (w *changePlan) accounts() error {
	if len(w.ch.Users)+len(w.ch.RemoveUsers) == 0 {
		return nil
	}
	if w.ch.Rolls == nil && HasFixedAccounts(&w.r) {
		return w.conflict("its nodes were made with "+fixedUsers+", which cannot change accounts",
			wording.Do("add the account on every node by hand, or change the rolls, which makes every node anew"))
	}
	if err := w.accountsFit(); err != nil {
		return err
	}
	for _, u := range w.ch.Users {
		i := slices.IndexFunc(w.r.Spec.Users, func(had api.User) bool { return had.Name == u.Name })
		if i < 0 {
			w.note("users."+u.Name, "", accountText(u), api.HowInPlace, "every node gets the account within seconds, if it runs")
			continue
		}
		was := accountText(w.r.Spec.Users[i])
		if now := accountText(u); now != was || u.Person != w.r.Spec.Users[i].Person || u.Member != w.r.Spec.Users[i].Member || !slices.Equal(u.Keys, w.r.Spec.Users[i].Keys) {
			w.fields = append(w.fields, api.FieldChange{Field: "users." + u.Name, From: was, To: now, How: api.HowInPlace, Note: "sessions that are open go on"})
		}
	}
	for _, name := range w.ch.RemoveUsers {
		w.note("users."+name, "an account", "", api.HowInPlace, "its sessions and jobs end; its home stays")
	}
	return nil
}

// accountText describes an account.
func accountText(u api.User) string {
	out := []string{wording.Count(len(u.Keys), "key")}
	if u.HasProfileKeys() {
		out[0] += " from a member's profile"
	}
	if u.Link {
		out = append(out, "link")
	}
	if u.Admin {
		out = append(out, "admin")
	}
	return strings.Join(out, ", ")
}
