//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/crashfs"
	"vcn/test/testbed"
)

// TestDatabaseOutlivesACrashOfItsStore crashes the store of the homes under a job that commits to SQLite. The store
// really loses its unflushed writes. The worker's disk is on another store, so its job goes on.
func TestDatabaseOutlivesACrashOfItsStore(t *testing.T) {
	const store, commits = 2, 150
	alice, disk := newLogin(t), crashfs.NewOfSize(t, 100<<30)
	var marks string
	startHosts(t, func(c *testbed.Config) {
		c.Hosts[store].Classes = []api.Class{api.ClassStorage}
		configure := c.Configure
		c.Configure = func(conf *config.Config) {
			configure(conf)
			if slices.Equal(conf.Classes, c.Hosts[store].Classes) {
				conf.Storage.Dir, marks = filepath.Join(disk.Dir, "volumes"), filepath.Join(conf.TargetState(), "marks")
			}
		}
	})
	storeName := bed.Hosts[store].Name
	ctl(t, "host", "cordon", storeName, "--reason", "it is to get only the homes")
	ctl(t, slices.Concat([]string{"reserve", "lab", "--project", "e2e", "--user", "alice", "--key", alice.key + ".pub", "--for", "2h",
		"--workers", "1"}, withSQLite, emulated)...)
	awaitState(t, "lab", api.StateActive, provisionMax)
	releaseLater(t, "lab")
	ctl(t, "host", "uncordon", storeName)
	ctl(t, "volume", "move", "lab.homes", "--to", storeName)

	job := alice.startSQLiteJob(t, "lab", commits)
	const bootID = "cat /proc/sys/kernel/random/boot_id\n"
	frontendBoot := job.run(t, askMax, "lab", api.FrontendName, bootID)
	// This writer never syncs, so that the store has unflushed writes also between two commits.
	job.run(t, askMax, "lab", api.FrontendName, "nohup sh -c 'while dd if=/dev/urandom of=noise bs=4k count=64 oflag=direct conv=notrunc; do :; done' >/dev/null 2>&1 &\n")
	acknowledged, _ := job.acknowledged(t)
	if acknowledged == commits {
		t.Fatal("the job has ended before the crash")
	}

	if err := bed.Cut(t.Context(), store); err != nil { // no guest may hear of the errors of the dead file system
		t.Fatal(err)
	}
	disk.Crash()
	if err := bed.PowerOff(t.Context(), store); err != nil {
		t.Fatal(err)
	}
	disk.Reboot()
	ageMarks(t, marks)
	if err := bed.PowerOn(t.Context(), store); err != nil {
		t.Fatal(err)
	}

	until(t, convergeMax, "the owner to be told", func(context.Context) (bool, string) {
		return count(events(t, "lab"), "node.writes_lost") > 0, ""
	})
	job.awaitEnd(t)
	job.wantCommits(t, commits)
	if job.run(t, askMax, "lab", api.FrontendName, bootID) == frontendBoot {
		t.Error("the frontend has not booted again")
	}
	for _, e := range events(t, "lab") {
		if e.Kind != "node.writes_lost" {
			continue
		}
		if t.Log(e.Message); !strings.Contains(e.Message, fmt.Sprintf("restarts node %s of cluster lab, because the storage host %s", api.FrontendName, storeName)) {
			t.Error("the event does not name the frontend alone, and its store")
		}
	}
}

// ageMarks makes the marks of a target process those of an earlier boot. All hosts of a testbed share one kernel.
func ageMarks(t *testing.T, dir string) {
	t.Helper()
	marks, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(marks) == 0 {
		t.Fatalf("no volume had unflushed writes: %v", err)
	}
	for _, mark := range marks {
		if err := os.WriteFile(mark, []byte("an-earlier-boot\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
