package volume

import (
	"context"
)

// InspectFile returns the ids of the volumes in an owner's directory, and changes nothing.
// Errors: ErrGone, hostops.ErrForeign.
func InspectFile(ctx context.Context, dir, owner string) (ids []string, err error) {
	f := &File{dir: dir, owner: owner}
	volumes, err := f.List(ctx)
	for _, v := range volumes {
		ids = append(ids, v.ID)
	}
	return ids, err
}

// InspectLVM is InspectFile for a thin pool. It returns ErrPool if disks of the volume group are missing.
func InspectLVM(ctx context.Context, c LVMConfig) ([]string, error) {
	return inspectLVM(ctx, c, runCommand)
}

func inspectLVM(ctx context.Context, c LVMConfig, run runner) (ids []string, err error) {
	c.Known = true
	if err := c.fill(); err != nil {
		return nil, err
	}
	filter, err := readFilter(ctx, run)
	if err != nil {
		return nil, err
	}
	l := &LVM{cfg: c, run: run, common: lvmOptions(filter)}
	st, err := l.lookAtOurs(ctx)
	if err != nil {
		return nil, err
	}
	if st.group.missingPVs > 0 {
		return nil, judge(c, st.group, st.status).err()
	}
	for _, v := range st.lvs {
		if id, ok := l.finishedVolume(v); ok {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// finishedVolume returns the id of a logical volume that is a whole volume of this store.
func (l *LVM) finishedVolume(v *lv) (id string, ok bool) {
	id, ok = v.tagged(tagVolume)
	return id, ok && l.ours(v) && !v.has(tagMaking)
}
