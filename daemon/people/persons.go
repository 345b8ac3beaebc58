package people

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/refusal"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/spelling"
)

// candidatesMax bounds the people that a refusal proposes.
const candidatesMax = 8

// List returns everybody who has logged in, was added to a project, or was removed, by name.
func (svc *Service) List() (people []api.Person) {
	v := svc.leader.View()
	names := map[string]string{} // by id
	for _, p := range v.AllPeople() {
		shown := showPerson(v, &p)
		people, names[shown.ID] = append(people, shown), strings.ToLower(shown.Shown())
	}
	slices.SortStableFunc(people, func(a, b api.Person) int { return cmp.Compare(names[a.ID], names[b.ID]) })
	return people
}

// Person returns the person whom a text names, with all that they have.
func (svc *Service) Person(who caller.Caller, text string) (api.PersonDetail, error) {
	v := svc.leader.View()
	p, err := svc.findPerson(v, text)
	if problem, ok := errors.AsType[*api.Problem](err); ok && problem.Code == api.CodeNotFound {
		p, err = svc.findAmong(v.PeopleAndInvitees(), text)
	}
	if err != nil {
		return api.PersonDetail{}, err
	}
	detail := svc.personDetail(v, &p)
	svc.addHistory(&detail, v, &p)
	// Anybody can put a colleague's public key into the own profile, and would learn where that one has accounts.
	detail.KeysIn = slices.DeleteFunc(detail.KeysIn, func(a api.PersonAccount) bool { return !who.May(caller.ReadPeople, a.Project) })
	detail.Clusters = slices.DeleteFunc(detail.Clusters, func(c api.PersonCluster) bool { return !who.Sees(c.Project) })
	detail.OtherHomes = slices.DeleteFunc(detail.OtherHomes, func(h api.PersonHome) bool { return !who.Sees(h.Project) })
	detail.Deleted = slices.DeleteFunc(detail.Deleted, func(h api.DeletedHome) bool { return !who.Sees(h.Project) })
	return detail, nil
}

// RemovePerson takes all access from a person, which cancels their runs that have not begun. With dryRun it does that
// to a copy of the state.
func (svc *Service) RemovePerson(ctx context.Context, who caller.Caller, text string, dryRun bool) (api.PersonRemoval, error) {
	before := svc.leader.View()
	p, err := svc.findPerson(before, text)
	if err != nil {
		return api.PersonRemoval{}, err
	}
	cmd, trial := fsm.PersonRemove{Person: p.ID, By: who.Name}, before.DryRun()
	if err = trial.Apply(cmd, svc.leader.Now()); err == nil && !dryRun {
		err = svc.leader.Apply(ctx, cmd)
	}
	switch {
	case errors.Is(err, fsm.ErrLastOperator):
		return api.PersonRemoval{}, refusal.New(api.CodeConflict, p.Shown()+" is not removed: "+fsm.ErrLastOperator.Error(),
			"let another operator log in first, or make a token that is nobody's: run vcnd token as root on a voter")
	case err != nil:
		return api.PersonRemoval{}, svc.leader.Problem(err)
	}
	return api.PersonRemoval{DryRun: dryRun, Person: svc.personDetail(before, &p), Cancelled: cancelledRuns(before, trial.View(), p.ID),
		Leaves: remaindersAtSite(before, trial.View(), &p)}, nil
}

// cancelledRuns returns the runs that were booked in one state and are cancelled in a later one, if they belong to a
// person or need that person's account.
func cancelledRuns(before, after *fsm.View, person string) (cancelled []api.PersonBooking) {
	p, _ := before.Person(person)
	isCancelled := func(r *model.Reservation) bool {
		if r.Spec.Run == nil || r.Placed() {
			return false
		}
		now, _ := after.Reservation(r.ID) // the state keeps only its latest cancellations
		isTheirs := before.OwnershipOf(r).Owner == person || runsAs(r, &p)
		return !isBooked(&now) && isTheirs
	}
	for _, b := range before.BookedWhere(isCancelled) {
		cancelled = append(cancelled, showBooking(b))
	}
	return cancelled
}

// isBooked reports whether a reservation exists and has not begun to end.
func isBooked(r *model.Reservation) bool { return r.ID != "" && r.TakesCodes() }

// AdmitPerson lets a removed person log in again. For anybody else it writes nothing.
func (svc *Service) AdmitPerson(ctx context.Context, who caller.Caller, text string) (api.Person, error) {
	v := svc.leader.View()
	p, err := svc.findPerson(v, text)
	if _, removed := v.PersonBar(p.ID); removed {
		err = svc.leader.Apply(ctx, fsm.PersonAdmit{Person: p.ID, By: who.Name})
	}
	return showPerson(svc.leader.View(), &p), svc.leader.Problem(err)
}

// findPerson returns the one person of the site whom a text names.
func (svc *Service) findPerson(v *fsm.View, text string) (model.Person, error) {
	return svc.findAmong(v.AllPeople(), text)
}

// findAmong returns the one of some people whom a text names. An id or a subject comes before what people choose themselves.
func (svc *Service) findAmong(people []model.Person, text string) (model.Person, error) {
	// The bar of somebody whose record is erased has only the id that follows from the subject.
	ids := []string{text, fsm.PersonID(svc.issuer, text), fsm.PersonID(api.IssuerInvited, text)}
	isNamed := func(name string) bool { return strings.EqualFold(name, text) }
	var identified, named []model.Person
	for _, p := range people {
		switch {
		case slices.Contains(ids, p.ID), text != "" && p.Subject == text:
			identified = append(identified, p)
		case slices.ContainsFunc(namesOf(&p), isNamed):
			named = append(named, p)
		}
	}
	found := identified
	if len(found) == 0 {
		found = named
	}
	switch len(found) {
	case 0:
		p := refusal.Advise(api.CodeNotFound, fmt.Sprintf("nobody is known as %.100q", text), wording.Listed("person list"))
		similar := slices.DeleteFunc(slices.Clone(people), func(other model.Person) bool { return !resembles(text, namesOf(&other)) })
		p.Reasons = candidates(similar, "did you mean %s?")
		return model.Person{}, p
	case 1:
		return found[0], nil
	}
	p := refusal.New(api.CodeConflict, fmt.Sprintf("%d people are known as %.100q", len(found), text), "name one by the id")
	p.Reasons = candidates(found, "%s")
	return model.Person{}, p
}

func namesOf(p *model.Person) []string {
	return slices.DeleteFunc([]string{p.Account, p.Mail, p.Name, p.Subject}, func(name string) bool { return name == "" })
}

// resembles reports whether a text is a part of some name, or nearly that name.
func resembles(text string, names []string) bool {
	isPart := func(name string) bool { return strings.Contains(strings.ToLower(name), strings.ToLower(text)) }
	return slices.ContainsFunc(names, isPart) || spelling.Nearest(text, names) != ""
}

// candidates describes each of some people in a format, so that they can be told apart.
func candidates(people []model.Person, format string) (lines []string) {
	for _, p := range people[:min(len(people), candidatesMax)] {
		lines = append(lines, fmt.Sprintf(format, fmt.Sprintf("%s (%s)", p.ID, strings.Join(slices.Compact(namesOf(&p)), ", "))))
	}
	if more := len(people) - candidatesMax; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return lines
}
