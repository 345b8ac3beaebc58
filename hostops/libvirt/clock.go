package libvirt

import (
	"context"
	"errors"
	"fmt"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"

	"vcn/hostops"
	"vcn/internal/pause"
)

const (
	// clockPatience is how long a guest that goes on may take to have the host's time.
	clockPatience = time.Minute
	// clockErrorMax is how far a guest's clock may be from the host's.
	clockErrorMax = 500 * time.Millisecond
	// clockRetry is the time between two looks at a clock. Each change of it restarts a worker's slurmd,
	// and systemd allows five starts in ten seconds.
	clockRetry = 3 * time.Second
)

// setClock gives a guest that has just gone on this host's time: its own clock stood still while it was
// paused. A guest that goes on from its memory is woken: its agent's channel is open a moment later. A guest
// that only starts has no agent yet, and has read the time from its hardware clock.
func (d *Driver) setClock(dom golibvirt.Domain, woken bool) {
	if d.xen() { // a guest of Xen has the host's clock
		return
	}
	ctx, cancel := context.WithTimeout(d.life, clockPatience)
	defer cancel()
	err := d.with(ctx, func(c *conn) error {
		for {
			switch have, err := c.observe(dom); {
			case err != nil || have == nil || have.noAgent:
				return err
			case have.seen.Ready:
				return d.correctClock(ctx, dom.Name, agentOf(c, dom))
			case !woken || !pause.For(ctx, stopPoll):
				return nil
			}
		}
	})
	if err != nil && d.life.Err() == nil {
		d.log.Warn("cannot set the clock of a guest that was paused", "domain", dom.Name, "err", err)
	}
}

// SetClock implements hostops.Clocks.
func (d *Driver) SetClock(ctx context.Context, n hostops.LeasedNode) error {
	if d.xen() {
		return nil
	}
	return d.with(ctx, func(c *conn) error {
		dom, err := c.answering(n.Reservation, n.Node, n.Generation)
		if err != nil {
			return err
		}
		return d.correctClock(ctx, dom.Name, agentOf(c, dom))
	})
}

// correctClock returns when it has read the host's time from the guest. A time is old by as long as it has
// waited for a busy agent, so only a reading says that the clock is right. Calls for one guest follow each other.
func (d *Driver) correctClock(ctx context.Context, domain string, ask agent) error {
	release, err := d.clocks.Claim(ctx, domain)
	if err != nil {
		return nil // the call that has the claim tells what is wrong
	}
	defer release()
	ask = d.paced(ask)
	for {
		least, most, err := d.clockLag(ctx, ask)
		switch {
		case err != nil:
		case least >= -clockErrorMax && most <= clockErrorMax:
			return nil
		case least > clockErrorMax || most < -clockErrorMax:
			// An agent also fails after it has set the time, if the guest has no hwclock. Debian 13 has none.
			_, err = ask(ctx, setTimeCommand(d.now()), agentCallMax)
			if err != nil {
				err = agentError(err)
			}
			err = errors.Join(fmt.Errorf("the host's clock was %v ahead of it", least.Round(time.Millisecond)), err)
		default:
			err = fmt.Errorf("its agent took %v to tell the time", (most - least).Round(time.Millisecond))
		}
		if errors.Is(err, hostops.ErrNotFound) {
			return nil // it is off, or paused again
		}
		if !pause.For(ctx, clockRetry) {
			return err
		}
	}
}

// clockLag returns the bounds of how far a guest's clock is behind. They are as far apart as the exchange was long.
func (d *Driver) clockLag(ctx context.Context, ask agent) (least, most time.Duration, err error) {
	asked := d.now()
	answer, err := ask(ctx, getTimeCommand, agentCallMax)
	if err != nil {
		return 0, 0, agentError(err)
	}
	guest, err := readTime(answer)
	return asked.Sub(guest), d.now().Sub(guest), err
}
