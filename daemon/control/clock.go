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
	// clockCompareEvery is how often the wall clock is compared with those of the other hosts.
	clockCompareEvery = time.Second
	// clockLogEvery is the pause between two log lines about a clock in doubt.
	clockLogEvery = time.Minute
)

// clock tells the time that commands are stamped with. It reads the wall clock, and corrects it if most hosts agree
// on another time. It does not follow a jump that other hosts do not confirm.
type clock struct {
	wall    func() time.Time
	state   State
	members Members

	mu       sync.Mutex
	alone    time.Time // since when no other host is seen, by the wall clock's monotonic reading
	logged   time.Time
	compared time.Time     // the wall clock's reading when ahead was measured
	ahead    time.Duration // of the time of the majority; 0 if the wall clock agrees with it, or there is none
}

// now returns the corrected time of the wall clock. If that time is an unconfirmed jump, now returns the time of the
// state's clock and an error that says why time stands still.
func (c *clock) now() (time.Time, error) {
	wall, ahead := c.read()
	now, v := wall.Add(-ahead), c.state.View()
	at := v.Clock()
	if at.IsZero() || now.Sub(at) <= clockJumpMax {
		return now.UTC(), nil
	}
	if err := c.confirm(v, now); err != nil {
		return at, fmt.Errorf("the wall clock of this host says %s, the cluster's time is %s: %w: "+
			"check the clocks of all hosts (timedatectl); until then time stands still", wall.UTC().Format(time.RFC3339), at.Format(time.RFC3339), err)
	}
	return now.UTC(), nil
}

// read returns the time of the wall clock, and how far it is ahead of the majority. Listing the hosts is too slow
// for each call, so the comparison is repeated only when the wall clock has moved, which includes being set.
func (c *clock) read() (wall time.Time, ahead time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall = c.wall()
	if reading := wall.Round(0); reading.Sub(c.compared).Abs() >= clockCompareEvery {
		c.compared, c.ahead = reading, 0
		if agreed, ok := majorityTime(c.members); ok && !clocksAgree(reading, agreed) {
			c.ahead = reading.Sub(agreed)
		}
	}
	return wall, c.ahead
}

// majorityTime returns the time that most voters and most living hosts show, if there is one. These voters could
// elect a leader whose clock is believed, so to follow them trusts no clock that was not trusted anyway.
func majorityTime(members Members) (time.Time, bool) {
	living := livingMembers(members)
	voters := slices.DeleteFunc(slices.Clone(living), func(m Member) bool { return !m.Votes })
	walls := sortedWalls(voters)
	if len(walls) == 0 {
		return time.Time{}, false
	}
	median := walls[len(walls)/2]
	return median, 2*countAgreeing(voters, median) > members.Voters() && 2*countAgreeing(living, median) > len(living)
}

func livingMembers(members Members) (living []Member) {
	for _, m := range members.Members() {
		if m.Status == model.HostAlive {
			living = append(living, m)
		}
	}
	return living
}

// sortedWalls returns the known times of the hosts' wall clocks, the earliest first.
func sortedWalls(hosts []Member) (walls []time.Time) {
	for _, m := range hosts {
		if !m.Wall.IsZero() {
			walls = append(walls, m.Wall)
		}
	}
	slices.SortFunc(walls, time.Time.Compare)
	return walls
}

// countAgreeing counts the hosts whose wall clocks show a time.
func countAgreeing(hosts []Member, with time.Time) (count int) {
	for _, m := range hosts {
		if !m.Wall.IsZero() && clocksAgree(m.Wall, with) {
			count++
		}
	}
	return count
}

func clocksAgree(a, b time.Time) bool { return a.Sub(b).Abs() <= clockAgreeWithin }

// confirm returns nil if other hosts confirm a jump of the wall clock. A majority of the living
// hosts, this one included, must show the same time by gossip.
func (c *clock) confirm(v *fsm.View, wall time.Time) error {
	living := livingMembers(c.members)
	alive, agree := len(living), countAgreeing(living, wall)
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

// believed returns the time, and false if it stands still because a jump is not confirmed. It logs such doubts.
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
	walls := sortedWalls(livingMembers(c.cfg.Members))
	if len(walls) == 0 {
		walls = append(walls, c.now())
	}
	return walls[(len(walls)-1)/2], walls[len(walls)/2]
}

// Health returns what is wrong with the clock of this host, or nil. The clock may be far from that of most hosts,
// behind the cluster's time, or ahead of it without other hosts confirming that.
func (c *Control) Health() error {
	if _, err := c.clock.now(); err != nil {
		return err
	}
	wall, ahead := c.clock.read()
	if ahead.Abs() > clockJumpMax {
		return fmt.Errorf("the wall clock of this host says %s, those of most hosts say %s: correct it (timedatectl); until then vcn uses their time",
			wall.UTC().Format(time.RFC3339), wall.Add(-ahead).UTC().Format(time.RFC3339))
	}
	at := c.cfg.State.View().Clock()
	if at.Sub(wall) > clockJumpMax {
		return fmt.Errorf("the wall clock of this host says %s, the cluster's time is %s already: check the clocks of all hosts (timedatectl)",
			wall.UTC().Format(time.RFC3339), at.Format(time.RFC3339))
	}
	return nil
}
