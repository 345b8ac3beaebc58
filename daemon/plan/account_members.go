package plan

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// bindOwn returns an account as a member's if it is evidently for the member who asks for it. first says
// that it stands where vcnctl and the forms put the account of whoever books.
func bindOwn(v *fsm.View, project, asker string, u api.User, first bool) api.User {
	p, ok := v.AccountHolder(project, asker)
	if !ok || u.Member != "" || len(u.Keys) == 0 && !u.Link {
		return u
	}
	if colleague, ok := v.PersonByAccount(u.Name); ok && u.KeysAmong(colleague.Keys) {
		first = false
	}
	nobodyElse := u.Person == api.Identity{} || u.Person == api.Identity{Name: p.Shown(), Mail: p.Mail}
	own := u.KeysAmong(p.Keys) || nobodyElse && (u.Name == p.Account || first && u.Admin) || p.Mail != "" && strings.EqualFold(u.Person.Mail, p.Mail)
	if own {
		u.Member, u.OwnKeys = asker, len(u.Keys) > 0 && !u.KeysAmong(p.Keys)
	}
	return u
}

// withMembers returns the accounts of a new reservation, in which those of members are resolved.
func withMembers(v *fsm.View, spec api.Spec, owner string) ([]api.User, error) {
	users := slices.Clone(spec.Users)
	for i, u := range users {
		users[i] = bindOwn(v, spec.Project, owner, u, false)
	}
	var err error
	if spec.Users, err = resolveMembers(v, spec.Project, users); err != nil {
		return nil, err
	}
	if len(spec.Users) > 0 && !slices.ContainsFunc(spec.Users, func(u api.User) bool { return u.Member == owner }) {
		spec.Users[0] = bindOwn(v, spec.Project, owner, spec.Users[0], true)
	}
	unbooked := &model.Reservation{Project: spec.Project, Spec: spec}
	unbooked.Spec.Users = nil
	if unbooked.Spec.Users, err = nameMembers(v, unbooked, spec.Users); err != nil {
		return nil, err
	}
	return withAllMembers(v, unbooked)
}

// resolveMembers gives each account that names a member the person's id and keys.
func resolveMembers(v *fsm.View, project string, users []api.User) ([]api.User, error) {
	users = slices.Clone(users)
	var errs []api.FieldError
	for i := range users {
		if len(errs) == api.FieldErrorsMax {
			break
		}
		u, at := &users[i], fmt.Sprintf("users[%d]", i)
		byName := u.Member == ""
		u.OwnKeys = u.OwnKeys && !byName
		if byName && (len(u.Keys) > 0 || u.Link) {
			continue
		}
		if byName {
			u.Member = v.MemberNamed(project, u.Name)
		}
		switch p, ok := v.AccountHolder(project, u.Member); {
		case !ok && byName:
			errs = append(errs, api.WrongField(at+".keys", "",
				api.Textf("at least one ssh public key, or a personal link%s, because no member of project %s has the account name %s%s",
					api.Hint("link: true"), project, u.Name, api.Hint("vcnctl member list"))))
		case !ok:
			errs = append(errs, api.FieldError{Field: at + ".member", Value: u.Member, Want: "the id of a member or a manager of project " + project})
		case !u.OwnKeys:
			u.Keys = p.Keys
		}
	}
	if len(errs) > 0 {
		return nil, invalid("", api.Short(errs))
	}
	return users, nil
}

// withAllMembers returns the accounts of a reservation with those of all members, if it names them all.
func withAllMembers(v *fsm.View, r *model.Reservation) ([]api.User, error) {
	users, full := v.AccountsDue(r)
	want := ""
	switch {
	case full:
		want = fmt.Sprintf("members by their names: a cluster has at most %d accounts, and project %s has more members", api.AccountsMax, r.Project)
	case len(users) == 0:
		want = "also an account in users: no member of project " + r.Project + " has an account name in a profile yet"
	case slices.Contains(r.Spec.Rolls, fixedUsers) && (r.Spec.AllMembers || slices.ContainsFunc(users, func(u api.User) bool { return u.Member != "" })):
		return nil, invalid("", []api.FieldError{{Field: "rolls", Value: fixedUsers, Want: "a version that can remove the accounts of members: leave the version out"}})
	default:
		return users, nil
	}
	return nil, invalid("", []api.FieldError{{Field: "allMembers", Value: "true", Want: want}})
}

