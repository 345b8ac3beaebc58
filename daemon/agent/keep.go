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
// assignment.
func loadAssignment(files Files, path string) (model.Assignment, error) {
	var as model.Assignment
	b, err := files.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return as, nil
	}
	if err != nil {
		return as, fmt.Errorf("read kept assignment: %w", err)
	}
	if err := json.Unmarshal(b, &as); err != nil {
		return model.Assignment{}, fmt.Errorf("read kept assignment %s: %w", path, err)
	}
	return as, nil
}

// saveAssignment writes it whole or not at all. It holds secrets: mode 0600.
func saveAssignment(files Files, path string, as model.Assignment, clusters map[string]*clusterMemo) error {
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
	return files.Write(path+stampSuffix, []byte(stamp))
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
	as, err := loadAssignment(files, path)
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
