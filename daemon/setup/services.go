package setup

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"vcn/daemon/bootstrap"
	"vcn/internal/pause"
	"vcn/internal/subprocess"
)

const (
	startTimeMax = 3 * time.Minute
	pollEvery    = 500 * time.Millisecond
)

// checkUnits returns an error unless systemd could start vcnd.
func checkUnits(ctx context.Context) error {
	state, err := subprocess.Output(exec.CommandContext(ctx, "systemctl", "show", "--property=LoadState", "--value", "vcnd.service"))
	if err == nil && strings.TrimSpace(state) != "loaded" {
		err = errors.New("systemd has no unit vcnd.service")
	}
	if err != nil {
		return fmt.Errorf("%w. Install vcn's package on a server with systemd, or write vcnd.yaml yourself, as docs/howto/install.md shows", err)
	}
	return nil
}

// startServices starts vcnd now and at each boot.
func (s Server) startServices(ctx context.Context) error {
	s.say("Starting vcnd.")
	_, err := subprocess.Output(exec.CommandContext(ctx, "systemctl", "enable", "--now", "vcnd-target", "vcnd"))
	return err
}

// await repeats a step until it succeeds or the site refuses it. After startTimeMax it returns the step's last error.
func await(ctx context.Context, step func(context.Context) error) error {
	for deadline := time.Now().Add(startTimeMax); ; {
		err := step(ctx)
		if err == nil || errors.Is(err, bootstrap.ErrRefused) {
			return err
		}
		if time.Now().After(deadline) || !pause.For(ctx, pollEvery) {
			return fmt.Errorf("%w\nSee why with: journalctl -u vcnd\nThen run this command again, and it goes on from here", err)
		}
	}
}
