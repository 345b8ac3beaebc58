package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
)

// ErrLimit says that a limit of the project refuses a command. The error is a *LimitError.
var ErrLimit = errors.New("beyond the project's limits")

// LimitQuota is the Limit of a LimitError that the project's quota causes.
const LimitQuota = "quota"

// LimitError says which limit of a project refuses a command, and what is short.
type LimitError struct {
	Project string
	Limit   string
	Reason  string // for people; it begins with a verb, such as "needs"
	Member  string // whose own budget it is; empty for a limit of the project
	// Storage is nil unless the quota of storage refuses.
	Storage *StorageShortage
}

// StorageShortage says when a project's quota has too little storage left.
type StorageShortage struct {
	Project string
	At      time.Time // zero: always
}

func (e *LimitError) Error() string {
	return fmt.Sprintf("beyond the %s of project %s: it %s", e.Limit, e.Project, e.Reason)
}

func (e *LimitError) Unwrap() error { return ErrLimit }

// enforce runs after each command, and reads what the command has written. It brings the lines of projects
// up to their rows. If the command has asked hosts for room, it also returns a *LimitError where a project
// holds more than before and more than it may, or overdraws a budget. Commands that ask for nothing, such as
// reports and the passing of time, are never refused.
func (t *tx) enforce() error {
	if t.count(tabProjects) == 0 && !slices.ContainsFunc(t.writes, func(w write) bool { return w.table.name == tabProjects.name() }) {
		return nil
	}
	for _, c := range t.projectChanges() {
		if c.redraw {
			t.redraw(c.name)
		} else if p, ok := t.limited(c.name); ok {
			had, want := c.shares()
			if err := t.reshare(p, had, want); err != nil {
				return err
			}
		}
		if t.asks && !t.approved {
			if err := t.debit(c); err != nil {
				return err
			}
		}
	}
	return nil
}

// projectChange is what one command has written of one project.
type projectChange struct {
	name   string
	redraw bool    // the project's own row was written
	rows   []write // of sharers, each once: as it was before the command, and as it is now
}

// shares returns what the rows held before the command, and what they hold now.
func (c *projectChange) shares() (had, want model.Share) {
	for _, w := range c.rows {
		if w.old != nil {
			had = had.Plus(w.old.(sharer).Share())
		}
		if w.row != nil {
			want = want.Plus(w.row.(sharer).Share())
		}
	}
	return had, want
}

// projectChanges sorts the command's writes by project.
func (t *tx) projectChanges() (out []*projectChange) {
	of := func(name string) *projectChange {
		i := slices.IndexFunc(out, func(c *projectChange) bool { return c.name == name })
		if i < 0 {
			i, out = len(out), append(out, &projectChange{name: name})
		}
		return out[i]
	}
	seen := map[rowKey]int{} // index in rows; a merge may give a row to another project
	for _, w := range t.writes {
		switch row := cmp.Or(w.row, w.old).(type) {
		case *model.Project:
			of(row.Name).redraw = true
		case sharer:
			c, id := of(row.ProjectName()), rowKey{w.table.name, key(row.ProjectName()) + w.table.indexes[0].key(row)}
			if i, again := seen[id]; again {
				c.rows[i].row = w.row
			} else {
				seen[id], c.rows = len(c.rows), append(c.rows, w)
			}
		}
	}
	return out
}
