package testbed

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"vcn/internal/pause"
)

// All hosts share this machine's kernel. So each has a directory that stands for its /proc and /boot, and its
// rebootCommand only leaves a file there.

const firstKernel = "6.12.43+deb13-amd64"

func (h *Host) bootRoot() string { return filepath.Join(h.Dir, "boot-root") }

func (h *Host) rebootRequest() string { return filepath.Join(h.bootRoot(), "reboot-requested") }

func (h *Host) writeBootFile(name, text string) error {
	path := filepath.Join(h.bootRoot(), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(text+"\n"), 0o600)
}

// InstallKernel gives the host a kernel for its next boot, such as 6.12.48+deb13-amd64.
func (h *Host) InstallKernel(release string) error {
	return errors.Join(h.writeBootFile("boot/vmlinuz-"+release, ""), h.writeBootFile("boot/default", release))
}

// beginBoot gives the host a new boot id, and the kernel that was installed last.
func (h *Host) beginBoot() error {
	kernel := firstKernel
	if installed, err := os.ReadFile(filepath.Join(h.bootRoot(), "boot/default")); err == nil {
		kernel = strings.TrimSpace(string(installed))
	}
	return errors.Join(h.writeBootFile("proc/sys/kernel/random/boot_id", rand.Text()), h.writeBootFile("proc/sys/kernel/osrelease", kernel))
}

// Reboot ends all processes of a host, vcnd first, and starts the host with a new boot id. whileOff may be nil.
func (t *Testbed) Reboot(ctx context.Context, i int, whileOff func(i int) error) error {
	h := t.Hosts[i]
	if err := errors.Join(h.Stop(), endProcesses(ctx, h.NS), t.Cut(ctx, i)); err != nil {
		return fmt.Errorf("shut down %s: %w", h.Name, err)
	}
	if whileOff != nil {
		if err := whileOff(i); err != nil {
			return fmt.Errorf("while %s is off: %w", h.Name, err)
		}
	}
	return t.PowerOn(ctx, i)
}

// ServeReboots calls Reboot for each host that runs its rebootCommand, until the test ends. It needs Config.Reboots.
// Call it after the cleanup that takes the testbed down has been registered.
func (t *Testbed) ServeReboots(tb testing.TB, whileOff func(i int) error) {
	if !t.cfg.Reboots {
		tb.Fatal("the hosts have no rebootCommand: set Config.Reboots")
	}
	var hosts sync.WaitGroup
	tb.Cleanup(hosts.Wait)
	for i, h := range t.Hosts {
		hosts.Go(func() {
			for pause.For(tb.Context(), pollMax) {
				if os.Remove(h.rebootRequest()) != nil {
					continue
				}
				if err := t.Reboot(context.WithoutCancel(tb.Context()), i, whileOff); err != nil {
					tb.Error(err)
				}
			}
		})
	}
}
