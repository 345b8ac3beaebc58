//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/internal/pause"
)

// TestRestoreKeepsLaterChanges restores a state from before a cluster was extended and closed, and a member was removed.
func TestRestoreKeepsLaterChanges(t *testing.T) {
	alice := newLogin(t)
	startHosts(t)
	ctl(t, alice.reserve("lab", "e2e", 1)...)
	booked := awaitState(t, "lab", api.StateActive, provisionMax)
	mia, miasSession := inviteMia(t)
	ctl(t, "user", "add", "lab", "--members", "mia", "--admin")
	ssh := func(ctx context.Context, user string, l login, line string) (string, error) {
		return bed.Vcnctl(ctx, "ssh", "lab", "--via", "auto", "--user", user, "-i", l.key, "--", line)
	}
	until(t, convergeMax, "mia to log in", func(ctx context.Context) (bool, string) {
		_, err := ssh(ctx, "mia", mia, "true")
		return err == nil, fmt.Sprint(err)
	})
	token := must[api.Token](t, "token", "create", "--kind", "project", "--project", "e2e", "--for", "1h")
	time.Sleep(time.Until(booked.Start)) // a cluster can be active earlier, and a slot has at least a minute
	oldEnd := time.Now().Add(time.Minute + time.Second).UTC()
	ctl(t, "change", "lab", "--end", oldEnd.Format(time.RFC3339), "--no-wait")
	state := filepath.Join(t.TempDir(), "state")
	ctl(t, "snapshot", "save", state)

	ctl(t, "extend", "lab", "7d")
	alice.run(t, askMax, "lab", api.FrontendName, "echo written after the snapshot >thesis\n")
	ctl(t, "project", "change", "e2e", "--reach", "none", "--reach-from", "none")
	ctl(t, "member", "remove", "mia", "--project", "e2e", "--yes")
	ctl(t, "token", "revoke", token.ID)
	ctl(t, alice.reserve("later", "other", 0)...)
	awaitState(t, "later", api.StateActive, provisionMax)
	lab, guests := must[api.Reservation](t, "show", "lab"), allGuests(t)
	time.Sleep(time.Until(oldEnd)) // by the snapshot its slot is over
	staysClosed(t, booked.Frontend.Address)

	killAll(t)
	rescue(t, "restore", state, "--replace", "--older")
	refusesMia := func(when string) {
		if _, _, err := miasSession.Reservation(bounded(t, askMax), lab.ID, 0, 0); err == nil {
			t.Errorf("%s mia's session reads the cluster", when)
		}
		if _, err := ssh(bounded(t, askMax), "mia", mia, "true"); err == nil {
			t.Errorf("%s mia logs in", when)
		}
	}
	refusesMia("during the recovery")
	until(t, convergeMax, "the status to show what differs", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "status")
		return strings.Contains(out, "cluster e2e/lab: it ends at") && strings.Contains(out, "cluster other/later: it has begun"), fmt.Sprint(out, err)
	})
	endRecovery(t)

	awaitWhole(t, "lab")
	if out, err := ssh(bounded(t, askMax), "alice", alice, "srun cat thesis"); out != "written after the snapshot\n" {
		t.Errorf("a job reads %q: %v", out, err)
	}
	if got := must[api.Reservation](t, "show", "lab"); got.State != api.StateActive || !got.End.Equal(lab.End) {
		t.Errorf("it is %s until %s, want %s", got.State, got.End, lab.End)
	}
	if now := allGuests(t); !maps.Equal(guests, now) {
		t.Errorf("the guests were %v, and are %v", guests, now)
	}
	if slices.ContainsFunc(must[api.List[api.Token]](t, "token", "list").Items, func(o api.Token) bool { return o.ID == token.ID }) {
		t.Error("the revoked token is back")
	}
	refusesMia("after the recovery")
	ctl(t, "release", "later", "--yes")

	step(t, "a recovery without a store restarts the nodes with their disks", func(t *testing.T) {
		restoreWithoutStore(t, must[api.Volume](t, "volume", "show", "lab.homes").Host)
		until(t, provisionMax, "a new frontend to have the file", func(ctx context.Context) (bool, string) {
			r, _ := query[api.Reservation](ctx, "show", "lab")
			if len(r.Nodes) == 0 || r.Nodes[0].Generation < 1<<32 || r.Nodes[0].State != "ready" {
				return false, fmt.Sprint(r.Nodes)
			}
			out, err := ssh(ctx, "alice", alice, "cat thesis")
			return out == "written after the snapshot\n", fmt.Sprint(out, err)
		})
	})
}

// restoreWithoutStore goes through a recovery while a storage host's vcnd is down, and then starts that.
func restoreWithoutStore(t *testing.T, name string) {
	state := filepath.Join(t.TempDir(), "state")
	ctl(t, "snapshot", "save", state)
	killAll(t)
	if out, err := bed.Hosts[0].Vcnd(t.Context(), "restore", state, "--replace", "--older", "--yes"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	start := func(store bool) {
		for _, h := range bed.Hosts {
			if (h.Name == name) != store {
				continue
			}
			if err := h.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	start(false)
	until(t, convergeMax, "the store alone to be absent", func(ctx context.Context) (bool, string) {
		st, err := query[api.Status](ctx, "status")
		return st.Recovery != nil && slices.Equal(st.Recovery.Absent, []string{name}), fmt.Sprint(st.Recovery, err)
	})
	endRecovery(t)
	start(true)
	awaitHosts(t)
}

// staysClosed fails the test if a frontend takes a connection from now until the test's end.
func staysClosed(t *testing.T, address string) {
	var watcher sync.WaitGroup
	t.Cleanup(watcher.Wait)
	watcher.Go(func() {
		for pause.For(t.Context(), 100*time.Millisecond) {
			if dial(address, "22", 500*time.Millisecond) == open {
				t.Errorf("the closed cluster takes a connection at %s", time.Now().Format(time.TimeOnly))
				return
			}
		}
	})
}
