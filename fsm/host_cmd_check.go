package fsm

import (
	"vcn/api"
	"vcn/api/event"
)

// HostCheckNote keeps the result of a host's check, in place of the last one.
type HostCheckNote struct {
	Host  string
	Check api.HostCheck
}

var _ = register[HostCheckNote](TypeHostCheckNote)

func (c HostCheckNote) apply(t *tx) error {
	old, err := t.member(c.Host)
	if err != nil {
		return err
	}
	h, checked := *old, event.HostChecked{Host: old.Name, Outcome: event.HostCheckOutcome(c.Check.State)}
	if h.Check = &c.Check; len(c.Check.Problems) > 0 {
		checked.Problem = api.Stored(clip(c.Check.Problems[0].Problem))
	}
	t.put(tabHosts, &h)
	t.emit("", h.ID, checked)
	return nil
}
