package agent

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// dfRig has a frontend whose df prints what the test stores.
func dfRig(t *testing.T) (*rig, *atomic.Pointer[string]) {
	t.Helper()
	r, says := newRig(t, fake.Config{}), new(atomic.Pointer[string])
	says.Store(new(""))
	r.host.Handle(timeoutProgram, func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
		if slices.Contains(c.Args, scratchPath) {
			return hostops.GuestResult{Stdout: []byte("990 10 0 0 /scratch\n")}
		}
		return hostops.GuestResult{Stdout: []byte("Used Avail IUsed IFree Mounted on\n" + *says.Load())}
	})
	r.spaceEvery = SpaceEvery
	r.start()
	r.peer.set(r.cluster(1, 1))
	r.await("a measurement", func() bool { return r.node().Measured })
	return r, says
}

func TestDiskWarningsComeAndGoWithHysteresis(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, says := dfRig(t)
		defer r.end()
		const nearly, isFull = "the disk at /my data is nearly full", "the disk at /my data is full"
		for _, c := range []struct {
			freeMiB, freeFiles int64 // of 10000 each
			want               string
		}{
			{1100, 9000, ""}, {1000, 9000, nearly}, {1400, 9000, nearly}, {0, 9000, isFull}, {40, 9000, isFull}, {100, 9000, nearly},
			{1600, 9000, ""}, {1400, 9000, ""}, {9000, 500, nearly}, {9000, 0, isFull},
		} {
			says.Store(new(fmt.Sprintf("1 99 1 99 /\n %d %d %d %d /my data\n", (10000-c.freeMiB)<<20, c.freeMiB<<20, 10000-c.freeFiles, c.freeFiles)))
			pass(2 * SpaceEvery)
			if got := r.node().Full; got != c.want {
				t.Errorf("with %d MiB and %d inodes free: %q, want %q", c.freeMiB, c.freeFiles, got, c.want)
			}
		}
		all, err := r.agent.Meters(t.Context())
		if want := (api.FileSystem{Node: "frontend", Path: "/", UsedBytes: 1, FreeBytes: 99, Files: 1, FreeFiles: 99}); err != nil || len(all[0].FileSystems) != 2 || all[0].FileSystems[0] != want {
			t.Errorf("meters: %+v, %v", all, err)
		}
	})
}

func TestMeasurementsAreNoNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, says := dfRig(t)
		defer r.end()
		seen := map[string]bool{}
		for i := range 20 {
			says.Store(new(fmt.Sprintf("%d %d 0 0 /\n", (9500+i)<<20, (500-i)<<20)))
			pass(2 * SpaceEvery)
			seen[digest(r.node())] = true
		}
		r.host.Fail("Guests.Run", -1, hostops.ErrNoAgent)
		pass(time.Hour)
		if seen[digest(r.node())] = true; len(seen) != 1 || r.node().Full == "" {
			t.Errorf("%d different reports, the last %+v", len(seen), r.node())
		}
	})
}

func TestScratchIsMeasuredOnTheFrontend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := dfRig(t)
		defer r.end()
		as := r.cluster(2, 1)
		c := as.Clusters[res]
		c.Rolls = append(c.Rolls, "scratch@1.0")
		as.Clusters[res] = c
		r.peer.set(as)
		r.await("the warning", func() bool { return r.node().Full == "the disk at /scratch is full" })
	})
}

func TestWhatANodeSaysOfItsDisksIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, says := dfRig(t)
		defer r.end()
		says.Store(new("-1 0 0 0 /x\n1 2 3\n9 0 0 0 nowhere\n" + strings.Repeat("9 0 0 0 /\x1b[2J"+strings.Repeat("a", 500)+"\n", 100)))
		pass(2 * SpaceEvery)
		if got := r.node().Full; got == "" || len(got) > fileSystemsMax*(pathMax+32) || strings.ContainsAny(got, "\x1bx") {
			t.Errorf("%d bytes: %.200q", len(got), got)
		}
	})
}

func TestANodeIsMeasuredAgainWhenItHasWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, says := dfRig(t)
		defer r.end()
		write := func() {
			r.host.Use(res, "frontend", func(m *hostops.Meter) { m.Disk.WrittenBytes += 4096 })
			pass(2 * SpaceEvery)
		}
		write()
		says.Store(new("100 0 0 0 /\n"))
		if pass(time.Hour); r.node().Full != "" {
			t.Error("a node was asked that has written nothing")
		}
		if write(); r.node().Full == "" {
			t.Error("a node was not asked that has written")
		}
	})
}
