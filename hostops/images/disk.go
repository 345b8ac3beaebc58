package images

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/docker/go-units"

	"vcn/hostops"
	"vcn/hostops/bootdisk"
	"vcn/internal/pause"
	"vcn/internal/tame"
	"vcn/rolls"
)

// An imported disk is a stranger's. This process looks only at what package bootdisk needs. qemu-img reads
// a qcow2, without rights, and nothing mounts it.

const (
	uploadName     = "upload"
	convertTimeMax = 30 * time.Minute
	// spareBytes is what an import leaves free of the store's file system, or a hundredth of a small one.
	spareBytes = 1 << 30
	roomEvery  = 100 * time.Millisecond
)

// TakeDisk is hostops.Images.
func (s *Store) TakeDisk(ctx context.Context, d hostops.DiskSpec) (hostops.Image, error) {
	tmp, err := os.MkdirTemp(s.cfg.Dir, importPrefix)
	if err != nil {
		return hostops.Image{}, diskFailure(err)
	}
	defer os.RemoveAll(tmp)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for pause.For(ctx, roomEvery) {
			if err := checkRoom(tmp, d); err != nil {
				cancel(err)
			}
		}
	}()
	digest, loaders, err := makeDisk(ctx, tmp, d)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return hostops.Image{}, diskFailure(err)
	}
	im, err := s.keep(tmp, digest)
	im.Loaders = loaders
	return im, err
}

func diskFailure(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = hostops.ErrNoSpace
	}
	return fmt.Errorf("take disk: %w", err)
}

// checkRoom returns an error if the disk in dir has too much data, or if the file system fills up. A small
// compressed file may hold any amount.
func checkRoom(dir string, d hostops.DiskSpec) error {
	var file syscall.Stat_t
	if syscall.Stat(filepath.Join(dir, rootName), &file) == nil && file.Blocks*512 > d.DataBytesMax {
		return &hostops.DiskError{Why: "the image has more data than the " + units.BytesSize(float64(d.DataBytesMax)) + " that are left for its owner's images",
			Next: "remove images that nobody needs, or make this one smaller"}
	}
	var fs syscall.Statfs_t
	if syscall.Statfs(dir, &fs) == nil && fs.Bavail < min(spareBytes/uint64(fs.Bsize), fs.Blocks/100) {
		return hostops.ErrNoSpace
	}
	return nil
}

// makeDisk fills dir with the files of an image, and returns its digest and its loaders.
func makeDisk(ctx context.Context, dir string, d hostops.DiskSpec) (_ string, loaders hostops.Loaders, _ error) {
	head := make([]byte, bootdisk.HeadBytes)
	n, err := io.ReadFull(d.Content, head)
	if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
		return "", loaders, err
	}
	content, root := io.MultiReader(bytes.NewReader(head[:n]), d.Content), filepath.Join(dir, rootName)
	if bytes.HasPrefix(head, []byte(qcow2Magic)) {
		err = takeQcow2(ctx, dir, head, content, d)
	} else if err = bootdisk.CheckHead(head[:n]); err == nil { // before the rest is sent
		err = receive(ctx, root, content, min(d.FileBytesMax, d.DiskBytesMax))
	}
	if err == nil {
		loaders, err = checkDisk(root)
	}
	if err == nil {
		err = checkRoom(dir, d)
	}
	if err != nil {
		return "", loaders, err
	}
	contents, err := describeContents(ctx, dir, []string{rootName})
	if err != nil {
		return "", loaders, err
	}
	lock := Lock{Recipe: d.ID, Disk: contents.Files[0].SHA256}
	return lock.Digest(), loaders, errors.Join(writeJSON(filepath.Join(dir, lockName), lock), writeJSON(filepath.Join(dir, contentsName), contents),
		writeJSON(filepath.Join(dir, manifestName), rolls.Manifest{Recipe: d.ID, Digest: lock.Digest(), Imported: true}))
}

// checkDisk makes a raw disk durable, and returns its loaders.
func checkDisk(name string) (l hostops.Loaders, err error) {
	f, err := os.Open(name)
	if err != nil {
		return l, err
	}
	defer f.Close()
	fi, err := f.Stat()
	if err != nil {
		return l, err
	}
	if l, err = bootdisk.Inspect(f, fi.Size()); err != nil {
		return l, err
	}
	return l, f.Sync()
}

// receive writes a stream to a sparse file.
func receive(ctx context.Context, name string, r io.Reader, bytesMax int64) (err error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	buf := make([]byte, chunkBytes)
	for size := int64(0); ctx.Err() == nil; {
		n, readErr := io.ReadFull(r, buf)
		if size+int64(n) > bytesMax {
			return &hostops.DiskError{Why: "the file is larger than " + units.BytesSize(float64(bytesMax)), Next: "compress it: qemu-img convert -c -O qcow2 FILE NEW"}
		}
		if err := writeSparse(f, size, buf[:n]); err != nil {
			return err
		}
		size += int64(n)
		if readErr == io.EOF || readErr == io.ErrUnexpectedEOF {
			return f.Truncate(size)
		} else if readErr != nil {
			return readErr
		}
	}
	return ctx.Err()
}

