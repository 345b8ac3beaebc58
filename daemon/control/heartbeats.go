package control

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"vcn/fsm"
)

const (
	// quietAfter is how long nothing but repeated heartbeats must have been committed before they
	// are left out. Hosts speak every minute, so each has answered the last change several times
	// by then.
	quietAfter = 5 * time.Minute
	// clockLagMax is how far the state's clock may fall behind meanwhile. It is well under
	// clockJumpMax, so that a leader need not ask others about the time.
	clockLagMax = 5 * time.Minute
)

// heartbeats remembers what each host last said about itself in this term. Hosts register and
// report every minute, changed or not. The state acts on what it hears, so hearing it again mends
// what went wrong in between. When nothing else happens there is nothing to mend, and an entry
// would only wake every host's disk.
type heartbeats struct {
	mu   sync.Mutex
	said map[string]heartbeat // by host and kind of command
	news time.Time            // when anything else was last committed
}

type heartbeat struct {
	sum [sha256.Size]byte
	at  time.Time // when it was last proposed
}

func (r *heartbeats) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.said, r.news = map[string]heartbeat{}, time.Now()
}

// happened notes that something new is on its way into the state.
func (r *heartbeats) happened() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.news = time.Now()
}

// look reports whether a host says the same again, and whether all has been quiet for long. With once, it
// is enough that the state has heard it after the last news, which takes applyTimeMax at most to arrive.
func (r *heartbeats) look(key string, sum [sha256.Size]byte, once bool) (again, quiet bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, ok := r.said[key]
	return ok && last.sum == sum, time.Since(r.news) >= quietAfter || once && last.at.Sub(r.news) > applyTimeMax
}

// committed notes what a host has said. If err says that it was not committed, the host's next
// words are new.
func (r *heartbeats) committed(key string, said heartbeat, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil || r.said == nil {
		delete(r.said, key)
		return
	}
	r.said[key] = said
}

// applyHeartbeat commits what a host says about itself, unless the host repeats itself while
// nothing else happens. once is for a command that says nothing about a cluster.
func (c *Control) applyHeartbeat(ctx context.Context, host string, cmd fsm.Command, once bool) error {
	text, err := json.Marshal(cmd)
	if err != nil {
		return fmt.Errorf("read what host %s says: %w", host, err)
	}
	key, sum := fmt.Sprintf("%s %T", host, cmd), sha256.Sum256(text)
	again, quiet := c.heartbeats.look(key, sum, once)
	if again && quiet {
		// Room that is held past its time counts as free some minutes after the state's clock,
		// so that clock has to go on.
		v := c.cfg.State.View()
		if c.now().Sub(v.Clock()) < clockLagMax && len(v.Overruns()) == 0 {
			return nil
		}
	}
	if !again {
		c.heartbeats.happened()
	}
	said := heartbeat{sum, time.Now()}
	_, err = c.applyQuietly(ctx, cmd)
	c.heartbeats.committed(key, said, err)
	return err
}
