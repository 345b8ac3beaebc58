package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"vcn/api"
)

// programs adds to an advert which programs run here, and which are installed.
func (d *Daemon) programs(ctx context.Context, extra map[string]string) {
	extra[advertStarted] = d.started.UTC().Format(time.RFC3339Nano)
	if v := d.program.newer(ctx, os.Getpid()); v != "" {
		extra[advertNewer] = v
	}
	if d.drv.targets == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, targetAnswerMax)
	defer cancel()
	if pid, err := d.drv.targets.PID(ctx); err == nil {
		if v := d.program.newer(ctx, pid); v != "" {
			extra[advertNewerTarget] = v
		}
	}
}

// restartPart starts this daemon anew, or the target process.
func (d *Daemon) restartPart(ctx context.Context, target bool) error {
	if v := d.program.newer(ctx, os.Getpid()); strings.HasPrefix(v, doesNotRun) {
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "on host " + d.cfg.Name + " is installed " + v, Next: "install the package there again"}
	}
	if !target {
		time.AfterFunc(answerTime, func() { d.restart(ErrRestart) })
		return nil
	}
	if d.drv.targets == nil {
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "host " + d.cfg.Name + " serves no disks", Next: "only hosts of class storage do"}
	}
	if err := d.drv.targets.Restart(ctx); err != nil {
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: fmt.Sprintf("the target process of host %s cannot restart itself: %s", d.cfg.Name, strings.TrimSpace(err.Error())),
			Next: "run on it: systemctl restart vcnd-target"}
	}
	return nil
}

// ErrRestart ends Run and RunTarget when the process is to go on as the program that is on the
// disk now. See Reexec.
var ErrRestart = errors.New("restart was asked for")

// Reexec replaces this process by its program as it is on the disk now. The process keeps its id,
// so systemd and whoever else started it notice nothing.
func Reexec() error {
	path, err := os.Executable()
	if err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	return fmt.Errorf("restart %s: %w", path, syscall.Exec(path, os.Args, os.Environ()))
}
