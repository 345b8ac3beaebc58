package node

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Node is the file system of a node. Its methods take paths as the node sees them.
type Node struct {
	root string
	// Create makes a file that does not exist. Tests replace it to simulate a full disk.
	Create func(path string) (*os.File, error)
}

// At returns the node whose files are below root.
func At(root string) Node {
	return Node{root: root, Create: func(path string) (*os.File, error) {
		return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	}}
}

// Path returns the name by which this process opens a file of the node.
func (n Node) Path(name string) string { return filepath.Join(n.root, name) }

// Text returns the content of a file, or "" if it cannot be read.
func (n Node) Text(name string) string {
	content, _ := os.ReadFile(n.Path(name))
	return string(content)
}

// Exists reports whether a name is taken. It follows no link.
func (n Node) Exists(name string) bool {
	_, err := os.Lstat(n.Path(name))
	return err == nil
}

// Names returns the sorted entries of a directory, or none if it cannot be read.
func (n Node) Names(dir string) []string {
	entries, _ := os.ReadDir(n.Path(dir))
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	return names
}

// Write writes to a file, which it makes with its parents if needed. flag is added to those of os.OpenFile.
// Without one, the text goes over the file's first bytes, and so needs no new block.
func (n Node) Write(name, text string, flag int) error {
	f, err := n.openForWriting(name, flag)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return cmp.Or(err, f.Close())
}

func (n Node) openForWriting(name string, flag int) (*os.File, error) {
	return openWithParents(n.Path(name), func(path string) (*os.File, error) {
		return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flag, 0o644)
	})
}

func openWithParents(path string, open func(string) (*os.File, error)) (*os.File, error) {
	f, err := open(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	return open(path)
}

// File is a regular file.
type File struct {
	Content  []byte
	Mode     fs.FileMode
	UID, GID int
	ModTime  time.Time // zero: when it is written
}

// FileLike returns a file with the mode and the owner of another one.
func FileLike(info fs.FileInfo, content []byte) File {
	stat := Stat(info)
	return File{Content: content, Mode: info.Mode(), UID: int(stat.Uid), GID: int(stat.Gid)}
}

// Stat returns all that the kernel has said of a file.
func Stat(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// Replace replaces a file atomically.
func (n Node) Replace(name string, file File) error {
	next := n.Path(name + ".vcn-new")
	_ = syscall.Unlink(next) // an interrupted run may have left it
	f, err := openWithParents(next, n.Create)
	if err != nil {
		return err
	}
	_, err = f.Write(file.Content)
	err = cmp.Or(err, f.Chown(file.UID, file.GID), f.Chmod(file.Mode), os.Chtimes(next, file.ModTime, file.ModTime), f.Sync(), f.Close())
	if err == nil {
		err = syscall.Rename(next, n.Path(name))
	}
	if err != nil {
		_ = syscall.Unlink(next)
	}
	return err
}

// ReplaceOrOverwrite is Replace for changes that must also reach a full disk. If there is no room for a
// second file, it uses the blocks of the old one.
func (n Node) ReplaceOrOverwrite(name string, file File) error {
	replaceErr := n.Replace(name, file)
	if replaceErr == nil {
		return nil
	}
	f, err := os.OpenFile(n.Path(name), os.O_WRONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return replaceErr
	}
	defer f.Close()
	size := int64(len(file.Content))
	if info, err := f.Stat(); err != nil || size > AllocatedBytes(info) {
		return replaceErr
	}
	if _, err := f.Write(file.Content); err != nil {
		return err
	}
	return cmp.Or(f.Truncate(size), f.Sync())
}

// AllocatedBytes returns the size of a file's blocks.
func AllocatedBytes(info fs.FileInfo) int64 { return Stat(info).Blocks * 512 }

// Reason returns the cause of an error as the node's other programs print it. It leaves out the path,
// which is often that of a temporary file.
func Reason(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		text := errno.Error()
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return err.Error()
}
