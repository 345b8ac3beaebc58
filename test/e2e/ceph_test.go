//go:build rooted && scenarios

package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// cephCommits keeps the job busy for longer than the loss of a host takes to begin.
const cephCommits = 80

// cephLab is a cephSite with the cluster "lab", all of whose disks are in Ceph.
type cephLab struct {
	cephSite
	login login
}

// TestAnyOfThreeServersMayDieWithCeph patches and shuts down three hosts that run Ceph. Then one dies under a job.
func TestAnyOfThreeServersMayDieWithCeph(t *testing.T) {
	s := cephLab{startHostsWithCeph(t), newLogin(t)}
	// The worker fills a host, so the frontend runs on another.
	ctl(t, slices.Concat([]string{"reserve", "lab", "--project", "e2e", "--user", "alice", "--key", s.login.key + ".pub", "--for", "4h", "--workers", "1",
		"--storage", "ceph"}, withSQLite, emulatedWith("--cpus", "3"))...)
	awaitState(t, "lab", api.StateActive, provisionMax)
	need(t, "all hosts reboot", s.rebootAll)
	need(t, "the site is shut down", s.shutDown)
	need(t, "the host of the leader and the frontend dies", s.loseLeader)
}

// rebootAll fails if a write is lost, or a node restarts.
func (s cephLab) rebootAll(t *testing.T) {
	boots := s.login.bootIDs(t, must[api.Reservation](t, "show", "lab"))
	records := s.login.writeRecords(t, "lab", api.FrontendName, "records")
	bed.ServeReboots(t, func(i int) error { return s.servers[i].Boot(context.WithoutCancel(t.Context())) })
	patchAllHosts(t)
	t.Logf("the reboots held up writes for at most %v", records.goOn(t))
	records.end(t)
	if now := s.login.bootIDs(t, must[api.Reservation](t, "show", "lab")); !maps.Equal(now, boots) {
		t.Errorf("nodes have restarted: their boots were %v, and are %v", boots, now)
	}
	s.awaitClean(t)
}

func (s cephLab) shutDown(t *testing.T) {
	s.login.anew().run(t, askMax, "lab", api.FrontendName, "echo kept >unflushed\n")
	t.Log(ctl(t, "host", "maintenance", "--all", "--start", "asap", "--for", "1h", "--reason", "work on the mains"))
	if out, err := bed.Vcnctl(bounded(t, convergeMax), "host", "maintenance", "--all", "--wait"); err != nil || !strings.Contains(out, "The power may go") {
		t.Fatal(out, err)
	}
	if guests := allGuests(t); len(guests) > 0 {
		t.Fatalf("the power may go, and these guests run: %v", guests)
	}
	for i := range bed.Hosts {
		if err := bed.PowerOff(t.Context(), i); err != nil {
			t.Fatal(err)
		}
	}
	for i := range bed.Hosts {
		if err := s.servers[i].Boot(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := bed.PowerOn(t.Context(), i); err != nil {
			t.Fatal(err)
		}
	}
	until(t, convergeMax, "the shutdown to be ended", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "host", "maintenance", "--all", "--cancel")
		return err == nil, fmt.Sprint(out, err)
	})
	s.login.newJobOnEachWorker(t, "lab")
	if got := s.login.anew().run(t, askMax, "lab", api.FrontendName, "cat unflushed\n"); got != "kept\n" {
		t.Errorf("a file from just before the shutdown has %q", got)
	}
	s.awaitClean(t)
}

func (s cephLab) loseLeader(t *testing.T) {
	before := must[api.Reservation](t, "show", "lab")
	victim := before.Nodes[0].Host
	makeLeader(t, victim)
	job := s.login.startSQLiteJob(t, "lab", cephCommits)
	count, _ := job.acknowledged(t)
	if leader := must[api.Status](t, "status").Leader; leader != victim || count > cephCommits/2 {
		t.Fatalf("%s leads and not %s, or the job is nearly done with %d commits", leader, victim, count)
	}
	if err := bed.PowerOff(t.Context(), indexOf(t, victim)); err != nil {
		t.Fatal(err)
	}
	died := time.Now()
	t.Logf("%s has died at %s, after %d commits", victim, died.Format(time.TimeOnly), count)
	until(t, provisionMax, "the frontend to be ready elsewhere", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		return err == nil && r.Nodes[0].Host != victim && r.Nodes[0].State == "ready", fmt.Sprint(nodeStates(r), err)
	})
	t.Logf("the frontend is ready elsewhere after %v", time.Since(died).Round(time.Second))

	job.awaitEnd(t)
	count, pause := job.acknowledged(t)
	t.Logf("the job has stood still for %v\n%s", pause, ctl(t, "events"))
	if count != cephCommits {
		t.Errorf("the job has made %d commits, want %d", count, cephCommits)
	}
	job.wantCommits(t, cephCommits)
	s.login.newJobOnEachWorker(t, "lab")
	out, _ := bed.Vcnctl(bounded(t, askMax), "doctor") // it fails if it finds something
	if t.Log(out); !strings.Contains(out, victim) {
		t.Errorf("the doctor does not name %s", victim)
	}
}

// makeLeader restarts the vcnd of each other host that leads, until a host is elected.
func makeLeader(t *testing.T, name string) {
	t.Helper()
	until(t, convergeMax, name+" to lead", func(ctx context.Context) (bool, string) {
		awaitHosts(t)
		leader := must[api.Status](t, "status").Leader
		if leader == name {
			return true, ""
		}
		if err := errors.Join(host(t, leader).Stop(), host(t, leader).Start(ctx)); err != nil {
			t.Fatal(err)
		}
		return false, leader + " leads"
	})
}
