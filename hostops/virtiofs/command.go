package virtiofs

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
)

// toNobody hides the site's ids, which mean other people in a cluster.
const toNobody = "squash-host:0:65534:4294967295"

// serverArgs returns the arguments of a virtiofsd that listens on descriptor 3.
func serverArgs(dir Directory, filesMax uint64) []string {
	// With a pool of threads, a request that waits for the file server holds up neither other requests nor QEMU.
	args := []string{"--readonly", "--sandbox=namespace", "--shared-dir=" + dir.Path, "--fd=3",
		"--translate-uid=" + toNobody, "--translate-gid=" + toNobody, "--thread-pool-size=16", fmt.Sprint("--rlimit-nofile=", filesMax)}
	if dir.NoCache {
		args = append(args, "--cache=never", "--allow-mmap")
	}
	return args
}

// scopedCommand is command for a process that works for a guest. Under systemd it runs in a scope beside the guests,
// so it does not use vcnd's share of the processors.
func scopedCommand(ctx context.Context, who *syscall.Credential, program string, args ...string) *exec.Cmd {
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return command(ctx, who, program, args...)
	}
	var groups []string
	for _, id := range who.Groups {
		groups = append(groups, fmt.Sprint(id))
	}
	// Before= makes a shutdown stop the scope after the guests, which would hang without their shares.
	scope := []string{"--scope", "--quiet", "--collect", "--slice=machine.slice", "--description=vcn share server",
		"--property=Before=libvirt-guests.service"}
	// The option --uid of systemd-run would not set the supplementary groups.
	asAccount := []string{"setpriv", fmt.Sprint("--reuid=", who.Uid), fmt.Sprint("--regid=", who.Gid), "--groups=" + strings.Join(groups, ","), program}
	return command(ctx, nil, "systemd-run", slices.Concat(scope, asAccount, args)...)
}
