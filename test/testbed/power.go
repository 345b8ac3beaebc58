package testbed

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"

	"vcn/hostops/hosttest/libvirtd"
)

// PowerOff ends all processes of a host at once, and tells no other host. What they have written stays, flushed or not.
func (t *Testbed) PowerOff(ctx context.Context, i int) error {
	if err := t.Cut(ctx, i); err != nil {
		return err
	}
	pids, err := pidsIn(ctx, t.Hosts[i].NS)
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGKILL) // endProcesses finds one that stays
	}
	return errors.Join(err, endProcesses(ctx, t.Hosts[i].NS))
}

// PowerOn undoes PowerOff. The host has a new boot id.
func (t *Testbed) PowerOn(ctx context.Context, i int) error {
	h := t.Hosts[i]
	if !t.cfg.StandIn {
		if _, err := libvirtd.Start(ctx, libvirtd.Config{Netns: "/run/netns/" + h.NS, Dir: filepath.Join(h.Dir, "libvirt")}); err != nil {
			return fmt.Errorf("start libvirtd of %s: %w", h.Name, err)
		}
	}
	return errors.Join(h.beginBoot(), t.Mend(ctx, i), h.Start(ctx))
}
