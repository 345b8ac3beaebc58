package scsi

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"vcn/internal/durable"
)

const (
	bootIDPath = "/proc/sys/kernel/random/boot_id"
	// pastLoss is a line that releases up to 0.6 added when a node wrote again after a crash. Its owner was told
	// then, and may have restarted the node long ago.
	pastLoss = "lost"
)

// FileMark is a Mark in a file, which holds the ID of the boot in which the mark was set. A mark of an earlier boot
// means that the host has crashed. A mark of this boot means at most that the process has, and then the page cache
// still has the writes.
type FileMark struct {
	path, boot string
	lost       atomic.Bool
}

// OpenMark reads the mark at path, whose directory must exist. A file with unknown content counts as a loss.
func OpenMark(path string) (*FileMark, error) {
	boot, err := os.ReadFile(bootIDPath)
	if err != nil {
		return nil, fmt.Errorf("open mark: %w", err)
	}
	m := &FileMark{path: path, boot: strings.TrimSpace(string(boot))}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("open mark: %w", err)
	}
	m.lost.Store(slices.ContainsFunc(strings.Fields(string(text)), func(line string) bool {
		return line != m.boot && line != pastLoss
	}))
	return m, nil
}

// Lost implements Mark.
func (m *FileMark) Lost() bool { return m.lost.Load() }

// Set implements Mark.
func (m *FileMark) Set() error {
	if err := durable.WriteFile(m.path, []byte(m.boot+"\n"), 0o600); err != nil {
		return fmt.Errorf("set mark: %w", err)
	}
	return nil
}

// Clear implements Mark. It also forgets a loss.
func (m *FileMark) Clear() error {
	if err := os.Remove(m.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("clear mark: %w", err)
	}
	m.lost.Store(false)
	return nil
}
