package libvirt

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
)

// guestClock is the agent of a guest whose clock lags. It takes one command at a time.
type guestClock struct {
	lag     time.Duration
	delays  []time.Duration // before each of the first commands
	hwclock time.Duration   // how long it is busy after it has set the time
	failure error           // what it answers after it has set the time

	busy chan struct{}
	sets int
}

func (g *guestClock) ask(_ context.Context, command string, _ time.Duration) (string, error) {
	g.busy <- struct{}{}
	defer func() { <-g.busy }()
	if len(g.delays) > 0 {
		time.Sleep(g.delays[0])
		g.delays = g.delays[1:]
	}
	var c struct {
		Execute   string
		Arguments struct{ Time int64 }
	}
	if err := json.Unmarshal([]byte(command), &c); err != nil {
		return "", err
	}
	switch c.Execute {
	case "guest-get-time":
		return fmt.Sprintf(`{"return":%d}`, time.Now().Add(-g.lag).UnixNano()), nil
	case "guest-set-time":
		g.sets++
		g.lag = time.Since(time.Unix(0, c.Arguments.Time))
		time.Sleep(g.hwclock)
		return `{"return":{}}`, g.failure
	}
	return "", fmt.Errorf("unknown command %s", command)
}

// Both the event of a guest that goes on and Resume correct its clock.
func TestAGuestThatGoesOnGetsTheHostsTime(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		guest guestClock
		sets  int
	}{
		"behind":                      {guestClock{lag: time.Hour}, 1},
		"ahead":                       {guestClock{lag: -2 * s}, 1},
		"hwclock is slow":             {guestClock{lag: 5 * s, hwclock: 4 * s}, 1},
		"hwclock is missing":          {guestClock{lag: 5 * s, failure: libvirtError(golibvirt.ErrInternalError, "failed to exec '/sbin/hwclock'")}, 1},
		"the time comes late":         {guestClock{lag: 5 * s, delays: []time.Duration{0, 4 * s}}, 2},
		"a slow answer hides the lag": {guestClock{lag: 2 * s, delays: []time.Duration{2 * s, 2 * s}}, 1},
		"right, with slow answers":    {guestClock{delays: []time.Duration{2 * s, 2 * s}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, g := testDriver(t), &c.guest
				g.busy = make(chan struct{}, 1)
				ctx, cancel := context.WithTimeout(t.Context(), clockPatience)
				defer cancel()
				var wg sync.WaitGroup
				for range 2 {
					wg.Go(func() {
						if err := d.correctClock(ctx, "node", g.ask); err != nil {
							t.Error(err)
						}
					})
				}
				wg.Wait()
				if g.lag != 0 || g.sets != c.sets {
					t.Errorf("it is %v behind after %d changes, want 0s after %d", g.lag, g.sets, c.sets)
				}
			})
		})
	}
}

func TestAClockThatStaysWrongIsTold(t *testing.T) {
	for _, c := range []struct {
		answer any
		want   string
	}{
		{`{"return":0}`, "ahead of it"},
		{`{"return":"noon"}`, "a time that is no number"},
		{libvirtError(golibvirt.ErrAgentUnresponsive, "not responding"), "does not answer"},
		{libvirtError(golibvirt.ErrOperationInvalid, "domain is not running"), ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), clockPatience)
			defer cancel()
			err := testDriver(t).correctClock(ctx, "node", (&scripted{answers: []any{c.answer}}).ask)
			if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("after %v: %v, want %q", c.answer, err, c.want)
			}
		})
	}
}
