package fsm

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
	t.event(r.ID, c.Host, "network.failed", "the network of %s has a fault: %s", r.Name, clip(c.Fault))
	return nil
}
