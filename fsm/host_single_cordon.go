package fsm

import (
	"fmt"
	"time"

	"vcn/fsm/model"
)

// This file applies entries before log format 9, in which all owners share a host's one cordon.

func (c HostCordon) applyToSingleCordon(t *tx, old *model.Host) error {
	if c.Was != "" && c.Was != old.Cordoned {
		return fmt.Errorf("host %s is not cordoned for %q any more: %w", old.Name, c.Was, ErrChanged)
	}
	h := *old
	if c.Off {
		if err := checkNotRebooting(old); err != nil {
			return err
		}
		if old.Cordoned == "" {
			return nil
		}
		clearSingleCordon(&h)
		if !h.Drained.IsZero() {
			h.Drained, h.DrainRate = time.Time{}, 0
			t.endDrain(&h)
		}
	} else {
		h.CordonCause = t.cordonCause(c.Maintenance)
		if old.Cordoned == c.Reason && old.CordonedBy == c.By && old.CordonCause == h.CordonCause {
			return nil
		}
		h.Cordoned, h.CordonedBy = c.Reason, clip(c.By)
		if old.Cordoned == "" {
			h.CordonedAt = t.now
		}
	}
	t.put(tabHosts, &h)
	t.emit("", h.ID, c.event(h.Name))
	t.hostMoved(h.ID)
	return nil
}

func clearSingleCordon(h *model.Host) {
	h.Cordoned, h.CordonedBy, h.CordonedAt, h.CordonCause = "", "", time.Time{}, model.CordonCause{}
}

func (t *tx) cordonCause(maintenance string) model.CordonCause {
	if !t.has(cordonCauses) {
		return model.CordonCause{}
	}
	return model.CordonCause{Operator: maintenance == "", Maintenance: maintenance}
}

func (t *tx) beginSingleDrain(h *model.Host, c HostDrain) {
	if h.Cordoned == "" {
		h.Cordoned, h.CordonedBy, h.CordonedAt, h.CordonCause = c.Reason, clip(c.By), t.now, t.cordonCause(c.Maintenance)
	}
	h.Drained, h.DrainRate = t.now, c.Rate
}

func (t *tx) cancelSingleDrain(h *model.Host, c HostDrain) error {
	if err := checkNotRebooting(h); err != nil || h.Drained.IsZero() {
		return err
	}
	h.Drained, h.DrainRate = time.Time{}, 0
	t.endDrain(h)
	t.put(tabHosts, h)
	t.tellDrainCancelled(h, c.By)
	return nil
}

// shareSingleCordon prepares the drain for a reboot, which must leave the drain of a single cordon as it is.
func shareSingleCordon(h *model.Host, reboot *model.Reboot, drain *HostDrain) {
	reboot.KeepsDrain, drain.Rate = !h.Drained.IsZero(), h.DrainRate
}

func singleCordonIsForReboot(h *model.Host) bool {
	return h.RebootState().UnderWay() && h.CordonCause.Maintenance == h.Reboot.ID
}

// liftSingleCordonOfReboot ends the drain and the cordon, as far as they were for the host's reboot.
func (t *tx) liftSingleCordonOfReboot(h *model.Host) {
	if singleCordonIsForReboot(h) {
		clearSingleCordon(h)
	}
	if h.RebootState().UnderWay() && !h.Reboot.KeepsDrain {
		h.Drained, h.DrainRate = time.Time{}, 0
		t.put(tabHosts, new(*h)) // first, so that no node is evicted again
		t.endDrain(h)
	}
}

// giveSingleCordonToOperator keeps a host cordoned after its reboot has failed.
func giveSingleCordonToOperator(h *model.Host) {
	if singleCordonIsForReboot(h) {
		h.Cordoned, h.CordonCause = rebootFailedReason, model.CordonCause{Operator: true}
	}
}

// splitSingleCordons gives each owner of a cordon its own.
func (t *tx) splitSingleCordons() {
	for _, old := range all(scan(t.reader, tabHosts, "id", "")) {
		if h := *old; h.SplitSingleCordon() {
			t.put(tabHosts, &h)
		}
	}
}
