package process

import (
	"context"
	"os/exec"
	"strings"
	"time"
)

const systemdAnswerMax = 40 * time.Second

// SystemIsStopping reports whether systemd is rebooting, halting or powering off this machine. It is false on a
// machine without systemd, and if systemd does not answer.
func SystemIsStopping(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, systemdAnswerMax)
	defer cancel()
	state, _ := exec.CommandContext(ctx, "systemctl", "is-system-running").Output() // it fails in each state but "running"
	return strings.TrimSpace(string(state)) == "stopping"
}
