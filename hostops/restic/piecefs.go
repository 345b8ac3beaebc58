package restic

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"vcn/hostops/extents"
)

const (
	// diskDir is the directory that restic saves. It has a subdirectory for each groupBytes of the disk, because restic
	// holds a whole directory in memory.
	diskDir    = "disk"
	groupBytes = 4 << 30
	// readAheadBytes are read from the disk at once. That is one object of Ceph.
	readAheadBytes = 4 << 20
	// cacheTime is how long the kernel may remember names and attributes. They never change.
	cacheTime = 24 * time.Hour
)

// The number of an inode is its kind plus an index, so the file system keeps nothing for the inodes that the kernel knows.
const (
	diskInode  = fuse.FUSE_ROOT_ID + 1
	groupInode = 1 << 32 // plus the offset divided by groupBytes
	fileInode  = 2 << 32 // plus the index in pieceFS.files
)

// pieceFile is a range of a disk as a file.
type pieceFile struct {
	at, bytes int64
	modified  time.Time
}

// pieceFS is a read-only file system that shows the pieces of a disk as /disk/GROUP/OFFSET.
type pieceFS struct {
	fuse.RawFileSystem
	files []pieceFile // ascending
	disk  io.ReaderAt
	// mounted is the change time of all files. It makes each directory differ from those of other backups. Otherwise
	// a backup could share a damaged directory, and Needs would not see that.
	mounted time.Time
	// failed is called before a read of the disk is answered with an error.
	failed func(error)

	mu      sync.Mutex
	buffers map[uint64]*readBuffer // by file handle
	spare   [][]byte
	opened  uint64
}

// readBuffer has the part of an open file that was read last.
type readBuffer struct {
	mu   sync.Mutex
	at   int64 // in the disk
	data []byte
}

// mount serves the file system, and returns a descriptor of its root. The mount is detached at once. So nobody else
// sees a tenant's data, and the file system ends when the last process closes the descriptor, also after a crash.
func (fs *pieceFS) mount(workDir string) (*os.File, error) {
	if err := os.MkdirAll(workDir, 0o700); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(workDir, "mount")
	if err != nil {
		return nil, err
	}
	defer os.Remove(dir)
	fs.RawFileSystem, fs.buffers, fs.mounted = fuse.NewDefaultRawFileSystem(), map[uint64]*readBuffer{}, time.Now()
	server, err := fuse.NewServer(fs, dir, &fuse.MountOptions{
		FsName: "vcn", Name: "vcn", DirectMountStrict: true, MaxWrite: extents.BufferBytes, DisableXAttrs: true, DisableReadDirPlus: true,
	})
	if err != nil {
		return nil, fmt.Errorf("a backup needs FUSE, which is /dev/fuse and the right to mount: %w", err)
	}
	go server.Serve()
	// O_PATH sends no request. A process that waits for its own file system can deadlock when it starts a program.
	fd, err := unix.Open(dir, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err := errors.Join(err, unix.Unmount(dir, unix.MNT_DETACH)); err != nil {
		_ = unix.Close(fd) // it is -1 if Open has failed
		return nil, fmt.Errorf("detach %s: %w", dir, err)
	}
	return os.NewFile(uintptr(fd), dir), nil
}

// search returns the index of the first file at or behind an offset.
func (fs *pieceFS) search(at int64) (i int, exact bool) {
	return slices.BinarySearchFunc(fs.files, at, func(f pieceFile, at int64) int { return cmp.Compare(f.at, at) })
}

// entryAt returns the entry of a directory that has the file with an index, or that is this file. An entry's Off is the
// index of the first file behind it. The names have one length, because restic sorts them as text.
func (fs *pieceFS) entryAt(dir uint64, i int) (e fuse.DirEntry, ok bool) {
	if i >= len(fs.files) {
		return e, false
	}
	group := fs.files[i].at / groupBytes
	switch dir {
	case fuse.FUSE_ROOT_ID:
		return fuse.DirEntry{Name: diskDir, Mode: fuse.S_IFDIR, Ino: diskInode, Off: uint64(len(fs.files))}, true
	case diskInode:
		next, _ := fs.search((group + 1) * groupBytes)
		return fuse.DirEntry{Name: fmt.Sprintf("%06d", group), Mode: fuse.S_IFDIR, Ino: groupInode + uint64(group), Off: uint64(next)}, true
	}
	e = fuse.DirEntry{Name: fmt.Sprintf("%015d", fs.files[i].at), Mode: fuse.S_IFREG, Ino: fileInode + uint64(i), Off: uint64(i) + 1}
	return e, dir == groupInode+uint64(group)
}

func (fs *pieceFS) OpenDir(<-chan struct{}, *fuse.OpenIn, *fuse.OpenOut) fuse.Status { return fuse.OK }

func (fs *pieceFS) ReadDir(_ <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	i := int(in.Offset)
	if i == 0 && in.NodeId >= groupInode {
		i, _ = fs.search(int64(in.NodeId-groupInode) * groupBytes)
	}
	for {
		e, ok := fs.entryAt(in.NodeId, i)
		if !ok || !out.AddDirEntry(e) {
			return fuse.OK
		}
		i = int(e.Off)
	}
}

func (fs *pieceFS) Lookup(_ <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	at, _ := strconv.ParseInt(name, 10, 64) // the comparison of the names refuses other text
	if in.NodeId == diskInode {
		at *= groupBytes
	}
	i, _ := fs.search(at)
	e, ok := fs.entryAt(in.NodeId, i)
	if !ok || e.Name != name {
		return fuse.ENOENT
	}
	out.NodeId, out.Attr = e.Ino, fs.attributes(e.Ino)
	out.SetEntryTimeout(cacheTime)
	out.SetAttrTimeout(cacheTime)
	return fuse.OK
}

func (fs *pieceFS) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	out.Attr = fs.attributes(in.NodeId)
	out.SetTimeout(cacheTime)
	return fuse.OK
}

