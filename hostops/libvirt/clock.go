package libvirt

import (
	"context"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"

	"vcn/internal/pause"
)

// wokenPatience is how long a guest that goes on from its memory may take to open its agent's channel.
const wokenPatience = time.Minute

// setClock gives a guest that has just gone on this host's time: its own clock stood
// still while it was paused. A guest that only starts has no agent yet, and has read
// the time from its hardware clock. Then again is true.
func (d *Driver) setClock(ctx context.Context, dom golibvirt.Domain) (again bool) {
	ctx, cancel := context.WithTimeout(ctx, agentPatience)
	defer cancel()
	err := d.with(ctx, func(c *conn) error {
		have, err := c.observe(dom)
		if err != nil || have == nil || have.noAgent || c.xen { // a guest of Xen has the host's clock
			return err
		}
		if again = !have.seen.Ready; again {
			return nil
		}
		now := d.now()
		return c.DomainSetTime(dom, now.Unix(), uint32(now.Nanosecond()), 0)
	})
	if err != nil {
		d.log.Warn("set the clock of a guest that was paused", "domain", dom.Name, "err", err)
	}
	return again
}

// wakeClock sets the clock of a guest that goes on from its memory. Its channel is open a moment later.
func (d *Driver) wakeClock(dom golibvirt.Domain) {
	ctx, cancel := context.WithTimeout(d.life, wokenPatience)
	defer cancel()
	for d.setClock(ctx, dom) && pause.For(ctx, stopPoll) {
	}
}
