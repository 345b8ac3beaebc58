package fake

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"vcn/hostops"
	"vcn/internal/precopy"
)

// memory is the state of a guest, as Send writes it.
type memory struct {
	Node  string // reservation/node
	Run   int    // which run of the node it is of, among all hosts
	Boot  int    // the run with which its kernel started
	Ready bool
	CPU   CPU
	Size  [2]int64 // cores and bytes
	Data  []string // serial numbers of its data disks, sorted
	// Churn is that of Host.RewriteMemory.
	Churn int64 `json:",omitzero"`
	// PausedFor is how long it had been paused when it was written. Failure says why there is no memory.
	PausedFor time.Duration `json:",omitzero"`
	Failure   string        `json:",omitzero"`
}

func sizeOf(s hostops.DomainSpec) [2]int64 { return [2]int64{int64(s.CPUs), s.MemoryBytes} }

// RewriteMemory has a guest change so many bytes of its memory, faster than any link copies them. Send then writes them
// again and again, so its link must take time.
func (h *Host) RewriteMemory(reservation, node string, bytes int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[key(reservation, node)]; d != nil {
		d.churn = bytes
	}
}

func (f domains) Send(ctx context.Context, reservation, node string, link hostops.Outgoing) (pausedAt time.Time, err error) {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Send", k); err != nil {
		return time.Time{}, err
	}
	var m *memory
	freeze := func() (err error) {
		if err := f.h.flushDisks(k); err != nil {
			return err
		}
		if m, err = f.h.freeze(k); err == nil {
			pausedAt = time.Now()
		}
		return err
	}
	if churn, memoryBytes := f.h.churnOf(k); churn == 0 {
		err = freeze()
	} else {
		err = copyChurn(link.Memory, churn, precopy.Pilot{MemoryBytes: memoryBytes, PauseMax: link.PauseMax}, freeze)
	}
	if errors.Is(err, precopy.ErrTooSlow) {
		_ = json.NewEncoder(link.Memory).Encode(memory{Failure: err.Error()}) // or the new host misses the end
	}
	if err != nil && m != nil { // as libvirt does after any error
		err = errors.Join(err, f.Resume(context.WithoutCancel(ctx), reservation, node))
	}
	if err != nil {
		return pausedAt, fmt.Errorf("send domain %s: %w", k, err)
	}
	sent := *m
	sent.PausedFor = time.Since(pausedAt)
	return pausedAt, json.NewEncoder(link.Memory).Encode(sent)
}

// flushDisks returns an error unless the store of each disk of a guest accepts a flush. QEMU flushes all disks before it
// finishes a migration.
func (h *Host) flushDisks(k string) error {
	if h.cfg.Fabric == nil {
		return nil
	}
	for _, disk := range h.open(nil) {
		if disk.remote == nil || key(disk.Reservation, disk.Node) != k {
			continue
		}
		admits := func(store *Host) bool { return store.admits(*disk.remote) }
		if !slices.ContainsFunc(h.cfg.Fabric.behind(disk.remote.Portal), admits) {
			return fmt.Errorf("flush volume %s: its store does not answer", disk.Volume)
		}
	}
	return nil
}

// churnOf returns how much of its memory a running guest rewrites, and the size of that memory.
func (h *Host) churnOf(k string) (churn, memoryBytes int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[k]; d != nil && d.seen.State == hostops.DomainRunning {
		return d.churn, d.spec.MemoryBytes
	}
	return 0, 0
}

// copyChurn writes passes of blanks, which Receive skips, until one has been written while the guest was paused.
func copyChurn(w io.Writer, churn int64, pilot precopy.Pilot, freeze func() error) error {
	blanks := bytes.Repeat([]byte{' '}, 64<<10)
	began, s := time.Now(), precopy.Sample{Pass: 1, LeftBytes: churn}
	for passBegan := began; ; {
		n, err := w.Write(blanks[:min(s.LeftBytes, int64(len(blanks)))])
		if err != nil {
			return err
		}
		s.CopiedBytes, s.LeftBytes, s.Elapsed = s.CopiedBytes+int64(n), s.LeftBytes-int64(n), time.Since(began)
		if s.LeftBytes == 0 && s.Paused {
			return nil
		} else if s.LeftBytes == 0 {
			s.DirtyBytesPerSecond = int64(float64(churn) / max(time.Since(passBegan), time.Microsecond).Seconds())
			s.Pass, s.LeftBytes, passBegan = s.Pass+1, churn, time.Now()
		}
		mustPause, err := pilot.Decide(s)
		if mustPause {
			s.Paused, err = true, freeze()
		}
		if err != nil {
			return err
		}
	}
}

