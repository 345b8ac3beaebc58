package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"vcn/fsm/model"
)

// AssignmentFile has the last assignment.
const AssignmentFile = "assignment.json"

// loadAssignment reads the assignment kept on disk; a missing file is an empty
// assignment. It reports false if lists of accounts are lost.
func loadAssignment(files Files, path string, accounts *keptAccounts) (as model.Assignment, whole bool, err error) {
	b, err := files.Read(path)
	if err == nil {
		err = json.Unmarshal(b, &as)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		accounts.stale = true
		return model.Assignment{}, false, fmt.Errorf("read kept assignment %s: %w", path, err)
	}
	return accounts.restore(files, accountsPath(path), as)
}

// saveAssignment writes it whole or not at all. It holds secrets: mode 0600.
func saveAssignment(files Files, path string, as model.Assignment, clusters map[string]*clusterMemo, accounts *keptAccounts) error {
	accounts.mu.Lock()
	defer accounts.mu.Unlock()
	as, lists, err := accounts.fold(as)
	if err != nil {
		return fmt.Errorf("encode assignment: %w", err)
	}
	rest, err := json.Marshal(struct {
		model.Assignment
		Clusters struct{} `json:",omitzero"`
	}{Assignment: as})
	// The clusters are encoded already. As json.RawMessage they would be scanned again.
	b, separator := []byte(`{"Clusters":{`), ""
	for id, c := range clusters {
		name, nameErr := json.Marshal(id)
		encoded, clusterErr := c.encoded()
		b, separator, err = append(fmt.Appendf(b, "%s%s:", separator, name), encoded...), ",", errors.Join(err, nameErr, clusterErr)
	}
	if err != nil {
		return fmt.Errorf("encode assignment: %w", err)
	}
	if err := files.Write(path, append(append(b, "},"...), rest[1:]...)); err != nil {
		return err
	}
	stamp, err := files.Stamp(path)
	if err != nil {
		return err
	}
	if err := files.Write(path+stampSuffix, []byte(stamp)); err != nil {
		return err
	}
	accounts.save(files, accountsPath(path), lists)
	return nil
}

// stampSuffix names the file that has the stamp of the kept assignment.
const stampSuffix = ".stamp"

// isOriginal reports whether the kept assignment is the very file that an agent wrote last. A copy from a backup may
// name disks that have moved since, and clusters that have ended.
func isOriginal(files Files, path string) bool {
	written, readErr := files.Read(path + stampSuffix)
	stamp, err := files.Stamp(path)
	return readErr == nil && err == nil && stamp == string(written)
}

// DistrustAssignment marks the kept assignment of a stopped host as one from a diverged state. Its version
// may be above the true one, and the agent would then refuse what the leader sends. So it loses its version
// and, like one from a backup, its stamp.
func DistrustAssignment(dataDir string) error {
	files, path := hostFiles{}, filepath.Join(dataDir, AssignmentFile)
	as, _, err := loadAssignment(files, path, new(keptAccounts))
	if err != nil || as.Host == "" {
		return err
	}
	as.Version = 0
	b, err := json.Marshal(as)
	if err != nil {
		return fmt.Errorf("encode assignment: %w", err)
	}
	if err := files.RemoveAll(path + stampSuffix); err != nil {
		return err
	}
	return files.Write(path, b)
}
