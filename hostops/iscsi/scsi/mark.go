package scsi

import (
	"sync"
	"sync/atomic"
	"time"
)

// Mark records durably that a volume has writes which were acknowledged and not yet flushed.
// Calls of Set and Clear do not overlap.
type Mark interface {
	// Set makes the mark. If it returns nil, the mark survives a crash of the host.
	Set() error
	// Clear removes the mark. This need not be durable.
	Clear() error
	// Lost reports whether the host has crashed while the mark was set.
	Lost() bool
}

// cleanInterval is how long a mark stays at least. So marking costs a volume at most two small fsyncs in this time.
const cleanInterval = 10 * time.Second

// marker decides when a unit sets and clears its Mark.
type marker struct {
	dirty   atomic.Bool   // this unit has set the mark
	writes  atomic.Uint64 // acknowledged before they were durable; one stands for all writes of earlier processes
	durable atomic.Uint64 // how many of those writes have been flushed

	mu       sync.Mutex
	setAt    time.Time
	clearing *time.Timer // runs clearMark; nil if no call is pending
	warned   bool        // the log says already that the mark cannot be set
}

// lostWrites reports whether the volume may lack writes that were acknowledged to its present user.
func (u *Unit) lostWrites() bool { return u.cfg.Mark != nil && u.cfg.Mark.Lost() }

// markUnflushed reports whether a write may be acknowledged before it is durable. That requires the mark, because a
// crash must not go unnoticed. The first write after a flush waits until the mark is set.
func (u *Unit) markUnflushed() bool {
	m := &u.mark
	m.writes.Add(1)
	if u.cfg.Mark == nil || m.dirty.Load() {
		return true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dirty.Load() {
		return true
	}
	if err := u.cfg.Mark.Set(); err != nil {
		if !m.warned {
			m.warned = true
			u.cfg.Log.Warn("cannot mark a volume, so each write is flushed", "volume", u.cfg.VolumeID, "err", err)
		}
		return false
	}
	m.warned, m.setAt = false, time.Now()
	m.dirty.Store(true)
	return true
}

// flushed is called after a successful flush, with the count of writes before that flush began. It schedules the
// removal of the mark, so that a crash does not restart a node whose disk is idle.
func (u *Unit) flushed(writes uint64) {
	m := &u.mark
	m.durable.Store(writes)
	if !m.dirty.Load() {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.clearing == nil {
		m.clearing = time.AfterFunc(time.Until(m.setAt.Add(cleanInterval)), u.clearMark)
	}
}

// clearMark removes the mark if all acknowledged writes are durable.
func (u *Unit) clearMark() {
	m := &u.mark
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clearing = nil
	// Once dirty is false, a concurrent write waits for the lock, and then sets the mark again.
	if !m.dirty.Swap(false) {
		return
	}
	if !u.clearIfDurable() {
		m.dirty.Store(true)
	}
}

// closeMark is clearMark for a unit that closes. It also clears a mark that an earlier process has set.
func (u *Unit) closeMark() {
	m := &u.mark
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dirty.Store(false) // a pending clearMark must not remove the mark of the volume's next unit
	if u.cfg.Mark != nil && !u.cfg.Mark.Lost() {
		u.clearIfDurable()
	}
}

// clearIfDurable reports whether it has removed the mark. The caller holds u.mark.mu.
func (u *Unit) clearIfDurable() bool {
	if u.mark.writes.Load() != u.mark.durable.Load() {
		return false
	}
	err := u.cfg.Mark.Clear()
	if err != nil {
		u.cfg.Log.Warn("cannot clear the mark of a volume", "volume", u.cfg.VolumeID, "err", err)
	}
	return err == nil
}
