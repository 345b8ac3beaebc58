package agent

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// keepUsing changes the frontend's counters each second, for some time or until the test ends.
func (r *rig) keepUsing(lasts time.Duration, use func(*hostops.Meter)) {
	go func() {
		for end := time.Now().Add(lasts); time.Now().Before(end); {
			select {
			case <-r.t.Context().Done():
				return
			case <-time.After(time.Second):
				r.host.Use(res, "frontend", use)
			}
		}
	}()
}

func writesSlowly(m *hostops.Meter) { m.Disk.WrittenBytes += int64(api.RateMin) }

func TestNodeThatPowersOffIsWaitedForWhileItWrites(t *testing.T) {
	const never, always = -1, time.Hour
	sends := func(m *hostops.Meter) { m.Network.SentBytes += int64(api.RateMin) }
	logs := func(m *hostops.Meter) { m.Disk.WrittenBytes += 4096 }
	for name, c := range map[string]struct {
		use             func(*hostops.Meter)
		usesFor, offIn  time.Duration
		takes           time.Duration
		cutOffBecauseOf string
	}{
		"it writes until it is off":     {writesSlowly, always, 200 * time.Second, 200 * time.Second, ""},
		"it sends until it is off":      {sends, always, 200 * time.Second, 200 * time.Second, ""},
		"it only writes its log":        {logs, always, never, time.Minute, "after 1m, and had stopped writing"},
		"it writes, and then it hangs":  {writesSlowly, 90 * time.Second, never, 3 * time.Minute, "after 3m, and had stopped writing"},
		"it writes and never turns off": {writesSlowly, always, never, 5 * time.Minute, "after 5m, which is the longest"},
	} {
		for order, give := range map[string]func(*model.NodeWork){
			"at the end": func(w *model.NodeWork) { w.Stop = true },
			"by a stop":  func(w *model.NodeWork) { w.Off = true },
		} {
			t.Run(name+" "+order, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := newRig(t, fake.Config{StopAfter: c.offIn})
					r.start()
					defer r.end()
					r.peer.set(r.cluster(1, 1))
					r.awaitNode(model.ObjReady)
					began := time.Now()
					r.keepUsing(c.usesFor, c.use)
					r.peer.set(r.powered(2, give))
					time.Sleep(c.takes - time.Second)
					if got := r.node().State; got != model.ObjStopping {
						t.Fatalf("a second before %s it is %s", c.takes, got)
					}
					r.awaitNode(model.ObjOff)
					if took := time.Since(began); took > c.takes+3*time.Second {
						t.Errorf("it is off after %s, want %s", took, c.takes)
					}
					if got := r.node().CutOff; (got == "") != (c.cutOffBecauseOf == "") || !strings.Contains(got, c.cutOffBecauseOf) {
						t.Errorf("the first report that it is off says %q, want %q", got, c.cutOffBecauseOf)
					}
				})
			})
		}
	}
}

func TestNodeWhoseCountersCannotBeReadIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{StopAfter: 200 * time.Second})
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		r.awaitNode(model.ObjReady)
		r.host.Fail("Meters.Meters", -1, hostops.ErrBusy)
		r.peer.set(r.powered(2, func(w *model.NodeWork) { w.Off = true }))
		r.await("the report of the wait", func() bool { return strings.Contains(r.node().Message, "waiting while it writes") })
		r.awaitNode(model.ObjOff)
		if r.calls("Domains.Stop") > 0 {
			t.Errorf("it was cut off: %+v", r.node())
		}
	})
}

func TestOnlyACutThatNobodyAskedForIsReported(t *testing.T) {
	for _, asked := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := readyRig(t)
			defer r.end()
			r.host.Fail("Domains.Ensure", -1, hostops.ErrBusy) // its store stays full
			r.host.Fail("Domains.Resume", -1, hostops.ErrBusy)
			r.host.Pause(res, "frontend")
			r.peer.set(r.powered(2, func(w *model.NodeWork) { w.Off, w.Cut = true, asked }))
			r.awaitNode(model.ObjOff)
			if got := r.node().CutOff; strings.Contains(got, "it was paused") == asked {
				t.Errorf("asked for: %t, and the host reports %q", asked, got)
			}
		})
	}
}

func TestCutAtTheShutdownOfAHostIsReportedAfterItsBoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{StopAfter: -1})
		r.start()
		r.peer.set(r.cluster(1, 1))
		r.awaitNode(model.ObjReady)
		r.keepUsing(time.Hour, writesSlowly)
		if took := r.shutDown(); took < 5*time.Minute || took > ShutdownTimeMax {
			t.Errorf("the shutdown took %s", took)
		}
		r.end()
		r.host.Reboot()
		r.start()
		defer r.end()
		r.await("the report of the cut", func() bool { return strings.Contains(r.node().CutOff, "after 5m") })

		r.peer.set(model.Assignment{Version: 2, Host: "h1"})
		r.await("the node to go", func() bool { return r.node().Kind == "" })
		r.peer.set(r.cluster(3, 2))
		r.awaitNode(model.ObjReady)
		if got := r.node().CutOff; got != "" {
			t.Errorf("a node that has come back is reported as cut off %s", got)
		}
	})
}

func TestUnwrittenDataIsBoundedByMemoryAndRate(t *testing.T) {
	for name, c := range map[string]struct {
		memory, rate api.Quantity
		want         string
	}{
		"a small node keeps the bound of Linux": {512 * api.MiB, 0, ""},
		"a large node":                          {64 * api.GiB, 0, "1073741824"},
		"a high rate":                           {64 * api.GiB, 100 * api.MiB, "1073741824"},
		"a low rate":                            {512 * api.MiB, 2 * api.MiB, "62914560"},
		"the lowest rate":                       {512 * api.MiB, api.RateMin, "16777216"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, fake.Config{})
				r.start()
				defer r.end()
				r.peer.set(r.powered(1, func(w *model.NodeWork) { w.MemoryBytes, w.Limits.DiskRate = int64(c.memory), c.rate }))
				r.awaitNode(model.ObjReady)
				spec, _ := r.host.Spec(res, "frontend")
				_, got, _ := strings.Cut(spec.Cmdline, "sysctl.vm.dirty_bytes=")
				if got, _, _ = strings.Cut(got, " "); got != c.want {
					t.Errorf("its kernel gets %q, want a bound of %q", spec.Cmdline, c.want)
				}
			})
		})
	}
}
