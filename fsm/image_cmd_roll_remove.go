package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// RollRemove removes an added roll that nobody needs. To do it again changes nothing.
type RollRemove struct {
	Name, Version, By string
	Project           string `json:",omitempty"` // removes only what is this project's; empty: anything
}

var _ = register[RollRemove](TypeRollRemove)

func (c RollRemove) apply(t *tx) error {
	r, ok := first[model.AddedRoll](t.reader, tabAddedRolls, "id", key(c.Name, c.Version))
	if row, known := t.rollRow(c.Name + "@" + c.Version); !ok && known && row.Digest == "" {
		return nil // it was removed before
	}
	if !ok || c.Project != "" && r.Project != c.Project {
		return fmt.Errorf("added roll %q@%q: %w", c.Name, c.Version, ErrNotFound)
	}
	if user := t.rollUser(r); user != "" {
		return fmt.Errorf("%w: %s by %s", ErrRollUsed, r.ID(), user)
	}
	t.del(tabAddedRolls, r)
	t.put(tabRolls, &model.Roll{Name: r.Name, Version: r.Version, Registered: t.now}) // see checkRolls
	t.abandonImages(r.ID())
	t.emitForProject(r.Project, event.RollRemoved{Name: r.Name, Version: r.Version, By: actorOf(c.By)})
	return nil
}
