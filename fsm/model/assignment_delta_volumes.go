package model

import (
	"encoding/binary"
	"hash/fnv"
	"maps"
	"reflect"
	"slices"
)

// A store may have thousands of volumes, and the record of one course takes 50 kB. So a host that can read it gets
// only the rows that have changed.

// SameVolumes says which rows of Volumes and of Records are those of the earlier assignment.
type SameVolumes struct {
	Work, Records, Moved, Projects []sameRows `json:",omitempty"`
	LastUIDs                       bool       `json:",omitzero"`
	// Hash is that of the whole records. Two assignments of one version may differ in them.
	Hash uint64
}

// sameRows says that Count rows of the earlier list, beginning with From, stand at At in the new one.
type sameRows struct{ At, From, Count int }

// VolumesSince returns the assignment without the volumes that an earlier one has, and their projects. Onto undoes that.
func (a Assignment) VolumesSince(old Assignment) Assignment {
	was, now := &old.Records, &a.Records
	same := &SameVolumes{Hash: now.hash(), LastUIDs: maps.Equal(was.LastUIDs, now.LastUIDs)}
	// The host may have got that version at an earlier index than old was computed at.
	unchanged := func(x, y uint64) bool { return x == y && y <= old.Version }
	a.Volumes, same.Work = changedRows(old.Volumes, a.Volumes, func(v *VolumeWork) string { return v.ID },
		func(x, y *VolumeWork) bool { return reflect.DeepEqual(x, y) })
	now.DataVolumes, same.Records = changedRows(was.DataVolumes, now.DataVolumes, func(v *DataVolume) string { return v.ID },
		func(x, y *DataVolume) bool { return unchanged(x.Modified, y.Modified) })
	now.Projects, same.Projects = changedRows(was.Projects, now.Projects, func(p *Project) string { return p.Name },
		func(x, y *Project) bool { return unchanged(x.Modified, y.Modified) })
	now.Moved, same.Moved = changedRows(was.Moved, now.Moved, func(d *MovedDisk) string { return d.ID },
		func(x, y *MovedDisk) bool { return *x == *y })
	if same.LastUIDs {
		now.LastUIDs = nil
	}
	a.SameVolumes = same
	return a
}

// volumesOnto undoes VolumesSince.
func (a Assignment) volumesOnto(old Assignment) (Assignment, error) {
	same, was, now := a.SameVolumes, &old.Records, &a.Records
	if same == nil {
		return a, nil
	}
	var fits [4]bool
	a.Volumes, fits[0] = allRows(old.Volumes, a.Volumes, same.Work)
	now.DataVolumes, fits[1] = allRows(was.DataVolumes, now.DataVolumes, same.Records)
	now.Projects, fits[2] = allRows(was.Projects, now.Projects, same.Projects)
	now.Moved, fits[3] = allRows(was.Moved, now.Moved, same.Moved)
	if same.LastUIDs {
		now.LastUIDs = was.LastUIDs
	}
	if slices.Contains(fits[:], false) || now.hash() != same.Hash {
		return Assignment{}, ErrNoBase
	}
	a.SameVolumes = nil
	return a, nil
}

// hash covers what VolumesSince may leave out. A row's index of change stands for its content.
func (r *Records) hash() uint64 {
	h, line := fnv.New64a(), []byte(nil)
	add := func(id string, number uint64) {
		line = binary.BigEndian.AppendUint64(append(append(line[:0], id...), 0), number)
		h.Write(line)
	}
	for i := range r.DataVolumes {
		add(r.DataVolumes[i].ID, r.DataVolumes[i].Modified)
	}
	for i := range r.Projects {
		add(r.Projects[i].Name, r.Projects[i].Modified)
	}
	for _, d := range r.Moved {
		add(d.ID+" "+d.To, uint64(d.Moves))
	}
	for _, project := range slices.Sorted(maps.Keys(r.LastUIDs)) {
		add(project, uint64(r.LastUIDs[project]))
	}
	return h.Sum64()
}

// changedRows splits a list into the rows that an older one lacks, and the places of the others.
func changedRows[T any](old, now []T, id func(*T) string, equal func(was, now *T) bool) (changed []T, same []sameRows) {
	places := make(map[string]int, len(old))
	for i := range old {
		places[id(&old[i])] = i
	}
	for at := range now {
		from, had := places[id(&now[at])]
		switch {
		case !had || !equal(&old[from], &now[at]):
			changed = append(changed, now[at])
		case len(same) > 0 && same[len(same)-1].precedes(at, from):
			same[len(same)-1].Count++
		default:
			same = append(same, sameRows{At: at, From: from, Count: 1})
		}
	}
	return changed, same
}

func (s sameRows) precedes(at, from int) bool { return s.At+s.Count == at && s.From+s.Count == from }

func (s sameRows) within(length int) bool {
	return s.From >= 0 && s.Count >= 0 && s.Count <= length-s.From
}

// allRows undoes changedRows. It reports false if the parts do not fit together.
func allRows[T any](old, changed []T, same []sameRows) (all []T, ok bool) {
	for _, s := range same {
		gap := s.At - len(all)
		if gap < 0 || gap > len(changed) || !s.within(len(old)) {
			return nil, false
		}
		all = append(append(all, changed[:gap]...), old[s.From:s.From+s.Count]...)
		changed = changed[gap:]
	}
	return append(all, changed...), true
}
