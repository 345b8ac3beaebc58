package agent

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"vcn/fsm/model"
)

// keptBack is what this host does not remove, because the control state may have forgotten
// why it is here: after the Raft group was founded anew from a copy, the state knows
// nothing of the time since that copy. An operator ends it (fsm.RemovalsAllow). A volume that the state does not
// know stays even then, until the assignment discards it.
type keptBack struct {
	Era     uint64   // model.Assignment.Era of which this is
	Version uint64   // of the first assignment of that era
	Keys    []string // of everything that was here then, sorted: see action
}

// KeptFile has the keptBack of a host.
const KeptFile = "kept.json"

func (a *Agent) keptPath() string { return filepath.Join(a.cfg.DataDir, KeptFile) }

func loadKept(files Files, path string) (k keptBack, err error) {
	b, err := files.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return k, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &k)
	}
	if err != nil {
		return k, fmt.Errorf("read what is kept: %w", err)
	}
	slices.Sort(k.Keys)
	return k, nil
}

const keptMessage = "kept until an operator allows its removal: vcnctl doctor"

func (k keptBack) has(key string) bool {
	_, found := slices.BinarySearch(k.Keys, key)
	return found
}

// holds reports whether a volume must stay although it is not assigned.
func (k keptBack) holds(as model.Assignment, id string) bool {
	discarded := slices.Contains(as.Discard, id) && (model.IsDataID(id) || as.Allowed > k.Version)
	return as.Era > k.Era || k.has(volumeKey(id)) && !discarded
}

// keptNow returns what is kept under an assignment. In a new era it has only the volumes: keepBack adds the rest.
// The caller holds a.mu.
func (a *Agent) keptNow(as model.Assignment, s seen) keptBack {
	k := a.kept
	if as.Era > k.Era {
		k = keptBack{Era: as.Era, Version: as.Version}
		for id := range s.volumes {
			k.Keys = append(k.Keys, volumeKey(id))
		}
		slices.Sort(k.Keys)
		return k
	}
	allowed := as.Allowed > k.Version
	k.Keys = slices.DeleteFunc(slices.Clone(k.Keys), func(key string) bool {
		id, isVolume := strings.CutPrefix(key, volumeKey(""))
		if !isVolume {
			return allowed
		}
		if _, here := s.volumes[id]; !here {
			return a.cfg.Volumes != nil // a store that is not configured may come back
		}
		return allowed && (!as.Discards || slices.ContainsFunc(as.Volumes, func(v model.VolumeWork) bool { return v.ID == id }))
	})
	return k
}

// keepBack stores the result of keptNow, and takes the removals of kept nodes and networks out of the actions.
// During a census it takes out all steps on nodes and disks.
// The caller holds a.mu. An error means that nothing may be done now.
func (a *Agent) keepBack(as model.Assignment, now keptBack, acts []action) error {
	newEra := now.Era != a.kept.Era
	if newEra {
		for _, act := range acts {
			if act.object.Kind != model.KindImage && !strings.HasPrefix(act.key, volumeKey("")) {
				now.Keys = append(now.Keys, act.key)
			}
		}
		slices.Sort(now.Keys)
	}
	if newEra || len(now.Keys) != len(a.kept.Keys) {
		b, err := json.Marshal(now)
		if err == nil {
			err = a.cfg.Files.Write(a.keptPath(), b)
		}
		if err != nil && newEra {
			return fmt.Errorf("remember what is kept: %w", err)
		} else if err != nil { // the longer list on disk loses nothing, and a full store needs the removals
			a.log.Warn("remember what is kept no more", "err", err)
		}
		a.kept = now
	}
	for i := range acts {
		act := &acts[i]
		if as.Census && act.object.Kind != model.KindNetwork && act.object.Kind != model.KindImage {
			act.run = nil
		}
		if act.removes && act.object.Kind != model.KindVolume && now.has(act.key) && !slices.Contains(as.Moved, act.object.ID) {
			act.run = nil
			act.object.State, act.object.Message = model.ObjKept, keptMessage
		}
	}
	return nil
}

// strangerHas reports whether a machine of this host has a volume that a restored state gives to another one. No export
// shuts that machine out.
func (in diffInput) strangerHas(v model.VolumeWork) bool {
	if in.assign.Era == 0 || v.Node == "" {
		return false
	}
	for _, d := range in.seen.domains {
		same := d.Reservation == v.Reservation && d.Node == v.Node
		assigned := slices.ContainsFunc(in.assign.Nodes, func(n model.NodeWork) bool { return n.Reservation == d.Reservation && n.Node == d.Node })
		if up(d) && !d.Sent && (same && !assigned || !same && slices.Contains(d.Data, v.ID)) {
			return true
		}
	}
	return false
}

// placesFor returns where the group before had the disks that have moved, until the restored state has settled.
func (a *Agent) placesFor(as model.Assignment) (out []model.Object) {
	a.mu.Lock()
	defer a.mu.Unlock()
	old := a.assign
	if !as.Discards || as.Era == a.kept.Era && as.Allowed > a.kept.Version && !as.Census {
		return nil
	} else if as.Era == old.Era {
		return old.Places
	}
	add := func(id, store string, moves int) {
		if moves > 0 {
			out = append(out, model.Object{Kind: model.KindPlace, ID: id, State: model.ObjReady, Digest: store, Label: model.DiskLabel{Moves: moves}})
		}
	}
	for _, v := range old.Volumes {
		add(v.ID, as.Host, v.Label.Moves)
	}
	for _, n := range old.Nodes {
		for _, d := range n.Disks() {
			add(d.Volume, cmp.Or(d.Storage, as.Host), d.Moves)
		}
	}
	out = append(out, old.Places...)
	slices.SortStableFunc(out, func(a, b model.Object) int { return cmp.Or(cmp.Compare(a.ID, b.ID), b.Label.Moves-a.Label.Moves) })
	return slices.CompactFunc(out, func(a, b model.Object) bool { return a.ID == b.ID })
}
