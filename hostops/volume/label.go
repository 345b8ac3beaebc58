package volume

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"vcn/hostops"
	"vcn/internal/durable"
)

// A label is a file of its own, because not every file system or copying tool keeps extended attributes.
func (f *File) labelPath(id string) string { return filepath.Join(f.dir, id+".label") }

// SetLabel is hostops.Volumes.
func (f *File) SetLabel(ctx context.Context, id, label string) error {
	if err := f.setLabel(ctx, id, label); err != nil {
		return fmt.Errorf("label volume %s: %w", id, noSpace(err))
	}
	return nil
}

func (f *File) setLabel(ctx context.Context, id, label string) error {
	if err := hostops.CheckLabel(label); err != nil {
		return err
	}
	release, err := f.claims.Claim(ctx, id)
	if err != nil {
		return err
	}
	defer release()
	if _, err := f.find(id); err != nil {
		return err
	}
	return durable.WriteFile(f.labelPath(id), []byte(label), 0o600)
}

// label returns the label of a volume. One that cannot be read counts as none, so that the volume is still served.
func (f *File) label(id string) string {
	text, _ := os.ReadFile(f.labelPath(id))
	return string(text)
}

func (f *File) removeLabel(id string) error {
	if err := os.Remove(f.labelPath(id)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// SetLabel is hostops.Volumes. The label is a tag, so it needs no room in the pool.
func (l *LVM) SetLabel(ctx context.Context, id, label string) error {
	if err := l.setLabel(ctx, id, label); err != nil {
		return fmt.Errorf("label volume %s: %w", id, err)
	}
	return nil
}

func (l *LVM) setLabel(ctx context.Context, id, label string) error {
	if err := errors.Join(hostops.CheckVolumeID(id), hostops.CheckLabel(label)); err != nil {
		return err
	}
	release, err := l.claims.Claim(ctx, id)
	if err != nil {
		return err
	}
	defer release()
	st, err := l.lookAtOurs(ctx)
	if err != nil {
		return err
	}
	v := st.lvs[lvName(volumePrefix, id)]
	if v == nil || !l.ours(v) || v.has(tagMaking) {
		return hostops.ErrNotFound
	}
	args := []string{"--yes", "--addtag", tagLabel + label}
	if old, has := v.tagged(tagLabel); old == label {
		return nil
	} else if has {
		args = append(args, "--deltag", tagLabel+old)
	}
	if err := l.change(ctx, "lvchange", append(args, l.cfg.VolumeGroup+"/"+v.name)...); err != nil {
		return err
	}
	_, err = l.settled(ctx, v.name)
	return err
}