// memberAccounts resolves the accounts that a change gives to members. A member's account stays the
// member's: with other keys it would outlast the membership.
func (w *changePlan) memberAccounts(asker string) (err error) {
	all := w.r.Spec.AllMembers
	if w.ch.AllMembers != nil {
		all = *w.ch.AllMembers
	}
	users := slices.Clone(w.ch.Users)
	for i, u := range users {
		switch had, ok := w.r.Account(u.Name); {
		case !ok:
			users[i] = bindOwn(w.v, w.r.Project, asker, u, false)
		case w.v.JoinsByTakenName(&w.r, u, asker):
			users[i].Member = asker
		case had.OwnKeys && (u.Member == "" || u.Member == had.Member):
			users[i].Member, users[i].OwnKeys = had.Member, len(u.Keys) > 0
		}
	}
	for _, had := range w.r.Spec.Users {
		if had.Member == "" {
			continue
		}
		if all && slices.Contains(w.ch.RemoveUsers, had.Name) {
			return w.conflict("all members of its project have an account, and "+had.Name+" is one",
				wording.Do("the account ends when its member leaves the project"),
				wording.Run("or the cluster's owner, a co-owner or a manager ends that rule too", "user remove "+w.r.Name+" "+had.Name+" --all-members"))
		}
		switch i := slices.IndexFunc(users, func(u api.User) bool { return u.Name == had.Name && u.Member == "" }); {
		case i < 0:
		case len(users[i].Keys) == 0 || users[i].KeysAmong(had.Keys):
			users[i].Member = had.Member
		default:
			return w.conflict("the account "+had.Name+" is a member's, and has the keys of that person's profile", wording.Do("its owner changes the keys in the profile"))
		}
	}
	if w.ch.Users, err = resolveMembers(w.v, w.r.Project, users); err != nil {
		return err
	}
	return w.nameMembers()
}

// allMembers notes whether all members are named, and adds the accounts that this brings.
func (w *changePlan) allMembers() error {
	spec := &w.cmd.Spec
	w.note("allMembers", fmt.Sprint(w.r.Spec.AllMembers), fmt.Sprint(spec.AllMembers), api.HowInPlace, "")
	if !spec.AllMembers || w.r.Spec.AllMembers {
		return nil
	}
	changed := w.r
	changed.Spec = *spec
	users, err := withAllMembers(w.v, &changed)
	for _, u := range users {
		if !changed.HasAccount(u.Name) {
			w.ch.Users, spec.Users = append(w.ch.Users, u), append(spec.Users, u)
		}
	}
	return err
}

// SyncAccounts asks that the accounts of a reservation match the members of its project.
type SyncAccounts struct{ ID string }

func (a *SyncAccounts) propose(r *round) (*Proposal, error) {
	v := r.state.View()
	res, _ := v.Reservation(a.ID)
	users, behind := v.AccountsBehind(&res)
	if !behind {
		return nil, ErrNothingToDo
	}
	cmd := fsm.AccountsFollow{ID: res.ID}
	fresh := slices.DeleteFunc(users, func(u api.User) bool { return res.HasAccount(u.Name) })
	if res.Running() && len(fresh) > 0 {
		res.Users = fsm.Accounts(api.Spec{Users: fresh})
		var err error
		if cmd.Binding, err = r.accountSecrets(&res); err != nil {
			return nil, err
		}
		cmd.For = accountNames(&res)
	}
	return r.keep(nil, nil).with(cmd), nil
}
