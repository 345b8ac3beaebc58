package fsm

import "fmt"

// InventoryAsk has hosts ask nodes for their inventories at once. View.Additions is pending until the answer has come.
type InventoryAsk struct {
	Reservation string
	Nodes       []string
}

var _ = register[InventoryAsk](TypeInventoryAsk)

func (c InventoryAsk) apply(t *tx) error {
	r, err := t.reservation(c.Reservation)
	if err != nil {
		return err
	}
	if !r.Running() {
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	for _, name := range c.Nodes {
		n, ok := nodeNamed(r, name)
		if !ok {
			return fmt.Errorf("node %q of %s: %w", name, r.Name, ErrNotFound)
		}
		t.askInventory(n)
	}
	return nil
}