const qcow2Magic = "QFI\xfb"

// checkQcow2 returns the size of the disk that a header describes. It refuses all that would lead qemu-img
// to another file. The offsets are those of QEMU's docs/interop/qcow2.
func checkQcow2(head []byte, diskBytesMax int64) (int64, error) {
	const externalData = 1 << 2 // among the incompatible features
	be := binary.BigEndian
	version, size := be.Uint32(head[4:]), be.Uint64(head[24:])
	refuse := func(why, next string) (int64, error) { return 0, &hostops.DiskError{Why: why, Next: next} }
	const flatten = "make one plain file of it: qemu-img convert -O qcow2 FILE NEW"
	switch {
	case version != 2 && version != 3:
		return refuse(fmt.Sprintf("the file is a qcow of version %d, and no qcow2", version), bootdisk.ConvertFirst)
	case be.Uint64(head[8:]) != 0:
		return refuse("the image has a backing file", flatten)
	case version == 3 && be.Uint64(head[72:])&externalData != 0:
		return refuse("the image has its data in another file", flatten)
	case be.Uint32(head[32:]) != 0:
		return refuse("the image is encrypted", flatten)
	case size > uint64(diskBytesMax):
		return refuse("the image describes a disk of more than "+units.BytesSize(float64(diskBytesMax)), "make it smaller: nodes grow it to the size of their disks")
	}
	return int64(size), nil
}

// convertScript runs qemu-img as a user who owns nothing, on files that are open already, with bounds on
// memory and on what it writes. Its check finds a file that was cut off; 3 means only unused clusters.
// The check misses a cut within the last cluster, whose rest reads as zeroes. So other bytes are put behind
// the file: a whole one still describes the same disk.
const convertScript = `exec 3<"$DIR/` + uploadName + `" 4<>"$DIR/` + rootName + `"
tool() {
	MALLOC_ARENA_MAX=2 setpriv --reuid nobody --regid nogroup --clear-groups --no-new-privs --bounding-set -all \
		prlimit --as=2147483648 --fsize="$SIZE" --core=0 nice qemu-img "$@"
}
from='json:{"driver": "qcow2", "backing": null, "file": {"driver": "file", "filename": "/proc/self/fd/3", "locking": "off"}}'
tool check -q -f qcow2 "$from" || [ $? = 3 ] || exit
tool convert -n --target-is-zero -f qcow2 -O raw "$from" /proc/self/fd/4 || exit
head -c 4096 /dev/zero | tr '\0' '\377' >>"$DIR/` + uploadName + `" || exit
tool compare -q -f qcow2 -F raw "$from" /proc/self/fd/4 || { echo "it ends within its last cluster" >&2; exit 1; }
`

// takeQcow2 receives a qcow2, and turns it into the raw disk in dir.
func takeQcow2(ctx context.Context, dir string, head []byte, content io.Reader, d hostops.DiskSpec) error {
	size, err := checkQcow2(head, d.DiskBytesMax)
	if err != nil {
		return err
	}
	if _, err := exec.LookPath("qemu-img"); err != nil {
		return &hostops.DiskError{Why: "this host cannot read a qcow2: it lacks qemu-img", Next: "an operator installs the package qemu-utils"}
	}
	upload, root := filepath.Join(dir, uploadName), filepath.Join(dir, rootName)
	if err := receive(ctx, upload, content, d.FileBytesMax); err != nil {
		return err
	}
	// qemu-img opens both anew. Nobody else gets through dir.
	if err := errors.Join(os.WriteFile(root, nil, 0o600), os.Truncate(root, size), os.Chmod(upload, 0o644), os.Chmod(root, 0o666)); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, convertTimeMax)
	defer cancel()
	_, err = step{name: "convert", script: convertScript, env: []string{"DIR=" + dir, "SIZE=" + strconv.FormatInt(size, 10)}}.run(limited)
	var exit *exec.ExitError
	switch {
	case ctx.Err() == nil && limited.Err() != nil:
		return &hostops.DiskError{Why: fmt.Sprintf("qemu-img has not read the image within %v", convertTimeMax), Next: "import it as a raw file"}
	case err == nil:
		return errors.Join(os.Chmod(root, 0o600), os.Remove(upload))
	case !errors.As(err, &exit):
		return err
	case strings.Contains(err.Error(), "No space left on device"):
		return hostops.ErrNoSpace
	}
	said := err.Error()[strings.LastIndexByte(err.Error(), '\n')+1:]
	if _, reason, named := strings.Cut(said, "}}': "); named { // without the options that name the file
		said = reason
	}
	return &hostops.DiskError{Why: fmt.Sprintf("the qcow2 is damaged or cut off: %.200s", new(tame.Filter).Text(said)), Next: bootdisk.FetchAgain}
}
