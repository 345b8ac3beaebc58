package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"vcn/fsm/model"
)

// keptBack is what this host does not remove, because a restored state may not know why it is here. These are the
// volumes that it had at the first assignment of an era, until each is assigned or discarded. Under a state that an
// older release has restored, nodes and networks are kept too, until Assignment.Allowed is set.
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
	return as.Era > k.Era || k.has(volumeKey(id)) && !slices.Contains(as.Discard, id)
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
	}
	allowed := as.Allowed > 0
	k.Keys = slices.DeleteFunc(slices.Clone(k.Keys), func(key string) bool {
		id, isVolume := strings.CutPrefix(key, volumeKey(""))
		if !isVolume {
			return allowed
		}
		if _, here := s.volumes[id]; !here {
			return a.cfg.Volumes != nil // a store that is not configured may come back
		}
		assigned := slices.ContainsFunc(as.Volumes, func(v model.VolumeWork) bool { return v.ID == id })
		return allowed && assigned || !as.Discards && as.Allowed > k.Version
	})
	return k
}

// keepBack stores the result of keptNow, and takes the removals of kept nodes and networks out of the actions.
// The caller holds a.mu. An error means that nothing may be done now.
func (a *Agent) keepBack(as model.Assignment, now keptBack, acts []action) error {
	newEra := now.Era != a.kept.Era
	if newEra && as.Allowed == 0 {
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
		if act.removes && act.object.Kind != model.KindVolume && now.has(act.key) && !slices.Contains(as.Moved, act.object.ID) {
			act.run = nil
			act.object.State, act.object.Message = model.ObjKept, keptMessage
		}
	}
	return nil
}
