package fsm

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostCordon adds or lifts the cordon of one owner. A cordon keeps everything new away from a host, and what runs there goes
// on. Promises leave a cordoned host. An operator who cordons a silent host says that it is off.
type HostCordon struct {
	Host   string
	Off    bool // the cordon ends, and its drain
	Reason string
	By     string
	// Was counts only before log format 9. If it is not empty, the host's one cordon must still have this reason.
	Was string `json:",omitempty"`
	// Maintenance is the id of the maintenance or reboot whose cordon is meant. Empty: the operator's.
	Maintenance string `json:",omitempty"`
}

var _ = register[HostCordon](TypeHostCordon)

func (c HostCordon) apply(t *tx) error {
	old, err := t.host(c.Host)
	if err != nil {
		return err
	}
	if err := checkReason(c.Reason, c.Off); err != nil {
		return err
	}
	switch {
	case !t.has(cordonOwners):
		return c.applyToSingleCordon(t, old)
	case c.Off:
		return c.lift(t, *old)
	}
	return c.add(t, *old)
}

func (c HostCordon) add(t *tx, h model.Host) error {
	cordon, had, err := t.cordonFor(&h, c.Maintenance)
	if err != nil {
		return err
	}
	repeated := had && cordon.Reason == c.Reason && cordon.By == clip(c.By)
	knownOff := h.KnownOff()
	cordon.Reason, cordon.By = c.Reason, clip(c.By)
	setCordon(&h, cordon)
	if repeated && h.KnownOff() == knownOff {
		return nil
	}
	t.put(tabHosts, &h)
	t.emit("", h.ID, c.event(h.Name))
	t.hostMoved(h.ID)
	return nil
}

func (c HostCordon) lift(t *tx, h model.Host) error {
	if _, has := h.CordonOf(c.Maintenance); !has {
		return nil
	}
	if h.RebootState().UnderWay() && h.Reboot.ID == c.Maintenance {
		return fmt.Errorf("host %s is %s for its reboot, which lifts this cordon itself: %w", h.Name, h.Reboot.State, ErrState)
	}
	t.changeCordons(&h, func() { h.LiftCordon(c.Maintenance) })
	if h.IsCordoned() {
		typed, during := splitReason(&h, h.WhyCordoned())
		t.emit("", h.ID, event.HostCordonLifted{Host: h.Name, By: actorOf(c.By), Remaining: typed, Maintenance: during})
	} else {
		t.emit("", h.ID, c.event(h.Name))
	}
	t.hostMoved(h.ID)
	return nil
}

// cordonFor returns the cordon with an ID, or a new one without a reason. The maintenance of a new one must be planned.
func (t *tx) cordonFor(h *model.Host, id string) (cordon model.Cordon, had bool, err error) {
	if cordon, had = h.CordonOf(id); had {
		return cordon, true, nil
	}
	cordon = model.Cordon{Owner: api.CordonByOperator, ID: id, Since: t.now}
	switch i := slices.IndexFunc(h.Maintenance, func(m model.Maintenance) bool { return m.ID == id }); {
	case id == model.OperatorsCordon:
	case i < 0:
		err = errNoMaintenance(h, id)
	case h.Maintenance[i].Reboot:
		cordon.Owner = api.CordonByReboot
	default:
		cordon.Owner = api.CordonByMaintenance
	}
	return cordon, false, err
}

func errNoMaintenance(h *model.Host, id string) error {
	return fmt.Errorf("host %s has no maintenance %s any more: %w", h.Name, id, ErrChanged)
}

func setCordon(h *model.Host, cordon model.Cordon) {
	h.SetCordon(cordon)
	if cordon.Owner == api.CordonByOperator {
		h.NoteSaidOff()
	}
}

// changeCordons makes a change to a copy of a host, and stores it. The drain ends if no cordon wants it any more.
func (t *tx) changeCordons(h *model.Host, change func()) {
	drained := h.MustBeEmpty()
	change()
	t.put(tabHosts, new(*h)) // first, so that no node is evicted again
	if drained && !h.MustBeEmpty() {
		t.endDrain(h)
	}
}

func (c HostCordon) event(host string) event.Event {
	if c.Off {
		return event.HostUncordoned{Host: host, By: actorOf(c.By), Reason: c.Reason}
	}
	return event.HostCordoned{Host: host, By: actorOf(c.By), Reason: c.Reason}
}

// checkReason checks why something is done to a host.
func checkReason(reason string, optional bool) error {
	if reason == "" && !optional || len(reason) > api.ReasonBytesMax || !utf8.ValidString(reason) {
		return invalid("reason %.40q of %d bytes: want 1-%d", reason, len(reason), api.ReasonBytesMax)
	}
	return nil
}
