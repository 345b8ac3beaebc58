package virtiofs

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"vcn/hostops"
	"vcn/internal/pause"
)

// Fault is hostops.Shares. A share counts as healthy until its first probe ends, so that a restart of vcnd
// moves no booking.
func (d *Driver) Fault(name string) string {
	if _, ok := d.cfg.Shares[name]; !ok {
		return "it is not in vcnd.yaml"
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.faults[name]
}

// Watch probes all shares until ctx ends. It calls changed when Fault has news.
func (d *Driver) Watch(ctx context.Context, changed func(name, fault string)) {
	var wg sync.WaitGroup
	for name := range d.cfg.Shares {
		wg.Go(func() { d.watch(ctx, name, changed) })
	}
	wg.Wait()
}

func (d *Driver) watch(ctx context.Context, name string, changed func(name, fault string)) {
	for healthy := false; ctx.Err() == nil; pause.For(ctx, d.probeEvery) {
		ended, err := d.within(ctx, func(ctx context.Context) error {
			if !healthy {
				return d.trial(ctx, name)
			}
			_, err := probe(ctx, d.cfg.Shares[name])
			return err
		})
		fault := ""
		if err != nil {
			fault = fmt.Sprintf("%.300s", strings.Join(strings.Fields(err.Error()), " "))
		}
		if ctx.Err() == nil && fault != d.Fault(name) {
			d.mu.Lock()
			d.faults[name] = fault
			d.mu.Unlock()
			changed(name, fault)
		}
		select { // processes that cannot be killed must not pile up
		case <-ended:
			healthy = err == nil
		case <-ctx.Done():
		}
	}
}

// within runs f, and gives it up after the driver's patience. The channel is closed when f has returned.
func (d *Driver) within(ctx context.Context, f func(context.Context) error) (<-chan struct{}, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, d.patience, fmt.Errorf("its file system does not answer within %v", d.patience))
	defer cancel()
	var err error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err = f(ctx)
	}()
	select {
	case <-ended:
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return ended, context.Cause(ctx)
	}
	return ended, err
}

// trial starts a server for no node, and ends it. That shows whether the kernel allows its sandbox.
func (d *Driver) trial(ctx context.Context, name string) error {
	if help, _ := exec.CommandContext(ctx, d.cfg.Program, "--help").Output(); !strings.Contains(string(help), "--readonly") {
		return fmt.Errorf("%s is missing or cannot enforce read-only; Debian 13's package virtiofsd can", d.cfg.Program)
	}
	s := hostops.ShareServer{Share: name}
	return errors.Join(d.remove(s), d.start(ctx, s), d.remove(s))
}

// probeScript looks at the directory $1. "stat -f" asks the file server, whatever the host has cached.
const probeScript = `stat -f -- "$1/." >/dev/null && cd -P -- "$1" || exit
mount=$(findmnt -fno TARGET -T .) && first=$(find . -mindepth 1 -print -quit) || exit
[ "$mount" != / ] || { echo "$1 is not mounted: it lies on the root file system"; exit 1; }
[ -n "$first" ] || { echo "$1 is empty, as if it were not mounted"; exit 1; }`

// probe returns the account of a share if the share is mounted, and that account can list it.
func probe(ctx context.Context, s Directory) (*syscall.Credential, error) {
	who, err := account(ctx, s.User)
	if err != nil {
		return nil, err
	}
	if who.Uid == 0 {
		return nil, fmt.Errorf("its user %s has the rights of root", s.User)
	}
	cmd := command(ctx, who, "/bin/sh", "-c", probeScript, "probe", s.Path)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s (as %s: %w)", strings.TrimSpace(string(out)), s.User, err)
	}
	return who, nil
}

// command prepares a process of an account in a session of its own. It gets nothing of vcnd's environment.
func command(ctx context.Context, who *syscall.Credential, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env = "/", []string{"PATH=/usr/bin:/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: who, Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// account returns the ids of a user. It asks id(1), because a static program knows no accounts of LDAP.
func account(ctx context.Context, user string) (*syscall.Credential, error) {
	cmd := command(ctx, nil, "/bin/sh", "-c", `id -u -- "$1" && id -G -- "$1"`, "account", user)
	out, err := cmd.Output()
	var ids []uint32
	for word := range strings.FieldsSeq(string(out)) {
		id, bad := strconv.ParseUint(word, 10, 32)
		ids, err = append(ids, uint32(id)), errors.Join(err, bad)
	}
	if err != nil || len(ids) < 2 {
		return nil, fmt.Errorf("the host knows no user %s", user)
	}
	return &syscall.Credential{Uid: ids[0], Gid: ids[1], Groups: ids[1:]}, nil
}
