package fsm

import (
	"vcn/api/event"
	"vcn/fsm/model"
)

// RollsRegister records the rolls the leader knows.
type RollsRegister struct{ Rolls []model.Roll }

var _ = register[RollsRegister](TypeRollsRegister)

// apply keeps what is the same, adds what is new, and replaces a roll whose
// content changed under the same version: recipes are named by content, so
// nothing built before changes its meaning, but people should know.
func (c RollsRegister) apply(t *tx) error {
	for _, r := range c.Rolls {
		if r.Name == "" || r.Version == "" || r.Digest == "" {
			return invalid("roll %q@%q with digest %q", r.Name, r.Version, r.Digest)
		}
		old, had := first[model.Roll](t.reader, tabRolls, "id", key(r.Name, r.Version))
		if had && old.Digest == r.Digest {
			continue
		}
		r.Registered = t.now
		t.put(tabRolls, &r)
		if had {
			t.emit("", "", event.RollChanged{Name: r.Name, Version: r.Version})
		} else {
			t.emit("", "", event.RollRegistered{Name: r.Name, Version: r.Version})
		}
	}
	return nil
}
