package slurmconf

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path"
	"syscall"
)

// includedFile has the texts of the files that the owner's settings include, by their names. A renewal of the
// frontend keeps it, and not these files.
const includedFile = "/var/lib/slurm/settings/included.json"

// saveIncludes stores the included files that lie on the frontend's own disk.
func (f *frontend) saveIncludes(texts map[string]string) error {
	maps.DeleteFunc(texts, func(name, _ string) bool {
		return name == localFile || name == formerFile || f.deviceOf(name) != f.deviceOf(dir)
	})
	stored, err := json.Marshal(texts)
	if err != nil {
		return err
	}
	return f.replace(includedFile, string(stored))
}

// restoreIncludes puts back the included files that a new disk lacks.
func (f *frontend) restoreIncludes() error {
	var texts map[string]string
	_ = json.Unmarshal([]byte(f.node.Text(includedFile)), &texts) // a first disk has none
	var errs []error
	for name, text := range texts {
		if !f.node.Exists(name) {
			errs = append(errs, os.MkdirAll(f.node.Path(path.Dir(name)), 0o755), f.replace(name, text))
		}
	}
	return errors.Join(errs...)
}

func (f *frontend) deviceOf(name string) uint64 {
	var stat syscall.Stat_t
	_ = syscall.Stat(f.node.Path(name), &stat) // a file that is gone is on no device
	return stat.Dev
}
