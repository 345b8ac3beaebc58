package fsm

import "vcn/api/event"

// Formed says that the expected voters have joined, once.
type Formed struct{}

var _ = register[Formed](TypeFormed)

func (Formed) apply(t *tx) error {
	m, err := t.meta()
	if err != nil {
		return err
	}
	if m.Formed {
		return nil
	}
	c := *m
	c.Formed = true
	t.put(tabMeta, &c)
	t.emit("", "", event.SiteFormed{Voters: c.Expect})
	return nil
}
