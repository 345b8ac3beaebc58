package agent

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/fsm/model"
	"vcn/hostops"
)

// WithScratch makes a volume that no assignment names, calls use, and removes the volume. If this process dies
// meanwhile, the next agent removes it like any other stray.
func (a *Agent) WithScratch(ctx context.Context, s hostops.VolumeSpec, use func(hostops.Volumes, hostops.Volume) error) error {
	if a.cfg.Volumes == nil {
		return fmt.Errorf("store of this host: %w", hostops.ErrNotFound)
	}
	s.ID = "check-" + strings.ToLower(rand.Text())
	a.scratch.Store(s.ID, true)
	defer a.scratch.Delete(s.ID)
	v, err := a.cfg.Volumes.Ensure(ctx, s)
	if err != nil {
		return err
	}
	return errors.Join(use(a.cfg.Volumes, v), a.cfg.Volumes.Remove(context.WithoutCancel(ctx), s.ID))
}

// hideScratch keeps the loop away from the volumes of WithScratch.
func (a *Agent) hideScratch(s seen) {
	for id := range a.scratch.Range {
		delete(s.volumes, id.(string))
	}
}

// InFrontend runs a program in a frontend of this host, and returns what it printed.
func (a *Agent) InFrontend(ctx context.Context, reservation string, stdin []byte, args ...string) (string, error) {
	a.mu.Lock()
	nodes := a.assign.Nodes
	a.mu.Unlock()
	i := slices.IndexFunc(nodes, func(n model.NodeWork) bool { return n.Reservation == reservation && n.Frontend && askable(n) })
	if i < 0 || a.cfg.Guests == nil {
		return "", fmt.Errorf("frontend on this host: %w", hostops.ErrNotFound)
	}
	return a.inGuest(ctx, nodes[i], stdin, args...)
}
