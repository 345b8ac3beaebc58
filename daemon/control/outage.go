package control

import (
	"context"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// While a site works, its hosts' reports keep the state's clock within clockLagMax of the time. So a larger gap is an
// outage. The leader records it before the first command that would close the gap. If the leader is lost before that,
// the gap is still there for the next one.

func (c *Control) looksForOutage() bool { return c.cfg.LiveHosts || c.termIsNew.Load() }

// isOutage reports whether the site was out of service while the state's clock fell behind by gap. A short gap may
// also be that of an idle site. It counts only if this vcnd has started within it.
func (c *Control) isOutage(gap time.Duration) bool {
	restarted := time.Since(c.started) < gap
	return gap > clockJumpMax || restarted && gap >= model.OutageMin
}

// stampCommand returns the time for the next command. It first records an outage that has lasted until then.
func (c *Control) stampCommand(ctx context.Context) (time.Time, error) {
	now, believed := c.believed()
	v := c.cfg.State.View()
	if now.Before(v.Clock()) {
		now = v.Clock()
	}
	if !believed || !c.looksForOutage() || v.NeedsJointRestart() {
		return now, nil
	}
	if c.isOutage(now.Sub(v.Clock())) {
		entry, err := fsm.EncodeAs(fsm.OutageNote{}, now, v.Format())
		if err != nil {
			return now, err
		}
		if _, err := c.commitEntry(ctx, fsm.OutageNote{}, entry); err != nil {
			return now, err
		}
	}
	c.termIsNew.Store(false)
	return now, nil
}
