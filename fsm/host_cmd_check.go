package fsm

import "vcn/api"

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
	h, result := *old, string(c.Check.State)
	if h.Check = &c.Check; len(c.Check.Problems) > 0 {
		result += ": " + c.Check.Problems[0].Problem
	}
	t.put(tabHosts, &h)
	t.event("", h.ID, "host.check."+string(c.Check.State), "host %s was checked: %s", h.Name, clip(result))
	return nil
}
