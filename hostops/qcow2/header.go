package qcow2

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// Suffix ends the name of an overlay, and BaseSuffix that of its base.
const (
	Suffix     = ".qcow2"
	BaseSuffix = ".base"
)

// The format is that of QEMU's docs/interop/qcow2, version 3.
const (
	magic        = 0x514649fb
	clusterBits  = 16
	clusterBytes = 1 << clusterBits
	tableEntries = clusterBytes / 8
	tableSpan    = tableEntries * clusterBytes // bytes of the disk for which one L2 table stands

	// l1EntriesMin leaves room for a disk of 32 TiB. Room that is not used takes no space.
	l1EntriesMin = 1 << 16

	sizeAt, incompatibleAt = 24, 72 // in the header
	featureDirty           = 1      // the reference counts are out of date, and QEMU counts anew when it opens the file
	extensionBaseFormat    = 0xe2792aca

	entryOffset     = 0x00fffffffffffe00
	entryZero       = 1
	entryCompressed = 1 << 62
	entryCopied     = 1 << 63
)

// ErrUnsupported says that a file is no overlay as Format and QEMU write them.
var ErrUnsupported = errors.New("not an overlay that can be served")

type header struct {
	Magic, Version            uint32
	BaseNameAt                uint64
	BaseNameBytes             uint32
	ClusterBits               uint32
	Size                      uint64
	Encryption                uint32
	L1Entries                 uint32
	L1At, CountsAt            uint64
	CountsClusters, Snapshots uint32
	SnapshotsAt               uint64
	Incompatible              uint64
	Compatible, Autoclear     uint64
	CountOrder, Length        uint32
}

// Is reports whether a path is that of an overlay.
func Is(path string) bool { return strings.HasSuffix(path, Suffix) }

// BaseOf returns the path of an overlay's base.
func BaseOf(path string) string { return strings.TrimSuffix(path, Suffix) + BaseSuffix }

// Format makes an empty file an overlay of a size. name is the path that it is going to have.
func Format(f *os.File, name string, size int64) error {
	const countsAt, blockAt, l1At = 1 * clusterBytes, 2 * clusterBytes, 3 * clusterBytes
	base := filepath.Base(BaseOf(name))
	extensions := append(binary.BigEndian.AppendUint64(nil, extensionBaseFormat<<32|3), "raw\x00\x00\x00\x00\x00"...)
	extensions = binary.BigEndian.AppendUint64(extensions, 0)
	h := header{Magic: magic, Version: 3, ClusterBits: clusterBits, Size: uint64(roundUp(size, 512)), L1Entries: uint32(max(l1EntriesMin, size/tableSpan+1)),
		L1At: l1At, CountsAt: countsAt, CountsClusters: 1, CountOrder: 4, Length: uint32(binary.Size(header{})), BaseNameBytes: uint32(len(base))}
	h.BaseNameAt = uint64(h.Length) + uint64(len(extensions))
	first, err := binary.Append(nil, binary.BigEndian, h)
	if err != nil {
		return err
	}
	end := roundUp(l1At+8*int64(h.L1Entries), clusterBytes)
	_, err1 := f.WriteAt(append(append(first, extensions...), base...), 0)
	_, err2 := f.WriteAt(binary.BigEndian.AppendUint64(nil, blockAt), countsAt)
	_, err3 := f.WriteAt([]byte(strings.Repeat("\x00\x01", int(end/clusterBytes))), blockAt)
	return errors.Join(err1, err2, err3, f.Truncate(end))
}

func readHeader(f io.ReaderAt) (h header, err error) {
	if err := binary.Read(io.NewSectionReader(f, 0, clusterBytes), binary.BigEndian, &h); err != nil {
		return h, fmt.Errorf("read header of overlay: %w", err)
	}
	if h.Magic != magic || h.Version != 3 || h.ClusterBits != clusterBits || h.Encryption != 0 || h.Snapshots != 0 || h.Incompatible&^featureDirty != 0 ||
		h.Size > uint64(h.L1Entries)*tableSpan || h.L1At&^entryOffset != 0 {
		return h, fmt.Errorf("%w: its header is damaged, or QEMU has marked it as corrupt; qemu-img check says more", ErrUnsupported)
	}
	return h, nil
}

// Size returns the size of the disk that an overlay stands for, also if the rest of its header is damaged.
func Size(path string) (int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	size, err := readWord(f, sizeAt)
	return int64(size), err
}

// Grow gives an overlay another, larger size. The caller syncs the file.
func Grow(f *os.File, size int64) error {
	h, err := readHeader(f)
	if err != nil {
		return err
	}
	if most := int64(h.L1Entries) * tableSpan; size > most {
		return fmt.Errorf("%w: it grows to at most %d bytes", ErrUnsupported, most)
	}
	return writeWord(f, sizeAt, uint64(roundUp(size, 512)))
}

func readWord(f *os.File, at int64) (uint64, error) {
	var b [8]byte
	err := readOrZero(f, b[:], at)
	return binary.BigEndian.Uint64(b[:]), err
}

func writeWord(f *os.File, at int64, word uint64) error {
	_, err := f.WriteAt(binary.BigEndian.AppendUint64(nil, word), at)
	return err
}

// readOrZero reads a file as if zeroes followed its end.
func readOrZero(f *os.File, p []byte, at int64) error {
	n, err := f.ReadAt(p, at)
	if err == io.EOF {
		clear(p[n:])
		return nil
	}
	return err
}

func roundUp(n, to int64) int64 { return (n + to - 1) / to * to }
