package model

import (
	"hash/fnv"
	"reflect"
)

// A store may have thousands of volumes, and the record of one course takes 50 kB. So a host that can read it gets
// only the rows that have changed.

// SameVolumes says which rows of Volumes and of Records.DataVolumes are those of the earlier assignment.
type SameVolumes struct {
	Work, Records []sameRows `json:",omitempty"`
	// RecordIDs is a hash of the ids of all records. Two assignments of one version may differ in them.
	RecordIDs uint64
}

// sameRows says that Count rows of the earlier list, beginning with From, stand at At in the new one.
type sameRows struct{ At, From, Count int }

// VolumesSince returns the assignment without the volumes that an earlier one has. Onto undoes that.
func (a Assignment) VolumesSince(old Assignment) Assignment {
	same := &SameVolumes{RecordIDs: hashIDs(a.Records.DataVolumes)}
	a.Volumes, same.Work = changedRows(old.Volumes, a.Volumes, func(v *VolumeWork) string { return v.ID },
		func(was, now *VolumeWork) bool { return reflect.DeepEqual(was, now) })
	// The host may have got that version at an earlier index than old was computed at.
	a.Records.DataVolumes, same.Records = changedRows(old.Records.DataVolumes, a.Records.DataVolumes, func(v *DataVolume) string { return v.ID },
		func(was, now *DataVolume) bool { return was.Modified == now.Modified && now.Modified <= old.Version })
	a.SameVolumes = same
	return a
}

// volumesOnto undoes VolumesSince.
func (a Assignment) volumesOnto(old Assignment) (Assignment, error) {
	same := a.SameVolumes
	if same == nil {
		return a, nil
	}
	work, workFits := allRows(old.Volumes, a.Volumes, same.Work)
	records, recordsFit := allRows(old.Records.DataVolumes, a.Records.DataVolumes, same.Records)
	if !workFits || !recordsFit || hashIDs(records) != same.RecordIDs {
		return Assignment{}, ErrNoBase
	}
	a.Volumes, a.Records.DataVolumes, a.SameVolumes = work, records, nil
	return a, nil
}

func hashIDs(volumes []DataVolume) uint64 {
	h := fnv.New64a()
	for i := range volumes {
		h.Write([]byte(volumes[i].ID + "\n"))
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
