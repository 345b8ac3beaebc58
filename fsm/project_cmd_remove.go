package fsm

import (
	"fmt"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ProjectRemove removes a project that holds nothing, with its members, tokens and deleted volumes. Its history
// stays under another key: see project_former.go.
type ProjectRemove struct {
	Name string
	By   string `json:",omitempty"` // for people
}

const eventProjectRemoved = "project.removed"

var _ = register[ProjectRemove](TypeProjectRemove)

func (c ProjectRemove) apply(t *tx) error {
	if !t.HasProject(c.Name) {
		return fmt.Errorf("project %q: %w", c.Name, ErrNotFound)
	}
	if held := t.belongings(c.Name); len(held) > 0 {
		return fmt.Errorf("%w: project %s has %s", ErrProjectUsed, c.Name, strings.Join(held, ", "))
	}
	if err := t.setMembers(c.Name, nil); err != nil {
		return err
	}
	t.endInvitations(c.Name)
	if p, ok := t.project(c.Name); ok {
		t.del(tabProjects, p)
	}
	for _, k := range all(scan[model.Token](t.reader, tabTokens, "project", key(c.Name))) {
		t.del(tabTokens, k)
	}
	for _, row := range all(scan(t.reader, tabUIDs, "id", key(c.Name))) {
		t.del(tabUIDs, row)
	}
	owner := c.Name
	if t.has(projectHistory) {
		owner = t.freeName(c.Name, t.now)
		t.rekey(removals{c.Name: {{owner, Forever}}})
	}
	for _, v := range t.DeletedVolumes(owner) {
		if t.Copying(&v) {
			return fmt.Errorf("%w: project %s has the deleted volume %s, whose last copy is not whole yet", ErrProjectUsed, c.Name, v.Name)
		}
		t.deleteData(&v, model.Deletion{Cause: api.CauseAsked, Why: by("its project was removed", c.By), Purge: true})
	}
	t.emit("", "", event.ProjectRemoved{Project: c.Name, By: actorOf(c.By)})
	return nil
}
