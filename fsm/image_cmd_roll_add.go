package fsm

import (
	"fmt"
	"strings"

	"vcn/api/event"
	"vcn/fsm/model"
)

// RollAdd adds a roll of an operator or a project. To add the same again changes nothing. The leader has checked the
// files and made the digest of them.
type RollAdd struct{ Roll model.AddedRoll }

var _ = register[RollAdd](TypeRollAdd)

func (c RollAdd) apply(t *tx) error {
	r := c.Roll
	if !validID(r.Name) || !validID(r.Version) || r.Digest == "" {
		return invalid("roll %q@%q with digest %q", r.Name, r.Version, r.Digest)
	}
	if r.Project != "" && !strings.HasPrefix(r.Name, r.Project+"-") {
		return invalid("roll %q of project %q: want a name that begins with the project's", r.Name, r.Project)
	}
	if n := len(r.Archive); n == 0 || n > model.RollArchiveBytesMax {
		return invalid("roll %s of %d bytes: want 1 to %d", r.ID(), n, model.RollArchiveBytesMax)
	}
	if row, ok := t.rollRow(r.ID()); ok && row.Digest != "" {
		if had, ok := first[model.AddedRoll](t.reader, tabAddedRolls, "id", key(r.Name, r.Version)); ok && had.Digest == r.Digest {
			return nil
		}
		return fmt.Errorf("%s: %w", r.ID(), ErrRollExists)
	}
	sum, own := len(r.Archive), len(r.Archive)
	for o := range scan[model.AddedRoll](t.reader, tabAddedRolls, "id", "") {
		sum += len(o.Archive)
		if o.Project == r.Project {
			own += len(o.Archive)
		}
	}
	if r.Project != "" && own > model.ProjectRollsBytesMax {
		return fmt.Errorf("%w: those of project %s would have %d bytes, at most %d", ErrRollRoom, r.Project, own, model.ProjectRollsBytesMax)
	}
	if sum > model.AddedRollsBytesMax {
		return fmt.Errorf("%w: all together would have %d bytes, at most %d", ErrRollRoom, sum, model.AddedRollsBytesMax)
	}
	r.Added = t.now
	t.put(tabAddedRolls, &r)
	t.put(tabRolls, &model.Roll{Name: r.Name, Version: r.Version, Digest: r.Digest, Registered: t.now})
	t.emitForProject(r.Project, event.RollAdded{Name: r.Name, Version: r.Version, By: actorOf(r.By)})
	return nil
}
