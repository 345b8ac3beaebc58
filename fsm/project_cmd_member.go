package fsm

import (
	"errors"
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// MemberSet adds a person to a project, or replaces their row. A row without a role removes them.
type MemberSet struct {
	Member model.Member
	By     string `json:",omitempty"` // for people
	// KeepManager refuses the command if it would take the project's last manager. Only operators leave it unset.
	KeepManager bool `json:",omitempty"`
}

// ErrLastManager refuses a MemberSet with KeepManager.
var ErrLastManager = errors.New("the project would have no manager")

var _ = register[MemberSet](TypeMemberSet)

func (c MemberSet) apply(t *tx) error {
	m := c.Member
	if !t.HasProject(m.Project) {
		return fmt.Errorf("project %q: %w", m.Project, ErrNotFound)
	}
	if c.KeepManager && t.TakesLastManager(m) {
		return ErrLastManager
	}
	old, had := first[model.Member](t.reader, tabMembers, "id", key(m.Project, m.Person))
	if m.Role == "" {
		if !had {
			return fmt.Errorf("member %q: %w", m.Person, ErrNotFound)
		}
		t.del(tabMembers, old)
		t.emitForProject(m.Project, event.MemberRemoved{Project: m.Project, Person: t.memberName(old), By: actorOf(c.By)})
		return nil
	}
	if errs := (api.MemberRequest{Who: m.Person, Role: m.Role, Budgets: m.Budgets}).Validate(); len(errs) > 0 {
		return invalid("%s", errs[0])
	}
	if err := t.mayJoin(m.Person, m.Project); err != nil {
		return err
	}
	if !had && len(all(scan[model.Member](t.reader, tabMembers, "id", key(m.Project)))) >= api.MembersMax {
		return invalid("project %s has %d members, and can have no more", m.Project, api.MembersMax)
	}
	if _, stored := t.project(m.Project); !stored { // or the project would end with its last token
		t.beginProjectRow(m.Project)
		t.put(tabProjects, &model.Project{Name: m.Project, Created: t.now, Modified: t.index})
	}
	t.keepDefault(m.Person)
	t.put(tabMembers, &m)
	if had {
		t.emitForProject(m.Project, event.MemberChanged{Project: m.Project, Person: t.memberName(&m), Role: m.Role, By: actorOf(c.By)})
	} else {
		t.emitForProject(m.Project, event.MemberAdded{Project: m.Project, Person: t.memberName(&m), Role: m.Role, By: actorOf(c.By)})
	}
	return nil
}

// memberName returns how events call a member.
func (r reader) memberName(m *model.Member) string {
	if p, ok := first[model.Person](r, tabPeople, "id", key(m.Person)); ok {
		return p.Shown()
	}
	return m.Subject
}
