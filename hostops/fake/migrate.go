package fake

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"vcn/hostops"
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
}

func sizeOf(s hostops.DomainSpec) [2]int64 { return [2]int64{int64(s.CPUs), s.MemoryBytes} }

func (f domains) Send(ctx context.Context, reservation, node string, w io.Writer, _ io.Reader) error {
	k := key(reservation, node)
	if err := f.h.enter(ctx, "Domains", "Send", k); err != nil {
		return err
	}
	h := f.h
	h.mu.Lock()
	d := h.domains[k]
	if d == nil || d.foreign || d.seen.State != hostops.DomainRunning || len(d.mirrors) > 0 {
		h.mu.Unlock()
		return fmt.Errorf("send domain %s: %w", k, hostops.ErrNotFound)
	}
	m := &memory{Node: k, Run: d.run, Boot: d.boot, Ready: d.seen.Ready, CPU: d.cpu, Size: sizeOf(d.spec), Data: slices.Sorted(slices.Values(d.seen.Data))}
	d.off(hostops.DomainPaused, "paused for a migration")
	d.frozen, d.seen.Sent = m, true
	h.changed()
	h.mu.Unlock()
	return json.NewEncoder(w).Encode(m)
}

func (f domains) Receive(ctx context.Context, s hostops.DomainSpec, r io.Reader, _ io.WriteCloser) error {
	if err := s.Validate(); err != nil {
		return fmt.Errorf("receive domain: %w", err)
	}
	k := key(s.Reservation, s.Node)
	if err := f.h.enter(ctx, "Domains", "Receive", k); err != nil {
		return err
	}
	var m memory
	if err := json.NewDecoder(r).Decode(&m); err != nil || m.Node != k {
		return fmt.Errorf("receive domain %s: the stream does not have its whole memory", k)
	}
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
	d.frozen, d.boot = &m, m.Boot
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
