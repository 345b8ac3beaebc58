package agent

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"vcn/internal/durable"
	"vcn/internal/qemupath"
)

// Files stores the state that outlives an agent: its assignment, and the files of its nodes.
// The error for a path that is not there is fs.ErrNotExist.
type Files interface {
	// Read returns the content of a file. The caller does not change it.
	Read(path string) ([]byte, error)
	// Write replaces a file whole or not at all. Only vcnd's user can read it.
	Write(path string, data []byte) error
	// Stamp returns a text that changes whenever the file is written, and that no copy of the file has.
	Stamp(path string) (string, error)
	// Find returns nil if the path is there.
	Find(path string) error
	// Mkdir makes a directory that QEMU may pass, and those above it.
	Mkdir(dir string) error
	// List returns the paths in a directory. It returns none if there is no such directory.
	List(dir string) ([]string, error)
	// Remove removes a file or an empty directory.
	Remove(path string) error
	RemoveAll(path string) error
}

// hostFiles are Files on the host's disk.
type hostFiles struct{ dataDir string }

func (hostFiles) Read(path string) ([]byte, error) { return os.ReadFile(path) }

// Write lets a host whose disks have filled the file system learn which of them are to move or to go, and move those
// of its own nodes.
func (f hostFiles) Write(path string, data []byte) error {
	switch filepath.Base(path) {
	case AssignmentFile, AssignmentFile + stampSuffix:
		return durable.WriteWithBallast(path, data, 0o600)
	case mirrorFile, volumeFile:
		return durable.WriteWithBallastOf(filepath.Join(f.dataDir, AssignmentFile), path, data, 0o600)
	}
	return durable.WriteFile(path, data, 0o600)
}
func (hostFiles) Mkdir(dir string) error      { return qemupath.Mkdir(dir) }
func (hostFiles) Remove(path string) error    { return os.Remove(path) }
func (hostFiles) RemoveAll(path string) error { return os.RemoveAll(path) }

// Stamp returns the file's ctime. No program can set it, so a file that comes back from a backup has another one.
func (hostFiles) Stamp(path string) (string, error) {
	var st syscall.Stat_t
	if err := syscall.Stat(path, &st); err != nil {
		return "", &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return strconv.FormatInt(st.Ctim.Nano(), 10), nil
}

func (hostFiles) Find(path string) error {
	_, err := os.Stat(path)
	return err
}

func (hostFiles) List(dir string) ([]string, error) { return filepath.Glob(filepath.Join(dir, "*")) }

// nodeDirs returns the directories of all nodes. Each is in that of its reservation.
func nodeDirs(files Files, nodesDir string) ([]string, error) {
	reservations, err := files.List(nodesDir)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, r := range reservations {
		nodes, err := files.List(r)
		if err != nil {
			return nil, err
		}
		out = append(out, nodes...)
	}
	return out, nil
}

// removeEmptyDirs removes the directories of reservations without nodes. An earlier process leaves one if
// it dies right after it has removed the last node's files.
func (a *Agent) removeEmptyDirs() {
	dirs, _ := a.cfg.Files.List(a.nodesDir()) // the first look reports an error
	for _, d := range dirs {
		_ = a.cfg.Files.Remove(d) // it fails for those that are in use
	}
}
