package fake

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"vcn/hostops"
)

type export struct {
	spec     hostops.Export
	sessions []hostops.Session
}

type targets struct{ h *Host }

func (f targets) Publish(ctx context.Context, e hostops.Export) error {
	if err := hostops.CheckVolumeID(e.Volume); err != nil {
		return fmt.Errorf("publish: %w", err)
	}
	if err := f.h.enter(ctx, "Targets", "Publish", e.Volume); err != nil {
		return err
	}
	h := f.h
	h.mu.Lock()
	old := h.exports[e.Volume]
	if old != nil && old.spec.Generation > e.Generation {
		h.mu.Unlock()
		return fmt.Errorf("publish %s: generation %d, here is %d: %w", e.Volume, e.Generation, old.spec.Generation, hostops.ErrStale)
	}
	e.Access = slices.Clone(e.Access)
	if e.Generation > h.lostWrites[e.Volume] {
		delete(h.lostWrites, e.Volume)
	}
	if old == nil {
		old = &export{}
		h.exports[e.Volume] = old
	}
	was := old.spec
	old.spec = e
	kept, cut := old.sessions[:0], []hostops.Session(nil)
	for _, s := range old.sessions {
		if now := generationOf(e, s); now == 0 || now != generationOf(was, s) {
			if h.survives(was, s) {
				continue
			}
			cut = append(cut, s)
			continue
		}
		kept = append(kept, s)
	}
	old.sessions = kept
	h.mu.Unlock()
	h.cfg.Fabric.cutSessions(h, e.IQN, cut)
	return nil
}

// generationOf returns the generation under which an export admits a session, plus one; 0 if it does not.
func generationOf(e hostops.Export, s hostops.Session) uint64 {
	for _, a := range e.Access {
		if a.Initiator == s.Initiator {
			return e.GenerationOf(a) + 1
		}
	}
	return 0
}

func (f targets) Withdraw(ctx context.Context, volume string) error {
	if err := f.h.enter(ctx, "Targets", "Withdraw", volume); err != nil {
		return err
	}
	h := f.h
	h.mu.Lock()
	e := h.exports[volume]
	delete(h.exports, volume)
	delete(h.lostWrites, volume)
	if e != nil {
		e.sessions = slices.DeleteFunc(e.sessions, func(s hostops.Session) bool { return h.survives(e.spec, s) })
	}
	h.mu.Unlock()
	if e != nil {
		h.cfg.Fabric.cutSessions(h, e.spec.IQN, e.sessions)
	}
	return nil
}

func (f targets) List(ctx context.Context) ([]hostops.ExportStatus, error) {
	if err := f.h.enter(ctx, "Targets", "List", ""); err != nil {
		return nil, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	var out []hostops.ExportStatus
	for _, volume := range slices.Sorted(maps.Keys(f.h.exports)) {
		e := f.h.exports[volume]
		out = append(out, hostops.ExportStatus{
			Volume: volume, IQN: e.spec.IQN, Generation: e.spec.Generation,
			Sessions: slices.Clone(e.sessions), Lost: f.h.refuses(volume),
		})
	}
	return out, nil
}

func (f targets) Resize(ctx context.Context, volume string) error {
	if err := f.h.enter(ctx, "Targets", "Resize", volume); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	if f.h.exports[volume] == nil {
		return fmt.Errorf("resize %s: %w", volume, hostops.ErrNotFound)
	}
	return nil
}

// LoseWrites says that an exported volume has unflushed writes, which the Reboot that must follow loses. The host
// refuses the export's present generation from then on.
func (h *Host) LoseWrites(volume string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e := h.exports[volume]; e != nil {
		h.lostWrites[volume] = e.spec.Generation
	}
}

// refuses reports whether a volume has lost writes of its present generation. The caller holds h.mu.
func (h *Host) refuses(volume string) bool {
	_, lost := h.lostWrites[volume]
	return lost
}

// login admits an initiator, or says why not; h.mu must not be held.
func (h *Host) login(d hostops.ISCSIDisk) (found bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.exports {
		if e.spec.IQN != d.IQN {
			continue
		}
		if h.refuses(e.spec.Volume) {
			return true, fmt.Errorf("read %s: it has lost writes", d.IQN)
		}
		for _, a := range e.spec.Access {
			if a.Initiator != d.Initiator || a.User != d.User || a.Secret != d.Secret || h.barred[a.Addr] {
				continue
			}
			known := slices.ContainsFunc(e.sessions, func(s hostops.Session) bool { return s.Initiator == d.Initiator })
			if !known {
				e.sessions = append(e.sessions, hostops.Session{
					Initiator: d.Initiator, Addr: netip.AddrPortFrom(a.Addr, 3260), Since: time.Now(),
				})
			}
			return true, nil
		}
		return true, fmt.Errorf("log in to %s as %s: %w", d.IQN, d.Initiator, hostops.ErrDenied)
	}
	return false, nil
}

func (h *Host) logout(d hostops.ISCSIDisk) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.exports {
		if e.spec.IQN == d.IQN {
			e.sessions = slices.DeleteFunc(e.sessions, func(s hostops.Session) bool { return s.Initiator == d.Initiator })
		}
	}
}
