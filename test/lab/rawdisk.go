package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// SpareFile is the raw image of a spare disk.
func (m *Machine) SpareFile(i int) string { return m.diskPath(i) }

// RootChangesFile returns a path of the qcow2 file with every block that the running machine has written to its root.
// QEMU has removed the file's name, so the path is that of its descriptor.
func (m *Machine) RootChangesFile() (string, error) {
	descriptors, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", m.PID()))
	if err != nil {
		return "", err
	}
	for _, path := range descriptors {
		name, err := os.Readlink(path)
		if err == nil && strings.HasPrefix(name, filepath.Join(m.dir, "vl.")) {
			return path, nil
		}
	}
	return "", fmt.Errorf("find the changes of the root of machine %s: QEMU has no temporary file in %s", m.Name(), m.dir)
}
