package control

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// A reservation that has ended does not come back. So the leader does not write a jump of time
// into the log on its own word.
const (
	// clockJumpMax is how far the wall clock may be ahead of the state's clock before other hosts
	// are asked. What hosts say is committed every clockLagMax at least, so while hosts live the
	// state's clock is some minutes behind at most.
	clockJumpMax = 10 * time.Minute
	// clockAgreeWithin is how much clocks that agree may differ. The age of what a host last said
	// is known, but not how long gossip took to carry it.
	clockAgreeWithin = time.Minute
	// clockAloneAfter is how long a single voter waits for other hosts to appear before it
	// believes its own clock.
	clockAloneAfter = 2 * time.Minute
	// clockLogEvery is the pause between two log lines about a clock in doubt.
	clockLogEvery = time.Minute
)

// clock tells the time that commands are stamped with. It is the wall clock's, unless that is
// ahead of the state's clock by more than other hosts confirm.
type clock struct {
	wall    func() time.Time
	state   State
	members Members

	mu     sync.Mutex
	alone  time.Time // since when no other host is seen, by the wall clock's monotonic reading
	logged time.Time
}

// now returns the wall clock's time if it is believed. Else it returns the time of the state's
// clock, so that time stands still, and why.
func (c *clock) now() (time.Time, error) {
	wall, v := c.wall(), c.state.View()
	at := v.Clock()
	if at.IsZero() || wall.Sub(at) <= clockJumpMax {
		return wall.UTC(), nil
	}
	if err := c.confirm(v, wall); err != nil {
		return at, fmt.Errorf("the wall clock of this host says %s, the cluster's time is %s: %w: "+
			"check the clocks of all hosts (timedatectl); until then time stands still", wall.UTC().Format(time.RFC3339), at.Format(time.RFC3339), err)
	}
	return wall.UTC(), nil
}

// confirm returns nil if other hosts confirm a jump of the wall clock. A majority of the living
// hosts, this one included, must show the same time by gossip.
func (c *clock) confirm(v *fsm.View, wall time.Time) error {
	alive, agree := 0, 0
	for _, m := range c.members.Members() {
		if m.Status != model.HostAlive {
			continue
		}
		alive++
		if !m.Wall.IsZero() && wall.Sub(m.Wall).Abs() <= clockAgreeWithin {
			agree++
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if alive > 1 {
		c.alone = time.Time{}
		if 2*agree <= alive {
			return fmt.Errorf("the clocks of only %d of %d hosts agree with it", agree, alive)
		}
		return nil
	}
	others := 0
	for _, h := range v.Machines() {
		if h.Status != model.HostLeft {
			others++
		}
	}
	switch {
	case others <= 1:
		return nil // there is nobody to ask
	case c.members.Voters() > 1:
		return errors.New("no other host's clock is seen yet")
	case c.alone.IsZero() || wall.Sub(c.alone) < 0:
		c.alone = wall
	}
	if wait := clockAloneAfter - wall.Sub(c.alone); wait > 0 {
		return fmt.Errorf("no other host is seen to ask; it is believed in %s", wait.Round(time.Second))
	}
	return nil
}

// complain reports whether a doubt is to be logged: once per clockLogEvery.
func (c *clock) complain() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.wall()
	if since := now.Sub(c.logged); !c.logged.IsZero() && since >= 0 && since < clockLogEvery {
		return false
	}
	c.logged = now
	return true
}

// believed returns the time, and whether it is the wall clock's. It logs doubts.
func (c *Control) believed() (time.Time, bool) {
	now, err := c.clock.now()
	if err != nil && c.clock.complain() {
		c.cfg.Log.Error("the clock is not believed", "err", err)
	}
	return now, err == nil
}

// now returns the time of planning and of commands. It is never before the state's clock.
func (c *Control) now() time.Time {
	now, _ := c.believed()
	if at := c.cfg.State.View().Clock(); at.After(now) {
		return at
	}
	return now
}

// Now returns the site's time. On a quiet site, the state's clock is up to clockLagMax behind it.
func (c *Control) Now() time.Time { return c.now() }

// medianClocks returns the lower and the upper median of the living hosts' clocks. They differ only among an even number
// of hosts. Without any clock, both are the time of commands.
func (c *Control) medianClocks() (lower, upper time.Time) {
	var walls []time.Time
	for _, m := range c.cfg.Members.Members() {
		if m.Status == model.HostAlive && !m.Wall.IsZero() {
			walls = append(walls, m.Wall)
		}
	}
	if len(walls) == 0 {
		walls = append(walls, c.now())
	}
	slices.SortFunc(walls, time.Time.Compare)
	return walls[(len(walls)-1)/2], walls[len(walls)/2]
}

// Health returns what is wrong with the clock of this host, or nil. The clock may be behind the
// cluster's time, or ahead of it without other hosts confirming that.
func (c *Control) Health() error {
	if _, err := c.clock.now(); err != nil {
		return err
	}
	wall, at := c.cfg.Now(), c.cfg.State.View().Clock()
	if at.Sub(wall) > clockJumpMax {
		return fmt.Errorf("the wall clock of this host says %s, the cluster's time is %s already: check the clocks of all hosts (timedatectl)",
			wall.UTC().Format(time.RFC3339), at.Format(time.RFC3339))
	}
	return nil
}
