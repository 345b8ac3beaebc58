package target

import (
	"context"
	"errors"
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
	askEvery   = 10 * time.Second
	// AnswerMax is how long a target process that runs may take to answer.
	AnswerMax = 3 * time.Second
	// startMax is long: a target process waits for its disks, and publishes all
	// that is in its table, before it answers.
	startMax = time.Minute
)

// errStuck says that a target process hangs, and does not end although it was killed.
var errStuck = errors.New("the one before was killed, and still waits in the kernel, mostly for a disk")

// Keep starts the target process where none runs, and again when it is
// lost, until ctx ends. A running one, whoever started it, is left alone, also
// at our end: restarting vcnd never stops a disk. Where systemd keeps one too
// (vcnd-target.service), whichever comes second waits for the first to end.
// Only a process that hangs, or listens at another portal than the configured one, is replaced.
// Keep calls silent when the process has left two questions unanswered, and when it answers again.
func Keep(ctx context.Context, c config.Config, confPath string, t *targetd.Client, silent func(bool), log *slog.Logger) error {
	ensure := func() error {
		if answers(ctx, t) {
			return nil
		}
		return start(ctx, c, confPath, t, func() { silent(true) }, log)
	}
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	var asked time.Time
	for {
		// The lock goes with the process. One that hangs is found by asking.
		if held, err := targetd.Held(c.TargetState()); !held || err != nil || time.Since(asked) >= askEvery {
			switch err := ensure(); {
			case ctx.Err() != nil:
			case err == nil:
				silent(false)
				followPortal(ctx, c, confPath, t, log) // a process that has waited to take over has the settings of its start
			case asked.IsZero() && !errors.Is(err, errStuck):
				return err
			default:
				log.Error("cannot restart target process", "err", err)
			}
			asked = time.Now()
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}

// ask has the process list its exports and sessions. Unlike a connection, the kernel cannot do that for it.
func ask(ctx context.Context, t hostops.Targets) error {
	ctx, cancel := context.WithTimeout(ctx, AnswerMax)
	defer cancel()
	_, err := t.List(ctx)
	return err
}

func answers(ctx context.Context, t hostops.Targets) bool { return ask(ctx, t) == nil }

// start starts "vcnd target" detached, unless one starts or drains
// already, and waits until one answers. While one runs, no second one is
// started: it would wait behind the first, and each look would add another.
// It calls unanswered after each question in vain.
func start(ctx context.Context, c config.Config, confPath string, t *targetd.Client, unanswered func(), log *slog.Logger) error {
	var spawned time.Time // one that ends early is started again
	var lives atomic.Bool // on a slow host it may not have taken its lock yet
	var hang hangWatch
	defer hang.forget()
	deadline := time.Now().Add(startMax)
	for { // ask takes its time where nobody answers: look for a process first
		if time.Since(spawned) > checkEvery && !lives.Load() {
			held, err := targetd.Held(c.TargetState())
			if err == nil && !held {
				spawned, err = time.Now(), spawn(c, confPath, &lives, log)
			}
			if err != nil {
				return fmt.Errorf("start target process: %w", err)
			}
		}
		err := ask(ctx, t)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		unanswered()
		if errors.Is(err, context.DeadlineExceeded) {
			hang.timedOut(ctx, t, log)
		} else {
			hang.forget()
		}
		switch {
		case time.Now().Before(deadline):
			time.Sleep(20 * time.Millisecond)
		case hang.killed():
			return fmt.Errorf("start target process: %w", errStuck)
		default:
			return fmt.Errorf("start target process: it does not answer at %s; see %s, or journalctl -u vcnd-target", c.TargetSocket(), logPath(c))
		}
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
