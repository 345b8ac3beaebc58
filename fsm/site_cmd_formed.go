package fsm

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
	format := t.reworded("%s have joined; reservations are accepted", "%s joined; reservations are accepted")
	t.event("", "", "cluster.formed", format, t.countText(c.Expect, "voter"))
	return nil
}
