package fsm

import (
	"vcn/api"
	"vcn/api/event"
)

// NetworkFaultNote records that a cluster's network does not pass to one of its hosts. It changes nothing but the events.
type NetworkFaultNote struct {
	Reservation, Host string
	Fault             string // for people
}

var _ = register[NetworkFaultNote](TypeNetworkFaultNote)

func (c NetworkFaultNote) apply(t *tx) error {
	r, err := t.reservation(c.Reservation)
	if err != nil {
		return err
	}
	t.emit(r.ID, c.Host, event.NetworkFailed{Cluster: r.Name, Fault: api.Stored(clip(c.Fault))})
	return nil
}