// freeze pauses a guest for a migration, and returns its memory.
func (h *Host) freeze(k string) (*memory, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.domains[k]
	if d == nil || d.foreign || d.seen.State != hostops.DomainRunning || len(d.mirrors) > 0 {
		return nil, hostops.ErrNotFound
	}
	m := &memory{Node: k, Run: d.run, Boot: d.boot, Ready: d.seen.Ready, CPU: d.cpu, Size: sizeOf(d.spec), Data: slices.Sorted(slices.Values(d.seen.Data)), Churn: d.churn}
	d.off(hostops.DomainPaused, "paused for a migration")
	d.frozen, d.seen.Sent = m, true
	h.changed()
	return m, nil
}

func (f domains) Receive(ctx context.Context, s hostops.DomainSpec, link hostops.Incoming) (pausedAt time.Time, err error) {
	if err := s.Validate(); err != nil {
		return time.Time{}, fmt.Errorf("receive domain: %w", err)
	}
	k := key(s.Reservation, s.Node)
	if err := f.h.enter(ctx, "Domains", "Receive", k); err != nil {
		return time.Time{}, err
	}
	var m memory
	if err := json.NewDecoder(link.Memory).Decode(&m); err != nil || m.Node != k {
		return time.Time{}, fmt.Errorf("receive domain %s: %s", k, cmp.Or(m.Failure, "the stream does not have its whole memory"))
	}
	return time.Now().Add(-m.PausedFor), f.restore(k, s, m)
}

// restore makes the paused copy of a guest.
func (f domains) restore(k string, s hostops.DomainSpec, m memory) error {
	if !slices.Equal(m.Data, slices.Sorted(slices.Values(dataOf(s)))) {
		return fmt.Errorf("receive domain %s: %w: the machine that is sent has other disks", k, hostops.ErrInvalid)
	}
	if m.Size != sizeOf(s) {
		return fmt.Errorf("receive domain %s: %w: the machine that is sent has another size", k, hostops.ErrInvalid)
	}
	s = f.h.plainSpec(s)
	if err := f.login(s); err != nil {
		return fmt.Errorf("receive domain %s: %w", k, err)
	}
	h := f.h
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[k]; d != nil && d.up() {
		return fmt.Errorf("receive domain %s: %w", k, hostops.ErrBusy)
	}
	if !h.cpu.canContinue(m.CPU) {
		return fmt.Errorf("receive domain %s: %w: it has %+v, and the host %+v", k, ErrOtherCPU, m.CPU, h.cpu)
	}
	d := h.define(s)
	m.CPU.QEMU = h.cpu.QEMU
	d.setCPU(m.CPU)
	d.off(hostops.DomainPaused, "paused after a migration")
	d.frozen, d.boot, d.churn = &m, m.Boot, m.Churn
	h.changed()
	return nil
}

func (f domains) Resume(ctx context.Context, reservation, node string) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Resume", k); err != nil {
		return err
	}
	h := f.h
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.domains[k]
	if d != nil && d.seen.Blocked {
		spec := d.spec
		h.mu.Unlock()
		refused := f.login(spec)
		if h.mu.Lock(); refused == nil {
			h.unblock(k, d)
		}
		return nil
	}
	if d == nil || d.frozen == nil {
		return nil
	}
	d.run = h.cfg.Fabric.began(k, d.frozen)
	d.seen.State, d.seen.Detail, d.seen.Ready = hostops.DomainRunning, "", d.frozen.Ready
	d.frozen, d.seen.Sent, d.seen.Held = nil, false, false
	if !d.seen.Ready {
		h.bootTimer(k, d)
	}
	h.changed()
	return nil
}

// Boot returns a number that is new with each start of a node's kernel, and that a migration keeps.
func (h *Host) Boot(reservation, node string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[key(reservation, node)]; d != nil {
		return d.boot
	}
	return 0
}

// began counts the runs of a node. A guest that goes on from an old memory would find another disk
// than it knows: Stale names it.
func (f *Fabric) began(node string, m *memory) int {
	if f == nil {
		return 0
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if m != nil && m.Run != f.runs[node] {
		f.stale = append(f.stale, node)
	}
	f.runs[node]++
	return f.runs[node]
}

// Stale lists the nodes that went on from a memory although they had run since.
func (f *Fabric) Stale() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.stale)
}
