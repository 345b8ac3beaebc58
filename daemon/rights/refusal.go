package rights

import (
	"cmp"
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/internal/caller"
)

// verbs complete the sentence "only its owner can …". An action without an entry counts as a change.
var verbs = map[caller.Action]string{
	caller.Release:      "end it",
	caller.Invite:       "give out accounts",
	caller.ManageLinks:  "manage its personal links",
	caller.Power:        "stop and start its nodes and programs",
	caller.Reinstall:    "reinstall and update its nodes",
	caller.ReadConsole:  "read its consoles",
	caller.OpenConsole:  "open its consoles",
	caller.ReadJobs:     "list its jobs without having an account there",
	caller.UseAccount:   "work as an account that is not their own",
	caller.DeleteVolume: "delete it",
	caller.EraseVolume:  "erase it",
	caller.ManageRolls:  "remove or replace it",
	caller.HandOver:     "hand it over",
	caller.NameCoOwners: "name co-owners",
}

// Check refuses an action on an object that is not the caller's. name is what the refusal calls the object.
func Check(v *fsm.View, who caller.Caller, a caller.Action, name string, o caller.Ownership) error {
	if who.Entitled(a, o) {
		return nil
	}
	return notOwn(v, who, a, name, o)
}

func notOwn(v *fsm.View, who caller.Caller, a caller.Action, name string, o caller.Ownership) *api.Problem {
	verb, owner := cmp.Or(verbs[a], "change it"), OwnerName(v, o)
	askManager := wording.Do("ask a manager of project " + o.Project)
	switch {
	case o.OfProject() && who.Person == "":
		return forbidden(fmt.Sprintf("%s belongs to project %s, and a token needs the role manager to %s", name, o.Project, verb), askManager)
	case a == caller.NameCoOwners, a == caller.ManageRolls: // rolls and images have no co-owners
		return forbidden(fmt.Sprintf("%s belongs to %s, and only its owner and managers can %s", name, owner, verb), askOwner(v, o, "do it"))
	}
	return forbidden(fmt.Sprintf("%s belongs to %s, and only its owner, its co-owners and managers can %s", name, owner, verb),
		askOwner(v, o, "do it, or to make you a co-owner"))
}

// askOwner advises to ask whoever can help. request completes "ask … to".
func askOwner(v *fsm.View, o caller.Ownership, request string) api.Remedy {
	if _, isMember := v.AccountHolder(o.Project, o.Owner); !isMember {
		return wording.Do("ask a manager of project " + o.Project + " to " + request)
	}
	return wording.Do("ask " + OwnerName(v, o) + " or a manager of project " + o.Project + " to " + request)
}

// OwnerName returns what messages call the owner of an object.
func OwnerName(v *fsm.View, o caller.Ownership) string {
	if o.OfProject() {
		return "project " + o.Project
	}
	return PersonName(v, o.Owner)
}

// PersonName returns what messages call a person.
func PersonName(v *fsm.View, id string) string {
	p, _ := v.Person(id)
	return cmp.Or(p.Shown(), "a former member")
}

func forbidden(detail string, remedies ...api.Remedy) *api.Problem {
	p := &api.Problem{Status: http.StatusForbidden, Title: http.StatusText(http.StatusForbidden), Code: api.CodeForbidden, Detail: detail}
	return p.Advise(remedies...)
}
