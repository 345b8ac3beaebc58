package present

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/daemon/notice"
	"vcn/fsm/model"
)

// ownerInProject is the key of Presenter.receivers.
type ownerInProject struct{ project, owner string }

// addPeople adds the name of the owner, and the receivers of mail. It names people and not their addresses.
func (pr *Presenter) addPeople(out *api.Reservation, r *model.Reservation) {
	if pr.reader != nil {
		out.OwnerName = pr.OwnerName(r.Owner, *pr.reader)
	}
	out.Receivers = slices.Clone(pr.receiverNames(ownerInProject{r.Project, r.Owner}))
	if address := notice.Subscriber(pr.v, r); address != "" {
		if pr.hidesPeople(r.Project) {
			address = "a further address"
		}
		out.Receivers = append(out.Receivers, address)
	}
}

// receiverNames returns the names of the people who get mail for an owner. It keeps its answers, because a search for
// managers reads all people.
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
