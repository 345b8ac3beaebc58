package fsm

import (
	"fmt"

	"vcn/api"
)

// WorkersProlong gives later ends to extra workers whose jobs would otherwise be cut off: to all of them, or to none.
// Unlike WorkersFollow it also takes workers that are being drained.
type WorkersProlong struct {
	ID       string
	Modified uint64 // the record's, that the leader planned on
	Ends     []WorkerEnd
}

var _ = register[WorkersProlong](TypeWorkersProlong)

func (c WorkersProlong) apply(t *tx) error {
	r, err := t.unchanged(c.ID, c.Modified)
	if err != nil {
		return err
	}
	if r.State != api.StateActive {
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	for _, end := range c.Ends {
		n, ok := nodeNamed(r, end.Node)
		if !ok || !n.CanBeProlonged(t.now) {
			return invalid("%q is no extra worker of reservation %s, or is being stopped", end.Node, r.ID)
		}
		if err := t.promiseUntil(r, n, end.Until); err != nil {
			return err
		}
	}
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return err
	}
	t.reconfigure(r.Nodes[:1])
	t.touchAll(r.ID)
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}
