package process

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// ErrRestart ends "vcnd run" and "vcnd target" when the process is to go on as the program that is on the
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
