package precopy

import (
	"errors"
	"testing"
	"time"

	"vcn/test/refsite"
)

const (
	mib, gib = 1 << 20, 1 << 30
	gigabit  = 110 * mib
)

// guest is copied as QEMU does it.
type guest struct {
	memory, zeros int64
	// It changes dirty bytes a second, all within hot bytes.
	hot, dirty float64
	// link is bytes a second, and linkInPause the same once it is paused, if that differs.
	link, linkInPause float64
}

type outcome struct {
	live, pause time.Duration
	forced      bool
	copied      int64
	err         error
}

func (g guest) migrate(pauseMax time.Duration) (out outcome) {
	const step, zerosPerSecond = 100 * time.Millisecond, 4 * gib
	p := Pilot{MemoryBytes: g.memory, PauseMax: pauseMax}
	s := Sample{Pass: 1, LeftBytes: g.memory}
	for passBegan := s.Elapsed; out.err == nil; {
		s.Elapsed += step
		rate := g.link
		if s.Paused && g.linkInPause > 0 {
			rate = g.linkInPause
		}
		n := min(s.LeftBytes, int64(rate*step.Seconds()))
		if s.ZeroBytes < g.zeros {
			n = min(g.zeros-s.ZeroBytes, zerosPerSecond/10)
			s.ZeroBytes += n
		}
		s.CopiedBytes, s.LeftBytes = s.CopiedBytes+n, s.LeftBytes-n
		if out.copied = s.CopiedBytes; s.Paused {
			out.pause += step
		} else {
			out.live += step
		}
		if s.LeftBytes == 0 {
			seconds := (s.Elapsed - passBegan).Seconds()
			changed := min(g.hot, g.dirty*seconds)
			if s.Paused || changed < 0.3*rate { // QEMU's own pause
				return out
			}
			s.Pass, s.LeftBytes, s.DirtyBytesPerSecond, passBegan = s.Pass+1, int64(changed), int64(changed/seconds), s.Elapsed
		}
		var pause bool
		if pause, out.err = p.Decide(s); pause {
			s.Paused, out.forced = true, true
		}
	}
	return out
}

func TestNodeIsPausedOnlyIfThatHelpsAndIsShortEnough(t *testing.T) {
	for name, c := range map[string]struct {
		guest
		givenUp             bool
		liveMost, pauseMost time.Duration // no pause: it must not be forced
	}{
		"an idle node":                {guest{memory: 8 * gib, link: gigabit}, false, 80 * time.Second, 0},
		"one that the link outruns":   {guest{memory: 8 * gib, hot: 8 * gib, dirty: gigabit / 2, link: gigabit}, false, 3 * time.Minute, 0},
		"one with a small hot part":   {guest{memory: 8 * gib, hot: gib, dirty: 10 * gib, link: gigabit}, false, 90 * time.Second, 10 * time.Second},
		"one that rewrites all":       {guest{memory: 8 * gib, hot: 8 * gib, dirty: 10 * gib, link: gigabit}, false, 80 * time.Second, 80 * time.Second},
		"one that shrinks too slowly": {guest{memory: 8 * gib, hot: 8 * gib, dirty: 0.85 * gigabit, link: gigabit}, false, 4 * time.Minute, time.Minute},
		"a large and nearly empty one": {guest{memory: 900 * gib, zeros: 896 * gib, hot: 4 * gib, dirty: 10 * gib, link: gigabit},
			false, 6 * time.Minute, 40 * time.Second},
		"one whose pause would be too long": {guest{memory: 64 * gib, hot: 64 * gib, dirty: 10 * gib, link: gigabit}, true, 10 * time.Minute, 0},
		"one whose link slows down in the pause": {guest{memory: 8 * gib, hot: 8 * gib, dirty: 10 * gib, link: gigabit, linkInPause: gigabit / 4},
			true, 80 * time.Second, 40 * time.Second},
	} {
		got := c.migrate(WorkerPauseMax)
		if errors.Is(got.err, ErrTooSlow) != c.givenUp || got.forced != (c.pauseMost > 0) {
			t.Errorf("%s: %+v", name, got)
		}
		if got.live > c.liveMost || got.pause > c.pauseMost {
			t.Errorf("%s: it is copied for %v and paused for %v, want at most %v and %v", name, got.live, got.pause, c.liveMost, c.pauseMost)
		}
		if got.copied >= (LiveCopiesMax+2)*c.memory {
			t.Errorf("%s: %d GiB are copied, which is more than the live copies and the pause need", name, got.copied/gib)
		}
	}
}

func TestPauseForTheWholeCopyEndsAtItsBound(t *testing.T) {
	p := Pilot{MemoryBytes: 64 * gib, PauseMax: time.Minute}
	for stood := time.Duration(0); stood <= time.Minute; stood += time.Second {
		_, err := p.Decide(Sample{Elapsed: stood, Pass: 1, LeftBytes: 64 * gib, Paused: true})
		if errors.Is(err, ErrTooSlow) != (stood == time.Minute) {
			t.Fatalf("after %v: %v", stood, err)
		}
	}
}

func TestReferenceSiteMovesAWorkerThatRewritesAllItsMemory(t *testing.T) {
	const memory = refsite.WorkerMemoryBytes
	link := float64(min(int64(Streams(memory, true))*StreamBytesPerSecond, refsite.LinkBytesPerSecond))
	worker := guest{memory: memory, hot: float64(memory), dirty: 200 * gib, link: link}
	got := worker.migrate(WorkerPauseMax)
	t.Logf("%d streams: copied for %v, paused for %v", Streams(memory, true), got.live, got.pause)
	if got.err != nil || got.live > 2*time.Minute || got.pause > 2*time.Minute {
		t.Errorf("%+v", got)
	}
	worker.link = float64(Streams(memory, false) * StreamBytesPerSecond)
	got = worker.migrate(WorkerPauseMax)
	t.Logf("without multifd, after %v: %v", got.live, got.err)
	if !errors.Is(got.err, ErrTooSlow) || got.pause > 0 || got.copied > memory {
		t.Errorf("want it given up after one pass, without a pause: %+v", got)
	}
	worker.hot = 64 * gib
	if got = worker.migrate(WorkerPauseMax); got.err != nil {
		t.Errorf("without multifd, and with 64 GiB that change: %+v", got)
	}
}
