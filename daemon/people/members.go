package people

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/refusal"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// SetMember adds a person to a project, or changes their role or budgets. If nothing differs, it
// writes nothing.
func (svc *Service) SetMember(ctx context.Context, who caller.Caller, project string, req api.MemberRequest) (api.ProjectMember, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return api.ProjectMember{}, api.Invalid("invalid member", errs)
	}
	v := svc.leader.View()
	p, err := svc.whoIs(v, who, project, req.Who, req.Issuer)
	if err != nil {
		return api.ProjectMember{}, err
	}
	had := v.Standing(project, p.ID).Added
	m := model.Member{Project: project, Person: p.ID, Issuer: p.Issuer, Subject: p.Subject, Role: cmp.Or(req.Role, had.Role, api.RoleMember), Budgets: had.Budgets}
	if req.Budgets != nil {
		m.Budgets = req.Budgets
	}
	if p.ID == PersonBehind(svc.leader.View(), who) && !slices.Equal(m.Budgets, had.Budgets) {
		return api.ProjectMember{}, ownBudget()
	}
	if !sameMember(m, had) {
		err = svc.writeMember(ctx, who, &p, m)
	}
	return svc.memberAfter(v, project, p.ID), svc.MemberProblem(err)
}

// RemoveMember removes a person who was added to a project. It returns the role that a rule still gives them.
func (svc *Service) RemoveMember(ctx context.Context, who caller.Caller, project, name, issuer string) (api.ProjectMember, error) {
	v := svc.leader.View()
	found := slices.DeleteFunc(v.Roster(project), func(s fsm.Standing) bool { return match(&s.Person, name, issuer) == noMatch })
	if slices.ContainsFunc(found, func(s fsm.Standing) bool { return match(&s.Person, name, issuer) == byIdentity }) {
		found = slices.DeleteFunc(found, func(s fsm.Standing) bool { return match(&s.Person, name, issuer) != byIdentity })
	}
	switch {
	case len(found) == 0:
		return api.ProjectMember{}, refusal.Advise(api.CodeNotFound, fmt.Sprintf("project %s has no member %.100s", project, name), wording.Listed("member list"))
	case len(found) > 1:
		return api.ProjectMember{}, Ambiguous(name, len(found))
	}
	s := found[0]
	row, _ := v.Project(project)
	_, ruled := row.RuleFor(&s.Person)
	switch {
	case s.Added.Role == "":
		return api.ProjectMember{}, refusal.New(api.CodeConflict, fmt.Sprintf("nobody has added %s: the role %s comes from the group %s", s.Person.Shown(), s.Role, s.Group),
			"take the person out of that group at the provider, which counts from their next login; or ask an operator to change the project's rules")
	case s.Person.ID == PersonBehind(svc.leader.View(), who) && len(s.Added.Budgets) > 0 && ruled: // they would stay, without the budget
		return api.ProjectMember{}, ownBudget()
	}
	err := svc.writeMember(ctx, who, &s.Person, model.Member{Project: project, Person: s.Person.ID})
	return svc.memberAfter(v, project, s.Person.ID), svc.MemberProblem(err)
}

// writeMember commits the row of a person in a project. Only an operator may leave the project without a manager.
func (svc *Service) writeMember(ctx context.Context, who caller.Caller, p *model.Person, m model.Member) error {
	cmd := fsm.MemberSet{Member: m, By: who.Name, KeepManager: !who.May(caller.ManageMembers, caller.Site)}
	err := fsm.ErrLastManager
	if !cmd.KeepManager || !svc.leader.View().TakesLastManager(m) { // the state checks again, for concurrent requests
		err = svc.leader.Apply(ctx, cmd)
	}
	if errors.Is(err, fsm.ErrLastManager) {
		return refusal.Advise(api.CodeConflict, fmt.Sprintf("project %s would have no manager without %s", m.Project, p.Shown()),
			wording.Run("first give the role manager to somebody else who has logged in", "member add WHO --role manager --project "+m.Project),
			wording.Do("or ask an operator"))
	}
	return err
}

// memberAfter shows a person after a change. If it has taken their accounts, it adds what remains.
func (svc *Service) memberAfter(before *fsm.View, project, person string) api.ProjectMember {
	v := svc.leader.View()
	was, now := before.Standing(project, person), v.Standing(project, person)
	if roleEver(now) == "" {
		now.Person = was.Person
	}
	m := now.Shown()
	if m.Known && roleEver(was).Includes(api.RoleMember) && !roleEver(now).Includes(api.RoleMember) {
		for _, b := range cancelledRuns(before, v, person) {
			m.Leaves = append(m.Leaves, describeRemainder("cancelled", b.Project, b.Name, wording.Count(b.Dates, "run")))
		}
		m.Leaves = slices.DeleteFunc(append(m.Leaves, belongings(before, v, &was.Person)...), func(l api.Leftover) bool { return l.Project != project })
		for _, l := range remainders(v, project, was) {
			m.Remains = append(m.Remains, api.Remainder{Kind: l.Kind, Of: l.Of, Names: l.Names, Text: l.Text, Parts: l.Parts})
		}
	}
	return m
}

