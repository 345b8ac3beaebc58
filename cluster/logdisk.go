package cluster

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/raft"
)

// logDisk is the store of Raft's log. It remembers why the last write failed, because
// Raft passes on only the error's text.
type logDisk struct {
	raft.LogStore
	fault atomic.Pointer[error]
}

// StoreLog implements raft.LogStore.
func (d *logDisk) StoreLog(e *raft.Log) error { return d.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore.
func (d *logDisk) StoreLogs(logs []*raft.Log) error {
	err := d.LogStore.StoreLogs(logs)
	if err != nil {
		d.fault.Store(&err)
	} else if d.fault.Load() != nil {
		d.fault.Store(nil)
	}
	return err
}

// failing returns why the last write failed, or nil.
func (d *logDisk) failing() error {
	if fault := d.fault.Load(); fault != nil {
		return *fault
	}
	return nil
}

// explain turns Raft's error into one of this package if the disk has failed.
func (d *logDisk) explain(err error) error {
	fault := d.fault.Load()
	switch {
	case fault == nil:
		return err
	case errors.Is(*fault, syscall.ENOSPC), errors.Is(*fault, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", ErrFull, *fault)
	}
	// The entry may have been written without being durable.
	return fmt.Errorf("%w: %w", ErrOutcomeUnknown, *fault)
}