func (fs *pieceFS) attributes(inode uint64) fuse.Attr {
	if inode < fileInode {
		return fuse.Attr{Ino: inode, Mode: fuse.S_IFDIR | 0o700, Nlink: 1}
	}
	f := fs.files[inode-fileInode]
	a := fuse.Attr{Ino: inode, Mode: fuse.S_IFREG | 0o600, Nlink: 1, Size: uint64(f.bytes)}
	a.SetTimes(nil, &f.modified, &fs.mounted)
	return a
}

func (fs *pieceFS) Open(_ <-chan struct{}, _ *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if len(fs.spare) == 0 {
		fs.spare = append(fs.spare, extents.Buffer(readAheadBytes))
	}
	last := len(fs.spare) - 1
	fs.opened++
	fs.buffers[fs.opened], fs.spare = &readBuffer{data: fs.spare[last][:0]}, fs.spare[:last]
	out.Fh, out.OpenFlags = fs.opened, fuse.FOPEN_DIRECT_IO // the page cache belongs to the guests
	return fuse.OK
}

func (fs *pieceFS) Release(_ <-chan struct{}, in *fuse.ReleaseIn) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.spare = append(fs.spare, fs.buffers[in.Fh].data)
	delete(fs.buffers, in.Fh)
}

func (fs *pieceFS) Read(_ <-chan struct{}, in *fuse.ReadIn, answer []byte) (fuse.ReadResult, fuse.Status) {
	fs.mu.Lock()
	buffer := fs.buffers[in.Fh]
	fs.mu.Unlock()
	buffer.mu.Lock()
	defer buffer.mu.Unlock()
	f := fs.files[in.NodeId-fileInode]
	at, end, n := f.at+int64(in.Offset), f.at+f.bytes, 0
	for n < len(answer) && at < end {
		if err := buffer.load(fs.disk, at, end); err != nil {
			fs.failed(fmt.Errorf("read the disk at %d: %w", at, err))
			return nil, fuse.EIO
		}
		copied := copy(answer[n:], buffer.data[at-buffer.at:])
		at, n = at+int64(copied), n+copied
	}
	return fuse.ReadResultData(answer[:n]), fuse.OK
}

// load makes sure that the buffer has the byte at an offset, and nothing behind end.
func (b *readBuffer) load(disk io.ReaderAt, at, end int64) error {
	if at >= b.at && at < b.at+int64(len(b.data)) {
		return nil
	}
	b.at, b.data = at/extents.Align*extents.Align, b.data[:0]
	wanted := min(end, (at/readAheadBytes+1)*readAheadBytes) - b.at
	n, err := disk.ReadAt(b.data[:(wanted+extents.Align-1)/extents.Align*extents.Align], b.at)
	if int64(n) < wanted {
		return cmp.Or(err, io.ErrUnexpectedEOF)
	}
	b.data = b.data[:wanted]
	return nil
}
