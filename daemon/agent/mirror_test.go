package agent

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

func TestCopyIsMadeAgainWhenItsHostRestartsDuringAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteRig(t)
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		r.ready()

		as := r.moving(2)
		r.host.Delay("Mirrors.Mirrored", 1, time.Minute)
		r.peer.set(as)
		r.await("the copy to begin", func() bool { return r.calls("Mirrors.Mirrored") > 0 })
		r.peer.mu.Lock()
		r.peer.epoch = "after"
		r.peer.mu.Unlock()

		var report *model.Object
		r.await("the copy to end", func() bool {
			report = r.peer.last(model.KindMirror)
			return report != nil && report.State != model.ObjWorking
		})
		if report.State == model.ObjReady || !strings.Contains(report.Message, "has restarted") {
			t.Fatalf("a copy that may have lost writes is reported as %+v", report)
		}
		if d := r.host.Inventory().Domains[0]; d.State != hostops.DomainRunning {
			t.Errorf("the guest does not go on with the original: %+v", d)
		}
		r.await("the next copy to be whole", func() bool { return r.peer.stateOf(model.KindMirror) == model.ObjReady })
	})
}

func TestOnlyTheTimerOfTheLatestFreezeThaws(t *testing.T) {
	dir := t.TempDir()
	for name, script := range map[string]string{
		"mountpoint": `[ "$1" = -q ] || echo "254:${2##*/}"`,
		"fsfreeze":   `echo "$1" >&4; [ "$1" = -u ] || exit "$STATUS"`,
		"sleep":      `cat <&3`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	// freeze runs the script. The function that it returns lets the timer expire, and reports whether that has thawed.
	freeze := func(mount, status string) func() bool {
		sleeps, wake, err1 := os.Pipe()
		calls, called, err2 := os.Pipe()
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = errors.Join(wake.Close(), calls.Close()) })
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", freezeScript, "freeze", filepath.Join(dir, "absent", mount), "20", dir)
		cmd.Env, cmd.ExtraFiles = []string{"PATH=" + dir + ":/usr/bin:/bin", "STATUS=" + status}, []*os.File{sleeps, called}
		if err := errors.Join(cmd.Run(), sleeps.Close(), called.Close()); (err == nil) != (status == "0") {
			t.Fatalf("fsfreeze ends with %s, and the script with %v", status, err)
		}
		return func() bool {
			_ = wake.Close()
			said, _ := io.ReadAll(calls)
			return strings.Contains(string(said), "-u")
		}
	}
	first, second, other := freeze("1", "0"), freeze("1", "0"), freeze("2", "0")
	if first() {
		t.Error("the timer of one freeze thaws the next")
	}
	if !second() {
		t.Error("the freeze of another file system has disarmed the timer")
	}
	if refused := freeze("2", "1"); !other() && !refused() {
		t.Error("nothing thaws a file system that was still frozen at the next freeze")
	}
}

func TestNodeWhoseDiskHasLeftItsHostGoesOnOnlyUnderALease(t *testing.T) {
	n := model.NodeWork{Reservation: "r", Node: "frontend", Generation: 1, DiskWork: model.DiskWork{Volume: "v", Portal: "192.0.2.2:3260", Storage: "h2"}}
	in := diffInput{live: true, assign: model.Assignment{Host: "h1", Nodes: []model.NodeWork{n}}}
	in.seen.mirrors = map[string]*mirrorState{nodeKey("r", "frontend"): {Try: 5, Generation: 1, To: "h2", Serials: []string{""}, Done: true}}
	for _, leased := range []bool{false, true} {
		in.leased = map[hostops.LeasedNode]bool{leasedNode(n): leased}
		if resumes := diffMirrors(in)[0].run != nil; resumes != leased {
			t.Errorf("it has a lease: %t; it goes on: %t", leased, resumes)
		}
	}
}
