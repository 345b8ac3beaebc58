package owners

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
)

// recordsDir is the directory of a volume that has vcn's own files.
const recordsDir = ".vcn"

var errForeignRecords = errors.New(recordsDir + " is not root's own directory")

// records is the open recordsDir of a volume. Its paths go through the descriptor, because members of the project's
// group can rename the directory, and put another in its place.
type records struct {
	node.Node
	dir *os.File
}

// openRecords opens the records of the volume at top. On a volume of the project's group it returns errForeignRecords
// if anybody but root can have written them.
func openRecords(top string) (*records, error) {
	dir, err := os.OpenFile(filepath.Join(top, recordsDir), os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ELOOP) {
		return nil, errForeignRecords
	} else if err != nil {
		return nil, err
	}
	info, err := dir.Stat()
	if err == nil && belongsToProject(top) && !onlyRootWrites(info) {
		err = errForeignRecords
	}
	if err != nil {
		dir.Close()
		return nil, err
	}
	return &records{node.At(fmt.Sprint("/proc/self/fd/", dir.Fd())), dir}, nil
}

// makeRecords is openRecords, but makes the directory if the volume lacks it. It sets foreign records aside.
func makeRecords(top string) (*records, error) {
	r, err := openRecords(top)
	path := filepath.Join(top, recordsDir)
	switch {
	case errors.Is(err, errForeignRecords):
		if err := os.Rename(path, path+"-untrusted-"+rand.Text()); err != nil {
			return nil, err
		}
	case !errors.Is(err, fs.ErrNotExist):
		return r, err
	}
	if err := os.Mkdir(path, 0o700); err != nil {
		return nil, err
	}
	return openRecords(top)
}

// save replaces a record, and returns when it is on the disk.
func (r *records) save(name, text string) error {
	if err := r.Replace(name, node.File{Content: []byte(text), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()}); err != nil {
		return err
	}
	return r.dir.Sync()
}

func (r *records) close() { r.dir.Close() }

func onlyRootWrites(info fs.FileInfo) bool {
	return node.Stat(info).Uid == 0 && info.Mode().Perm()&0o022 == 0
}

// belongsToProject reports whether path is a directory of the project's group. It follows no link.
func belongsToProject(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir() && node.Stat(info).Gid == passwd.ProjectGID
}
