package fake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"vcn/hostops"
)

type volumes struct{ h *Host }

func (f volumes) Ensure(ctx context.Context, s hostops.VolumeSpec) (hostops.Volume, error) {
	if err := s.Validate(); err != nil {
		return hostops.Volume{}, fmt.Errorf("ensure volume: %w", err)
	}
	if err := f.h.enter(ctx, "Volumes", "Ensure", s.ID); err != nil {
		return hostops.Volume{}, err
	}
	var filled first
	if s.Fill != nil && !slices.Contains(f.h.Inventory().Volumes, s.ID) {
		if err := s.Fill(ctx, &filled); err != nil {
			return hostops.Volume{}, fmt.Errorf("ensure volume %s: %w", s.ID, err)
		}
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	v := f.h.volumes[s.ID]
	if v.SizeBytes >= s.SizeBytes {
		return v, nil
	}
	if src, ok := f.h.volumes[s.Copy]; s.Copy != "" && v.ID == "" && (!ok || src.SizeBytes > s.SizeBytes) {
		err := hostops.ErrNotFound
		if ok {
			err = hostops.ErrInvalid
		}
		return hostops.Volume{}, fmt.Errorf("ensure volume %s: copy volume %s of %d bytes: %w", s.ID, s.Copy, src.SizeBytes, err)
	}
	if grow := s.SizeBytes - v.SizeBytes; grow > f.h.freeBytes() {
		return hostops.Volume{}, fmt.Errorf("ensure volume %s: want %d bytes, free are %d: %w", s.ID, grow, f.h.freeBytes(), hostops.ErrNoSpace)
	}
	if v.ID == "" {
		f.h.records[s.ID] = filled.records() + f.h.records[s.Copy]
	}
	v = hostops.Volume{ID: s.ID, Path: "/fake/" + f.h.cfg.Name + "/volumes/" + s.ID, SizeBytes: s.SizeBytes, Label: v.Label}
	f.h.volumes[s.ID] = v
	return v, nil
}

func (f volumes) Remove(ctx context.Context, id string) error {
	if err := hostops.CheckVolumeID(id); err != nil {
		return fmt.Errorf("remove volume: %w", err)
	}
	if err := f.h.enter(ctx, "Volumes", "Remove", id); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	delete(f.h.volumes, id)
	delete(f.h.records, id)
	delete(f.h.cached, id)
	return nil
}

func (f volumes) SetLabel(ctx context.Context, id, label string) error {
	if err := errors.Join(hostops.CheckVolumeID(id), hostops.CheckLabel(label)); err != nil {
		return fmt.Errorf("label volume: %w", err)
	}
	if err := f.h.enter(ctx, "Volumes", "SetLabel", id); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	v, ok := f.h.volumes[id]
	if !ok {
		return fmt.Errorf("label volume %s: %w", id, hostops.ErrNotFound)
	}
	v.Label = label
	f.h.volumes[id] = v
	return nil
}

func (f volumes) List(ctx context.Context) ([]hostops.Volume, error) {
	if err := f.h.enter(ctx, "Volumes", "List", ""); err != nil {
		return nil, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	var out []hostops.Volume
	for _, id := range slices.Sorted(maps.Keys(f.h.volumes)) {
		out = append(out, f.h.volumes[id])
	}
	return out, nil
}

func (f volumes) Capacity(ctx context.Context) (total, free int64, err error) {
	if err := f.h.enter(ctx, "Volumes", "Capacity", ""); err != nil {
		return 0, 0, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	return f.h.cfg.TotalBytes, f.h.freeBytes(), nil
}

// freeBytes counts every volume at its full size; h.mu is held.
func (h *Host) freeBytes() int64 {
	free := h.cfg.TotalBytes
	for _, v := range h.volumes {
		free -= v.SizeBytes
	}
	return max(0, free)
}
