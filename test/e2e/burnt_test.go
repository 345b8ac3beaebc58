//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
)

// burntHost is a cluster whose job writes to homes that lie on the host of its frontend, which also leads.
type burntHost struct {
	sqliteJob
	before api.Reservation
	host   string
	saved  int // commits that the backup must have
}

// TestOneCommandBringsBackWhatABurntHostHad has three hosts without Ceph.
func TestOneCommandBringsBackWhatABurntHostHad(t *testing.T) {
	startHosts(t, threeSmallHosts)
	b := &burntHost{sqliteJob: sqliteJob{login: newLogin(t)}}
	need(t, "one host has the leader, the frontend and the homes", b.gather)
	need(t, "the homes are backed up while a job commits", b.backUp)
	need(t, "the host dies, and the operator gives one command", b.burn)
	step(t, "it is the same reservation, with the commits of the backup", b.compare)
	step(t, "a new job runs", func(t *testing.T) { b.newJobOnEachWorker(t, "lab") })
	step(t, "the owner's mails are true", b.checkMails)
}

func (b *burntHost) gather(t *testing.T) {
	// The worker needs a host of its own. So it survives, with what it has cached of the database.
	ctl(t, slices.Concat([]string{"reserve", "lab", "--project", "e2e", "--user", "alice", "--key", b.key + ".pub", "--mail", ownerMail,
		"--for", "100d", "--workers", "1"}, withSQLite, emulatedWith("--cpus", "3"))...)
	b.before = awaitState(t, "lab", api.StateActive, provisionMax)
	b.host = b.before.Nodes[0].Host
	until(t, convergeMax, "the homes to move", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "volume", "move", "lab.homes", "--to", b.host) // a schedule may be copying them
		return err == nil, fmt.Sprint(out, err)
	})
	until(t, provisionMax, b.host+" to lead", func(ctx context.Context) (bool, string) {
		awaitHosts(t)
		leader := must[api.Status](t, "status").Leader
		if leader != b.host {
			if err := host(t, leader).Reconfigure(ctx, func(*config.Config) {}); err != nil {
				t.Fatal(err)
			}
		}
		return leader == b.host, leader
	})
	t.Log(ctl(t, "show", "lab"))
}

func (b *burntHost) backUp(t *testing.T) {
	b.sqliteJob = b.startSQLiteJob(t, "lab", 100000)
	ctl(t, "volume", "backup", "lab.homes") // it may join one that a schedule has begun earlier
	b.saved, _ = b.acknowledged(t)
	ctl(t, "volume", "backup", "lab.homes")
}

func (b *burntHost) burn(t *testing.T) {
	if leader := must[api.Status](t, "status").Leader; leader != b.host {
		t.Fatalf("%s leads, want %s", leader, b.host)
	}
	if err := bed.PowerOff(t.Context(), indexOf(t, b.host)); err != nil {
		t.Fatal(err)
	}
	until(t, convergeMax, "the host to count as dead", func(ctx context.Context) (bool, string) {
		loss, err := query[api.HostLoss](ctx, "host", "forget", b.host, "--dry-run")
		return err == nil && !loss.Alive, fmt.Sprint(loss, err)
	})
	t.Log(ctl(t, "host", "forget", b.host, "--dry-run"))
	began := time.Now()
	t.Log(ctl(t, "host", "forget", b.host, "--restore", "--yes"))
	t.Log(ctl(t, "show", "lab"))
	until(t, provisionMax, "the cluster to be back", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		missing := slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return n.State != "ready" })
		return err == nil && !missing && len(r.Conditions) == 0, fmt.Sprint(nodeStates(r), r.Conditions, err)
	})
	t.Logf("it is back %s after the command", time.Since(began).Round(time.Second))
}

func (b *burntHost) compare(t *testing.T) {
	now := must[api.Reservation](t, "show", "lab")
	if now.ID != b.before.ID || now.Nodes[0].PublicIP != b.before.Nodes[0].PublicIP || !now.End.Equal(b.before.End) {
		t.Errorf("it was %+v, and is %+v", b.before, now)
	}
	b.wantCommits(t, b.saved)
	t.Logf("%d commits were before the backup; the database has %s", b.saved, b.run(t, askMax, "lab", api.FrontendName, "sqlite3 commits.db 'SELECT count(*) FROM commits'\n"))
	ctl(t, "volume", "backup", "lab.homes")
	t.Log(ctl(t, "show", "lab"))
}

func (b *burntHost) checkMails(t *testing.T) {
	mails := readMails(t)
	for _, m := range mails {
		t.Logf("mail at %s: %s", m.date.Format(time.TimeOnly), m.text)
		if strings.Contains(m.text, "homes") && strings.Contains(m.text, "with all that was on it") {
			t.Errorf("the homes have a backup, and a mail says: %s", m.text)
		}
	}
	for _, want := range []string{"vcn restores its backup of", "is restored from its backup of"} {
		if !slices.ContainsFunc(mails, func(m ownersMail) bool { return strings.Contains(m.text, want) }) {
			t.Errorf("no mail says %q", want)
		}
	}
}
