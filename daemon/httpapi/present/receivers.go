package present

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/daemon/notice"
	"vcn/daemon/rights"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// ownerInProject is the key of Presenter.receivers.
type ownerInProject struct{ project, owner string }

// owners returns the name of an object's owner, and its co-owners.
func (pr *Presenter) owners(o caller.Ownership) (name string, coOwners []api.CoOwner) {
	for _, id := range o.CoOwners {
		coOwners = append(coOwners, api.CoOwner{ID: id})
		if !pr.hidesPeople(o.Project) {
			coOwners[len(coOwners)-1].Name = rights.PersonName(pr.v, id)
		}
	}
	if pr.reader != nil {
		name = pr.OwnerName(o.Owner, *pr.reader)
	}
	return name, coOwners
}

// addPeople adds the owners, the reader's rights, and the receivers of mail. It names people and not their addresses.
func (pr *Presenter) addPeople(out *api.Reservation, r *model.Reservation) {
	o := pr.v.OwnershipOf(r)
	out.Owner = o.Owner
	out.OwnerName, out.CoOwners = pr.owners(o)
	if pr.reader != nil {
		out.May = rights.OnCluster(pr.v, *pr.reader, r)
	}
	out.Receivers = slices.Clone(pr.receiverNames(ownerInProject{r.Project, r.Owner}))
	for _, id := range o.CoOwners {
		if p, _ := pr.v.Person(id); notice.Address(&p) != "" {
			out.Receivers = append(out.Receivers, cmp.Or(p.Name, p.Account, p.ID))
		}
	}
	if address := notice.Subscriber(pr.v, r); address != "" {
		if pr.hidesPeople(r.Project) {
			address = "a further address"
		}
		out.Receivers = append(out.Receivers, address)
	}
}

// receiverNames returns the names of the people who get mail for an owner. It keeps its answers, because a search for
// managers reads all members.
func (pr *Presenter) receiverNames(of ownerInProject) []string {
	names, known := pr.receivers[of]
	if known {
		return names
	}
	for _, p := range notice.Answerable(pr.v, of.project, of.owner) {
		if notice.Address(&p) != "" {
			names = append(names, cmp.Or(p.Name, p.Account, p.ID))
		}
	}
	if pr.receivers == nil {
		pr.receivers = map[ownerInProject][]string{}
	}
	pr.receivers[of] = names
	return names
}
