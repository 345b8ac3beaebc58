package fsm

import (
	"fmt"

	"vcn/fsm/model"
)

// HostPinSet records the key of a host, and which step of a rotation the host has taken. The key of a registered
// host never changes. So a certificate in the host's name, for another key, proves nothing.
type HostPinSet struct {
	Host string
	Key  string
	Has  uint64
}

var _ = register[HostPinSet](TypeHostPinSet)

func (c HostPinSet) apply(t *tx) error {
	if !validID(c.Host) || !validID(c.Key) {
		return invalid("key %q of host %q", c.Key, c.Host)
	}
	if t.expelled(c.Host) {
		return fmt.Errorf("host %s: %w", c.Host, ErrForgotten)
	}
	p := model.HostPin{Host: c.Host, Key: c.Key, Since: t.now, Has: c.Has}
	old, known := first[model.HostPin](t.reader, tabHostPins, "id", key(c.Host))
	if known && old.Key == c.Key {
		p.Since = old.Since
	} else if h, err := t.host(c.Host); known && err == nil {
		return fmt.Errorf("host %s has another key: %w", h.Name, ErrState)
	}
	t.put(tabHostPins, &p)
	return nil
}