// ReplaceMembers makes a command replace the members of its project, if the list differs from them.
func (svc *Service) ReplaceMembers(v *fsm.View, cmd *fsm.ProjectSet, list []api.Member) error {
	project := cmd.Project.Name
	old, _ := v.Project(project)
	for i, rule := range cmd.Project.Groups {
		if hasUnseen(rule.Group) && !slices.Contains(old.Groups, rule) {
			return api.Invalid("invalid project", []api.FieldError{{Field: fmt.Sprintf("groups[%d].group", i), Value: rule.Group, Want: errUnseen.Error()}})
		}
	}
	var members []model.Member
	for i, m := range list {
		p, err := svc.bySubject(v, m.Issuer, m.Subject)
		if err != nil {
			return api.Invalid("invalid project", []api.FieldError{{Field: fmt.Sprintf("members[%d].subject", i), Value: m.Subject, Want: err.Error()}})
		}
		if _, removed := v.PersonBar(p.ID); removed {
			return api.Invalid("invalid project", []api.FieldError{api.WrongField(fmt.Sprintf("members[%d].subject", i), m.Subject,
				api.Textf("nobody who was removed from the site; leave the person out, or let them in again%s", api.Hint("vcnctl person admit %s", p.ID)))})
		}
		members = append(members, model.Member{Project: project, Person: p.ID, Issuer: p.Issuer, Subject: p.Subject, Role: cmp.Or(m.Role, api.RoleMember), Budgets: m.Budgets})
	}
	slices.SortFunc(members, func(a, b model.Member) int { return cmp.Compare(a.Person, b.Person) })
	for i := 1; i < len(members); i++ {
		if members[i].Person == members[i-1].Person {
			return api.Invalid("invalid project", []api.FieldError{{Field: "members", Value: members[i].Subject, Want: "each person once"}})
		}
	}
	if list != nil && !slices.EqualFunc(members, v.Members(project), sameMember) {
		cmd.Members, cmd.SetMembers = members, true
	}
	return nil
}

func sameMember(a, b model.Member) bool {
	return a.Person == b.Person && a.Role == b.Role && slices.Equal(a.Budgets, b.Budgets)
}

// How well a text names a person.
const (
	noMatch    = iota
	byName     // which people may choose themselves
	byIdentity // the id, or the subject
)

func match(p *model.Person, text, issuer string) int {
	switch {
	case issuer != "" && issuer != p.Issuer:
	case text == p.ID || text == p.Subject:
		return byIdentity
	case issuer == "" && (strings.EqualFold(text, p.Name) || strings.EqualFold(text, p.Mail)):
		return byName
	}
	return noMatch
}

// whoIs returns the person whom a text names. A text that names no known person is the subject of
// somebody who has not logged in yet.
func (svc *Service) whoIs(v *fsm.View, who caller.Caller, project, text, issuer string) (model.Person, error) {
	var found []model.Person
	best := byName
	consider := func(p *model.Person) {
		switch m := match(p, text, issuer); {
		case m > best:
			best, found = m, []model.Person{*p}
		case m == best:
			found = append(found, *p)
		}
	}
	// A person who was invited to another project is none of a manager's business.
	hidden := func(p *model.Person) bool {
		return p.Issuer == api.IssuerInvited && !strings.HasPrefix(p.Subject, project+"/") && v.RoleIn(project, p.ID) == "" && !who.May(caller.ManageMembers, caller.Site)
	}
	for p := range v.EachPerson() {
		if (p.Only == "" || p.Only == project) && !hidden(p) {
			consider(p)
		}
	}
	for _, m := range v.Members(project) {
		if _, known := v.Person(m.Person); !known {
			consider(&model.Person{ID: m.Person, Issuer: m.Issuer, Subject: m.Subject})
		}
	}
	if len(found) > 1 {
		return model.Person{}, Ambiguous(text, len(found))
	}
	if len(found) == 1 {
		return found[0], nil
	}
	p, err := svc.bySubject(v, issuer, text)
	if hidden(&p) {
		err = errNoSubject
	}
	if err != nil {
		return p, api.Invalid("nobody is known by that name", []api.FieldError{{Field: "who", Value: text, Want: err.Error()}})
	}
	return p, nil
}

// bySubject returns the identity of a person. The error says what is wanted instead.
func (svc *Service) bySubject(v *fsm.View, issuer, subject string) (model.Person, error) {
	issuer = cmp.Or(issuer, svc.issuer)
	p := model.Person{ID: fsm.PersonID(issuer, subject), Issuer: issuer, Subject: subject}
	switch _, known := v.Person(p.ID); {
	case known:
	case hasUnseen(subject) || hasUnseen(issuer):
		return p, errUnseen
	case issuer == "" || issuer == api.IssuerInvited:
		return p, errNoSubject
	}
	return p, nil
}

// What is wanted instead of a subject.
var (
	errNoSubject = errors.New("somebody who has logged in, or a subject with the issuer of a provider; invite other people")
	errUnseen    = errors.New("no space at either end and no invisible character in a subject, an issuer or a group")
)

// hasUnseen reports whether a name differs from another that looks the same in a list.
func hasUnseen(name string) bool {
	return name != strings.TrimSpace(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// IsCalled reports whether a text is a person's id, subject, name, mail address or account name.
func IsCalled(p *model.Person, text string) bool {
	return match(p, text, "") != noMatch || text == p.Account
}

// Ambiguous refuses a text that names n people.
func Ambiguous(text string, n int) error {
	return refusal.New(api.CodeConflict, fmt.Sprintf("%d people are known as %.100s", n, text), "give the person's id, or the subject and the issuer")
}

func ownBudget() error {
	return &api.Problem{Status: http.StatusForbidden, Title: http.StatusText(http.StatusForbidden), Code: api.CodeForbidden,
		Detail: "people cannot change their own budgets", Next: "ask another manager, or an operator"}
}

// MemberProblem turns the state's refusal of a member into one for people.
func (svc *Service) MemberProblem(err error) error {
	switch {
	case errors.Is(err, fsm.ErrElsewhere):
		return refusal.New(api.CodeConflict, refusal.Reason(err), "invite the person to this project")
	case errors.Is(err, fsm.ErrInvalid):
		return api.Invalid(refusal.Reason(err), nil)
	}
	return svc.leader.Problem(err)
}
