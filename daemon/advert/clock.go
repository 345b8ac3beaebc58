package advert

import "time"

const clockEvery = 30 * time.Second

// Clock chooses the reading of the wall clock that a host advertises. An advert without a
// change is not sent, so the reading stays the same for clockEvery: others count on from it.
// It is renewed at once when somebody has set the clock.
type Clock struct {
	told time.Time // what the wall clock showed
	at   time.Time // by the monotonic clock
}

// Reading returns the time to advertise when the wall clock shows wall and the monotonic clock now.
func (c *Clock) Reading(wall, now time.Time) time.Time {
	wall = wall.Round(0)
	passed := now.Sub(c.at)
	set := wall.Sub(c.told) - passed
	if c.told.IsZero() || passed >= clockEvery || set.Abs() > time.Second {
		c.told, c.at = wall, now
	}
	return c.told
}
