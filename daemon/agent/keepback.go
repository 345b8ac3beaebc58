package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"vcn/fsm"
)

// keptBack is what this host does not remove, because the control state may have forgotten
// why it is here: after the Raft group was founded anew from a copy, the state knows
// nothing of the time since that copy. An operator ends it (fsm.RemovalsAllow).
type keptBack struct {
	Era     uint64   // fsm.Assignment.Era of which this is
	Version uint64   // of the first assignment of that era
	Keys    []string // of everything that was here then: see action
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
	return k, nil
}

// keepBack takes the removals of what is kept out of the actions. The caller holds a.mu. An
// error means that nothing may be done now.
func (a *Agent) keepBack(as fsm.Assignment, acts []action) error {
	now := a.kept
	switch {
	case as.Era > now.Era:
		now = keptBack{Era: as.Era, Version: as.Version}
		for _, act := range acts {
			if act.object.Kind != fsm.KindImage {
				now.Keys = append(now.Keys, act.key)
			}
		}
	case as.Allowed > now.Version:
		now.Keys = nil
	}
	if now.Era != a.kept.Era || len(now.Keys) != len(a.kept.Keys) {
		b, err := json.Marshal(now)
		if err == nil {
			err = a.cfg.Files.Write(a.keptPath(), b)
		}
		if err != nil {
			return fmt.Errorf("remember what is kept: %w", err)
		}
		a.kept = now
	}
	if len(now.Keys) == 0 {
		return nil
	}
	for i := range acts {
		act := &acts[i]
		if act.removes && slices.Contains(now.Keys, act.key) && !slices.Contains(as.Moved, act.object.ID) {
			act.run = nil
			act.object.State, act.object.Message = fsm.ObjKept, "kept until an operator allows its removal: vcnctl doctor"
		}
	}
	return nil
}
