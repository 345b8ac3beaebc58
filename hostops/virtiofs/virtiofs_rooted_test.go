//go:build rooted

package virtiofs

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/rolls"
	"vcn/test/debian"
)

var node = hostops.LeasedNode{Reservation: "r", Node: "frontend", Generation: 1}

func succeeds(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for began := time.Now(); !ok(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 2*time.Minute {
			t.Fatal("waited in vain for", what)
		}
	}
}

// mounted returns a new, empty file system.
func mounted(t *testing.T, kind, options string) string {
	dir, err := os.MkdirTemp("/tmp", "vcn-share")
	succeeds(t, err, os.Chmod(dir, 0o755), syscall.Mount("share", dir, kind, 0, options))
	t.Cleanup(func() {
		_ = syscall.Unmount(dir, syscall.MNT_DETACH) // the test may have done it
		succeeds(t, os.RemoveAll(dir))
	})
	return dir
}

// site returns a host with the healthy share genomes.
func site(t *testing.T) Config {
	dir := mounted(t, "tmpfs", "mode=755")
	succeeds(t, os.WriteFile(filepath.Join(dir, "yeast"), nil, 0o644))
	c := Config{Dir: mounted(t, "tmpfs", ""), Program: debian.Program(t, rolls.Debian13, "/usr/libexec/virtiofsd"), Shares: map[string]Directory{"genomes": {Path: dir, User: "daemon"}}}
	t.Cleanup(func() {
		all, _ := New(c).List(t.Context())
		for name := range c.Shares {
			all = append(all, hostops.ShareServer{Share: name})
		}
		for _, s := range all {
			succeeds(t, New(c).remove(s))
		}
	})
	return c
}

func watch(t *testing.T, d *Driver) *Driver {
	d.probeEvery = 100 * time.Millisecond
	var wg sync.WaitGroup
	wg.Go(func() { d.Watch(t.Context(), func(name, fault string) { t.Log(name, fault) }) })
	t.Cleanup(wg.Wait)
	return d
}

func TestContract(t *testing.T) {
	c := site(t)
	hosttest.TestShares(t, hosttest.SharesEnv{
		Open: func() hostops.Shares { return New(c) },
		End: func(s hostops.Share) { // as a QEMU that ends
			conn, err := net.Dial("unix", s.Socket)
			succeeds(t, err)
			conn.Close()
			await(t, "the server to end", func() bool { all, _ := New(c).List(t.Context()); return all[0].Ended })
		},
		Unmount: func() { succeeds(t, syscall.Unmount(c.Shares["genomes"].Path, syscall.MNT_DETACH)) },
	})
	if left, _ := os.ReadDir(c.Dir); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestServerIsConfinedUntilItIsWithdrawn(t *testing.T) {
	d := New(site(t))
	_, err := d.Serve(t.Context(), node, "genomes")
	record, _ := d.files(hostops.ShareServer{Node: node, Share: "genomes"})
	pid, err1 := os.ReadFile(record)
	status, err2 := os.ReadFile("/proc/" + string(pid) + "/status")
	_, err3 := os.Stat("/proc/" + string(pid) + "/root/yeast")
	succeeds(t, err, err1, err2, err3, os.Link(record, filepath.Join(d.cfg.Dir, "kept")))
	if !strings.Contains(string(status), "Uid:\t1\t1\t1\t1\n") {
		t.Errorf("it does not run as daemon:\n%s", status)
	}
	succeeds(t, d.Withdraw(t.Context(), node.Reservation, node.Node))
	await(t, "all its processes to end", func() bool { return !runs(filepath.Join(d.cfg.Dir, "kept")) })
}

func TestServerDoesNotInheritThePriorityOfVcnd(t *testing.T) {
	c := site(t)
	favoured := filepath.Join(c.Shares["genomes"].Path, "favoured")
	// Only root may raise a priority, so the server waits until the test has done that.
	script := "#!/bin/sh\nuntil [ $(nice) = -10 ]; do sleep 0.1; done\nexec " + c.Program + ` "$@"`
	succeeds(t, os.WriteFile(favoured, []byte(script), 0o755))
	c.Program = favoured
	d := New(c)
	served := make(chan error, 1)
	go func() {
		_, err := d.Serve(t.Context(), node, "genomes")
		served <- err
	}()
	record, _ := d.files(hostops.ShareServer{Node: node, Share: "genomes"})
	var pid int
	await(t, "its start", func() bool {
		text, _ := os.ReadFile(record)
		_, err := fmt.Sscan(string(text), &pid)
		return err == nil
	})
	succeeds(t, syscall.Setpriority(syscall.PRIO_PROCESS, pid, -10))
	succeeds(t, <-served)
	out, err := exec.CommandContext(t.Context(), "ps", "-L", "-o", "nice=", "--sid", fmt.Sprint(pid)).Output()
	if err != nil || strings.Trim(string(out), "0 \n") != "" {
		t.Errorf("its threads have the niceness %q: %v", out, err)
	}
}

func TestFaultSaysWhatIsWrong(t *testing.T) {
	good := site(t).Shares["genomes"]
	failing := filepath.Join(good.Path, "failing")
	succeeds(t, os.WriteFile(failing, []byte("#!/bin/sh\necho --readonly; echo '[12:00 ERROR] no namespaces' >&2"), 0o755))
	for want, c := range map[string]struct {
		dir     Directory
		program string
	}{
		"/etc is not mounted":           {dir: Directory{Path: "/etc", User: "daemon"}},
		"is empty":                      {dir: Directory{Path: mounted(t, "tmpfs", ""), User: "daemon"}},
		"Permission denied":             {dir: Directory{Path: mounted(t, "tmpfs", "mode=700"), User: "daemon"}},
		"No such file":                  {dir: Directory{Path: good.Path + "/gone", User: "daemon"}},
		"knows no user vcn-none":        {dir: Directory{Path: good.Path, User: "vcn-none"}},
		"rights of root":                {dir: Directory{Path: good.Path, User: "0"}},
		"cannot enforce read-only":      {good, "/bin/true"},
		"does not start: no namespaces": {good, failing},
	} {
		t.Run(want, func(t *testing.T) {
			conf := site(t)
			if conf.Shares["genomes"] = c.dir; c.program != "" {
				conf.Program = c.program
			}
			d := watch(t, New(conf))
			await(t, "that fault", func() bool { return strings.Contains(d.Fault("genomes"), want) })
		})
	}
}

func TestShareThatHangsHoldsUpNoOtherAndComesBack(t *testing.T) {
	fuse, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0) // nobody answers behind it
	succeeds(t, err)
	defer fuse.Close()
	c, hung := site(t), mounted(t, "fuse", fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other", fuse.Fd()))
	c.Shares["hung"] = Directory{Path: hung, User: "daemon"}
	d := New(c)
	d.patience = 2 * time.Second
	if _, err := watch(t, d).Serve(t.Context(), node, "hung"); err == nil {
		t.Error("it is served")
	}
	await(t, "the fault", func() bool { return strings.Contains(d.Fault("hung"), "does not answer") && d.Fault("genomes") == "" })
	await(t, "the other to be served", func() bool { _, err := d.Serve(t.Context(), node, "genomes"); return err == nil })
	succeeds(t, fuse.Close(), syscall.Unmount(hung, syscall.MNT_DETACH), syscall.Mount(c.Shares["genomes"].Path, hung, "", syscall.MS_BIND, ""))
	await(t, "its return", func() bool { return d.Fault("hung") == "" })
}
