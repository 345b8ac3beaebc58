package certificate

import (
	"context"
	"reflect"
	"time"

	"vcn/cluster/pki"
	"vcn/daemon/identity"
	"vcn/internal/pause"
)

const (
	// A host asks this often while the leader waits for hosts. Among many hosts each one asks less often.
	askEvery        = time.Second
	askEveryPerHost = 10 * time.Millisecond
	// leaderlessAfter is how long a host does without a leader before it suspects that its keys are outdated.
	// An election is over by then.
	leaderlessAfter = 5 * time.Second
	// warnEvery counts failures in a row. A few are usual while a host registers, or the leader changes.
	warnEvery = 15
)

// Ask asks other hosts for this host's credentials, and reports whether the leader has answered.
type Ask func(context.Context, pki.Petition) (c pki.Credentials, led bool, err error)

// Leader is what a host knows of its leader without asking.
type Leader struct {
	Known  bool
	Serial uint64 // of its credentials; 0 if it has none to give
	Era    uint64 // of its Raft group
}

// Fetch asks for the credentials of a host. changed says that they are to replace those of id.
func Fetch(ctx context.Context, id identity.Identity, ask Ask) (c pki.Credentials, changed, led bool, err error) {
	csr, err := pki.ProofCSR(id.Key, id.HostID, id.Name)
	if err != nil {
		return c, false, false, err
	}
	if c, led, err = ask(ctx, pki.Petition{CSR: csr, Has: id.Trust.Serial}); err != nil {
		return c, false, false, err
	}
	// Only the leader may take a host back, which it does after a restore.
	return c, !reflect.DeepEqual(c.Trust, id.Trust) && (led || c.Trust.Serial >= id.Trust.Serial), led, nil
}

// Wake makes Follow look at the leader again. It never blocks.
func (c *Keeper) Wake() {
	pause.Wake(c.wake)
}

// Follow keeps this host's credentials like the leader's, until ctx ends. Each request acknowledges what the
// host uses and has saved by then.
func (c *Keeper) Follow(ctx context.Context) error {
	var confirmed Leader // the last one that has answered
	failures := 0
	for ctx.Err() == nil {
		trust, l := c.identity().Trust, c.Leader()
		if !l.Known {
			pause.For(ctx, leaderlessAfter)
			l = c.Leader()
		}
		if l.Known && (l.Serial == 0 || l == confirmed && l.Serial == trust.Serial && !trust.Rotating) {
			select {
			case <-c.wake:
			case <-ctx.Done():
			}
			continue
		}
		changed, led, err := c.refresh(ctx, false)
		if led {
			confirmed = l
		}
		if err == nil {
			failures = 0
		} else if failures++; failures%warnEvery == 0 && l.Known {
			c.log.Warn("cannot get this host's credentials; it is tried again", "err", err)
		}
		if !changed {
			pause.For(ctx, max(askEvery, askEveryPerHost*time.Duration(len(trust.Pins))))
		}
	}
	return nil
}

// refresh asks for credentials, and takes them if the trust in them has changed. With renew it also takes them for
// the sake of the new certificate.
func (c *Keeper) refresh(ctx context.Context, renew bool) (changed, led bool, err error) {
	c.changing.Lock()
	defer c.changing.Unlock()
	id := c.identity()
	next, changed, led, err := Fetch(ctx, id, c.Ask)
	if err != nil {
		return false, false, err
	}
	if changed = changed || renew && next.Trust.Serial == id.Trust.Serial; !changed {
		return false, led, nil
	}
	if err := c.take(next); err != nil {
		return false, false, err
	}
	c.log.Info("credentials taken", "serial", next.Trust.Serial, "ca", pki.Fingerprint(next.CA))
	return true, led, nil
}
