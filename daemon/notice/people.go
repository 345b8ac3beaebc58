package notice

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Address returns where a person gets mail, or "". An invited person has an address only if it was the name in the invitation.
func Address(p *model.Person) string {
	if _, name, _ := strings.Cut(p.Subject, "/"); p.Issuer == api.IssuerInvited && strings.Contains(name, "@") {
		return name
	}
	return p.Mail
}

// Managers returns the managers of a project, by id. The empty name has none.
func Managers(v *fsm.View, project string) (managers []model.Person) {
	if project == "" {
		return nil
	}
	for _, s := range v.Roster(project) {
		if s.Role == api.RoleManager {
			managers = append(managers, s.Person)
		}
	}
	slices.SortFunc(managers, func(a, b model.Person) int { return strings.Compare(a.ID, b.ID) })
	return managers
}

// Answerable returns the people who are told about what an owner has in a project. That is the owner, or the member who
// made the owning token. The managers stand in if there is no such person, or if that person has left or has no address.
func Answerable(v *fsm.View, project, owner string) []model.Person {
	if token, ok := v.TokenByID(owner); ok {
		owner = token.Maker
	}
	p, known := v.Person(owner)
	if !known || !mayChange(v, project, &p) {
		return Managers(v, project)
	}
	if Address(&p) != "" {
		return []model.Person{p}
	}
	return withPeople([]model.Person{p}, Managers(v, project))
}

// People returns who is told without any setting. That includes the operators if the notice is ForOperators.
func (n *Notice) People() []model.Person {
	people, unreachable := n.answerable()
	if unreachable {
		people = withPeople(people, n.v.Operators())
	}
	requester := n.soleRequester()
	return slices.DeleteFunc(people, func(p model.Person) bool { return p.ID == requester })
}

// ForOperators reports whether the site's operators get the notice, because an owner needs it and no other address gets it.
// An example is a cluster that a token has booked in a project without managers.
func (n *Notice) ForOperators() bool {
	_, unreachable := n.answerable()
	return unreachable
}

// isFor reports whether People has a person, whose role in the notice's project is given.
func (n *Notice) isFor(p *model.Person, role api.ProjectRole) bool {
	// Only operators and managers stand in for other people. This check is much cheaper than People.
	if !p.Operator && role != api.RoleManager {
		owners, coOwners := n.owners()
		mayMeanPerson := func(id string) bool { return id == p.ID || caller.Ownership{Owner: id}.OfProject() }
		if !slices.ContainsFunc(slices.Concat(owners, coOwners, n.Concerns), mayMeanPerson) {
			return false
		}
	}
	return slices.ContainsFunc(n.People(), func(q model.Person) bool { return q.ID == p.ID })
}

// answerable returns the people who are answerable for the notice's cluster or volume, with their co-owners, apart from an
// owner who asked for the event. It also reports whether the notice is meant for somebody, and would reach no mail address.
func (n *Notice) answerable() (people []model.Person, unreachable bool) {
	if !n.concernsOwners() {
		return nil, false
	}
	requester := n.soleRequester()
	owners, coOwners := n.owners()
	owners = slices.DeleteFunc(owners, func(owner string) bool { return owner != "" && owner == requester })
	for _, owner := range owners {
		people = withPeople(people, Answerable(n.v, n.ProjectID(), owner))
	}
	for _, id := range slices.Concat(coOwners, n.Concerns) {
		if p, isPerson := n.v.Person(id); isPerson && mayChange(n.v, n.ProjectID(), &p) {
			people = withPeople(people, []model.Person{p})
		} else if (caller.Ownership{Owner: id}).OfProject() && id != requester {
			people = withPeople(people, Answerable(n.v, n.ProjectID(), id))
		}
	}
	if n.aboutProject() { // only operators suspend projects, so they need not stand in for missing managers
		return people, false
	}
	informed := slices.ContainsFunc(people, func(p model.Person) bool { return Address(&p) != "" || p.ID == requester })
	return people, len(owners) > 0 && !informed && n.Subscribed().Mail == ""
}

func mayChange(v *fsm.View, project string, p *model.Person) bool {
	role := v.RoleIn(project, p.ID)
	return p.Operator || role == api.RoleMember || role == api.RoleManager
}

// withPeople appends those of more who are not in people yet.
func withPeople(people, more []model.Person) []model.Person {
	for _, p := range more {
		if !slices.ContainsFunc(people, func(q model.Person) bool { return q.ID == p.ID }) {
			people = append(people, p)
		}
	}
	return people
}

// Subscriber returns a reservation's notify.mail, or "". The address of an owner who has left the project does not count.
func Subscriber(v *fsm.View, r *model.Reservation) string {
	if r.Spec.Notify == nil {
		return ""
	}
	owner, known := v.Person(r.Owner)
	hasLeft := known && !owner.Operator && v.RoleIn(r.Project, owner.ID) == ""
	if hasLeft && strings.EqualFold(r.Spec.Notify.Mail, Address(&owner)) {
		return ""
	}
	return r.Spec.Notify.Mail
}
