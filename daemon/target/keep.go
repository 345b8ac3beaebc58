package target

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"vcn/daemon/config"
	"vcn/hostops"
	"vcn/hostops/iscsi/targetd"
)

const (
	checkEvery = 2 * time.Second // a look at its lock
	askEvery   = 30 * time.Second
	// AnswerMax is how long a target process that runs may take to answer.
	AnswerMax = 3 * time.Second
	// startMax is long: a target process waits for its disks, and publishes all
	// that is in its table, before it answers.
	startMax = time.Minute
)

// Keep starts the target process where none runs, and again when it is
// lost, until ctx ends. A running one, whoever started it, is left alone, also
// at our end: restarting vcnd never stops a disk. Where systemd keeps one too
// (vcnd-target.service), whichever comes second waits for the first to end.
// Only a process that listens at another portal than the configured one is restarted.
func Keep(ctx context.Context, c config.Config, confPath string, t *targetd.Client, log *slog.Logger) error {
	if answers(ctx, t) {
		log.Info("target process answers")
	} else if err := start(ctx, c, confPath, t, log); err != nil && ctx.Err() == nil {
		return err
	}
	followPortal(ctx, c, confPath, t, log)
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	asked := time.Now()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		// The lock goes with the process. One that hangs is found by asking.
		if held, err := targetd.Held(c.TargetState()); held && err == nil && time.Since(asked) < askEvery {
			continue
		}
		asked = time.Now()
		if ctx.Err() == nil && !answers(ctx, t) {
			if err := start(ctx, c, confPath, t, log); err != nil && ctx.Err() == nil {
				log.Error("cannot restart target process", "err", err)
			}
		}
		followPortal(ctx, c, confPath, t, log) // a process that has waited to take over has the settings of its start
	}
}

func answers(ctx context.Context, t hostops.Targets) bool {
	ctx, cancel := context.WithTimeout(ctx, AnswerMax)
	defer cancel()
	_, err := t.List(ctx)
	return err == nil
}

// start starts "vcnd target" detached, unless one starts or drains
// already, and waits until one answers. While one runs, no second one is
// started: it would wait behind the first, and each look would add another.
func start(ctx context.Context, c config.Config, confPath string, t hostops.Targets, log *slog.Logger) error {
	var spawned time.Time // one that ends early is started again
	var lives atomic.Bool // on a slow host it may not have taken its lock yet
	deadline := time.Now().Add(startMax)
	for { // answers takes its time where nobody does: look for a process first
		if time.Since(spawned) > checkEvery && !lives.Load() {
			held, err := targetd.Held(c.TargetState())
			if err == nil && !held {
				spawned, err = time.Now(), spawn(c, confPath, &lives, log)
			}
			if err != nil {
				return fmt.Errorf("start target process: %w", err)
			}
		}
		if answers(ctx, t) {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("start target process: it does not answer at %s; see %s, or journalctl -u vcnd-target", c.TargetSocket(), logPath(c))
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func logPath(c config.Config) string { return filepath.Join(c.DataDir, "target.log") }

func spawn(c config.Config, confPath string, lives *atomic.Bool, log *slog.Logger) error {
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(logPath(c), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer out.Close()
	cmd := exec.Command(exe, "target", "--config", confPath)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	log.Info("started target process", "pid", cmd.Process.Pid)
	lives.Store(true)
	go func() {
		_ = cmd.Wait() // its log says why it ended
		lives.Store(false)
	}()
	return nil
}
