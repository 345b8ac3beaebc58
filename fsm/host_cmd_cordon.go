package fsm

import (
	"fmt"
	"time"
	"unicode/utf8"

	"vcn/api"
	"vcn/fsm/model"
)

// HostCordon keeps everything new away from a host, or lets it come again. What runs there goes on.
// Promises leave a cordoned host.
type HostCordon struct {
	Host   string
	Off    bool // the cordon ends
	Reason string
	By     string
	// Was, if not empty, is the reason of the cordon that the command is meant for. The command is refused
	// if the host has another one by now.
	Was string `json:",omitempty"`
	// Maintenance is the id of the maintenance that the cordon is for, if any.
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
	if c.Was != "" && c.Was != old.Cordoned {
		return fmt.Errorf("host %s is not cordoned for %q any more: %w", old.Name, c.Was, ErrChanged)
	}
	h := *old
	kind, text := "host.cordoned", by("is cordoned", c.By)
	if c.Off {
		if err := checkNotRebooting(old); err != nil {
			return err
		}
		if old.Cordoned == "" {
			return nil
		}
		kind, text = "host.uncordoned", by("is uncordoned", c.By)
		h.Cordoned, h.CordonedBy, h.CordonedAt, h.CordonCause = "", "", time.Time{}, model.CordonCause{}
		if !h.Drained.IsZero() {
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
	if c.Reason != "" {
		text += ": " + c.Reason
	}
	t.put(tabHosts, &h)
	t.event("", h.ID, kind, "host %s %s", h.Name, text)
	t.hostMoved(h.ID)
	return nil
}

// KeepsCordonCause reports whether the log's format stores whose a cordon is.
func (v *View) KeepsCordonCause() bool { return v.Uses(cordonCauses) }

func (t *tx) cordonCause(maintenance string) model.CordonCause {
	if !t.has(cordonCauses) {
		return model.CordonCause{}
	}
	return model.CordonCause{Operator: maintenance == "", Maintenance: maintenance}
}

// checkReason checks why something is done to a host.
func checkReason(reason string, optional bool) error {
	if reason == "" && !optional || len(reason) > api.ReasonBytesMax || !utf8.ValidString(reason) {
		return invalid("reason %.40q of %d bytes: want 1-%d", reason, len(reason), api.ReasonBytesMax)
	}
	return nil
}
