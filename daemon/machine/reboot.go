package machine

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"time"

	"vcn/fsm/model"
	"vcn/hostops/facts"
)

// bootRootVariable names a directory that stands for / when the boot id and the kernels are read. It is for the hosts
// of a testbed, which share one kernel.
const bootRootVariable = "VCN_BOOT_ROOT"

// rebootCommand returns the configured command. Only the main process of the systemd unit vcnd.service has a default,
// so that no demo and no test can reboot the machine that it runs on.
func rebootCommand(configured []string, root fs.FS, parentPID int) []string {
	if len(configured) > 0 {
		return configured
	}
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	if parentPID == 1 && bytes.Contains(groups, []byte(":/system.slice/vcnd.service\n")) {
		return []string{"systemctl", "reboot"}
	}
	return nil
}

// Boot describes the present boot, and the kernel and microcode that are installed now.
func (m *Machine) Boot() model.Boot {
	boot := facts.ReadBoot(os.DirFS(cmp.Or(os.Getenv(bootRootVariable), "/")))
	return model.Boot{ID: boot.ID, Kernel: boot.Kernel, PendingKernel: boot.PendingKernel, PendingMicrocode: boot.PendingMicrocode,
		CanReboot: boot.ID != "" && len(m.rebootCommand) > 0}
}

// Reboot runs the command that reboots this machine. It may return before the machine goes down.
func (m *Machine) Reboot(ctx context.Context) error {
	if len(m.rebootCommand) == 0 {
		return errors.New("this host has no rebootCommand")
	}
	cmd := exec.CommandContext(ctx, m.rebootCommand[0], m.rebootCommand[1:]...)
	cmd.WaitDelay = time.Second // a script may leave a child behind that holds its output open
	if out, err := cmd.CombinedOutput(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("run %s: %w: %.200s", strings.Join(m.rebootCommand, " "), err, bytes.TrimSpace(out))
	}
	return nil
}
