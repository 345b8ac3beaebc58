package libvirt

import (
	"context"
	"fmt"
	"sync"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"

	"vcn/internal/pause"
)

const (
	backoffMin = 100 * time.Millisecond
	backoffMax = 5 * time.Second
	// leavePatience is more than libvirtd needs to find out what its QEMU can do.
	leavePatience = 6 * time.Second
)

// watched are the events after which List may differ.
var watched = []golibvirt.DomainEventID{golibvirt.DomainEventIDLifecycle, golibvirt.DomainEventIDAgentLifecycle}

// Watch is hostops.Domains. The first value comes when libvirtd is reached,
// and one after each reconnection: whatever happened in between was missed.
// The channel is closed when ctx or the driver ends.
func (d *Driver) Watch(ctx context.Context) <-chan struct{} {
	out := make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(d.life, cancel)
	d.wg.Go(func() {
		defer close(out)
		defer cancel()
		defer stop()
		if d.xen() {
			var agents sync.WaitGroup
			defer agents.Wait()
			agents.Go(func() { watchAgents(ctx, out) })
		}
		backoff := pause.Backoff{First: backoffMin, Max: backoffMax}
		for {
			reached, err := d.follow(ctx, out)
			if ctx.Err() != nil {
				return
			}
			if reached {
				backoff.Reset()
				pause.Wake(out) // libvirtd is gone: that is news, too
			}
			wait := backoff.Next()
			d.log.Warn("watching libvirtd was interrupted", "err", err, "retry_in", wait)
			if !pause.For(ctx, wait) {
				return
			}
		}
	})
	return out
}

// follow passes events on until the connection or ctx ends.
//
// A connection with subscriptions must not break while libvirtd still works on a
// call of it: its worker and its main thread may then both take the
// subscriptions down, and libvirtd crashes (9.0; once in some hundred times). So
// this one waits for its answers, and then takes its leave.
func (d *Driver) follow(ctx context.Context, out chan<- struct{}) (reached bool, err error) {
	c, err := d.connect(ctx, leavePatience)
	if err != nil {
		return false, err
	}
	// The library's streams are never cancelled, only closed with their
	// connection, and drained until then: a cancelled stream that still gets an
	// event blocks the connection's reader for ever.
	var wg sync.WaitGroup
	defer wg.Wait()
	defer c.close()
	for _, id := range watched {
		events, err := c.SubscribeEvents(context.WithoutCancel(ctx), id, nil)
		if err != nil {
			return false, fmt.Errorf("subscribe to events: %w", cause(ctx, err))
		}
		wg.Go(func() {
			for e := range events {
				if m, ok := e.(*golibvirt.DomainEventCallbackLifecycleMsg); ok && golibvirt.DomainEventType(m.Msg.Event) == golibvirt.DomainEventResumed {
					d.wg.Go(func() { d.setClock(m.Msg.Dom, false) })
				}
				pause.Wake(out)
			}
		})
	}
	warmed := make(chan struct{})
	wg.Go(func() {
		defer close(warmed)
		d.warm(c)
	})
	pause.Wake(out)
	select {
	case <-c.raw.ended:
		return true, fmt.Errorf("connection to libvirtd: %w", golibvirt.ErrInterrupted)
	case <-ctx.Done():
	}
	select {
	case <-warmed:
	case <-c.raw.ended: // out of patience
	}
	return true, ctx.Err()
}

// warm has libvirtd find out what its QEMU can do, which takes it seconds and is
// kept: otherwise the first machine of a fresh host would wait for it.
func (d *Driver) warm(c *conn) {
	began := time.Now()
	_, err := c.ConnectGetDomainCapabilities(nil, golibvirt.OptString{"x86_64"}, nil, golibvirt.OptString{domainType(d.accel)}, 0)
	d.log.Debug("asked libvirtd what its QEMU can do", "took", time.Since(began).Round(time.Millisecond), "err", err)
}
