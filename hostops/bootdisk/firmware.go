package bootdisk

import (
	"bufio"
	"encoding/binary"
	"io"
	"slices"

	"vcn/hostops"
)

const (
	sector    = hostops.SectorBytes
	codeBytes = 440 // of the first sector
	// partedCode begins what parted writes into the first sector of any disk, with or without a loader.
	partedCode = "\xfa\xb8\x00\x10\x8e\xd0\xbc\x00\xb0"
	gptMagic   = "EFI PART"
	// espType is C12A7328-F81F-11D2-BA4B-00A0C93EC93B, the EFI system partition, as a GPT stores it.
	espType     = "\x28\x73\x2a\xc1\x1f\xf8\xd2\x11\xba\x4b\x00\xa0\xc9\x3e\xc9\x3b"
	espBytesMax = 2 << 30 // that are searched
	entriesMax  = 128     // of a GPT
)

// partition has the sectors from start up to end.
type partition struct {
	start, end uint64
	esp        bool
}

// Inspect returns the kinds of firmware that a raw disk has a loader for. It refuses a disk without any, and one
// that is cut off, with a *hostops.DiskError.
func Inspect(disk io.ReaderAt, size int64) (l hostops.Loaders, err error) {
	head, err := io.ReadAll(io.NewSectionReader(disk, 0, HeadBytes))
	if err != nil {
		return l, err
	}
	if err := CheckHead(head); err != nil {
		return l, err
	}
	if !hasAt(head, sector, gptMagic) && hasAt(head, 4096, gptMagic) {
		return l, &hostops.DiskError{Why: "the disk has sectors of 4096 bytes, and those of nodes have 512", Next: takeCloud}
	}
	parts, err := partitions(disk, head)
	if err != nil {
		return l, err
	}
	if size%sector != 0 || slices.ContainsFunc(parts, func(p partition) bool { return max(p.start, p.end) > uint64(size/sector) }) {
		return l, &hostops.DiskError{Why: "the disk is cut off: it ends within a sector or a partition", Next: FetchAgain}
	}
	processor := ""
	esp := slices.IndexFunc(parts, func(p partition) bool { return p.esp && p.start < p.end })
	if esp >= 0 {
		if processor, err = defaultLoader(disk, parts[esp]); err != nil {
			return l, err
		}
	}
	l.UEFI = processor == x8664
	l.BIOS = [codeBytes]byte(head) != [codeBytes]byte{} && (processor == "" || !hasAt(head, 0, partedCode))
	switch {
	case l.BIOS || l.UEFI:
		return l, nil
	case processor != "":
		return l, &hostops.DiskError{Why: "the disk's boot loader is for " + processor + ", and nodes are x86-64", Next: takeCloud}
	case esp >= 0:
		return l, &hostops.DiskError{Why: "the disk has no boot loader for BIOS, and its partition for UEFI lacks EFI/BOOT/BOOTX64.EFI",
			Next: "run grub-install --removable in the image: a node's firmware knows no other path"}
	}
	return l, errNoLoader
}

// partitions returns the entries of the first sector's table, and those of a GPT (UEFI specification, chapter 5).
func partitions(disk io.ReaderAt, head []byte) (out []partition, err error) {
	le, gpt := binary.LittleEndian, false
	for e := range slices.Chunk(head[446:510], 16) {
		kind, start, count := e[4], uint64(le.Uint32(e[8:])), uint64(le.Uint32(e[12:]))
		gpt = gpt || kind == 0xee
		if kind != 0 && count != 1<<32-1 { // a GPT's may say "as large as can be"
			out = append(out, partition{start, start + count, kind == 0xef})
		}
	}
	if !gpt || len(head) < 2*sector || !hasAt(head, sector, gptMagic) {
		return out, nil
	}
	header := head[sector:]
	at, count, step := int64(le.Uint32(header[72:]))*sector, int64(le.Uint32(header[80:])), int64(le.Uint32(header[84:]))
	for i := range min(count, entriesMax) {
		e := make([]byte, 48)
		if _, err := disk.ReadAt(e, at+i*step); err != nil && err != io.EOF {
			return nil, err
		}
		if [16]byte(e) != [16]byte{} {
			out = append(out, partition{le.Uint64(e[32:]), le.Uint64(e[40:]) + 1, hasAt(e, 0, espType)})
		}
	}
	return out, nil
}

const x8664 = "x86-64"

// defaultLoaders are the processors of the files that UEFI starts without a boot entry, by their short names in FAT.
var defaultLoaders = map[string]string{
	"BOOTX64 EFI": x8664, "BOOTIA32EFI": "32-bit x86", "BOOTAA64EFI": "ARM", "BOOTARM EFI": "ARM", "BOOTRI~1EFI": "RISC-V",
}

// defaultLoader returns the processor for which a partition has such a file, or "". x86-64 goes first.
func defaultLoader(disk io.ReaderAt, p partition) (processor string, err error) {
	r := bufio.NewReaderSize(io.NewSectionReader(disk, int64(p.start)*sector, min(int64(p.end-p.start)*sector, espBytesMax)), 1<<20)
	for entry := make([]byte, 32); processor != x8664; { // an entry of a directory begins with its name
		if _, err := io.ReadFull(r, entry); err == io.EOF {
			break
		} else if err != nil {
			return "", err
		}
		if found, ok := defaultLoaders[string(entry[:11])]; ok {
			processor = found
		}
	}
	return processor, nil
}
