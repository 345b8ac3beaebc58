package facts

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	intelMicrocode = "lib/firmware/intel-ucode"
	amdMicrocode   = "lib/firmware/amd-ucode"
)

// cpuIdentity is what the kernel chooses microcode by.
type cpuIdentity struct {
	vendor                  string
	family, model, stepping uint32
	revision                uint32 // of the microcode that runs; 0 if unknown
	virtual                 bool
}

// pendingMicrocode returns the revision that the next boot would load, if that is newer than the running one.
//
// Only files that were installed since the boot count. The kernel may refuse an update, as it does with some for AMD
// under an old BIOS, and a second reboot would not change that. A virtual machine loads none, and its revision is made up.
func pendingMicrocode(root fs.FS) string {
	cpu := readCPUIdentity(root)
	if cpu.virtual || cpu.revision == 0 {
		return ""
	}
	var offered []uint32
	switch {
	case cpu.vendor == "GenuineIntel" && changedSinceBoot(root, intelMicrocode):
		platform := readNumber(root, "sys/devices/system/cpu/cpu0/microcode/processor_flags")
		// Debian adds .initramfs to the names of updates that are safe only early in a boot.
		for _, file := range readFiles(root, fmt.Sprintf("%s/%02x-%02x-%02x*", intelMicrocode, cpu.family, cpu.model, cpu.stepping)) {
			offered = append(offered, intelRevisions(file, cpu.signature(), platform)...)
		}
	case cpu.vendor == "AuthenticAMD" && changedSinceBoot(root, amdMicrocode):
		for _, file := range readFiles(root, amdMicrocode+"/microcode_amd*.bin") {
			offered = append(offered, amdRevisions(file, cpu.signature())...)
		}
	}
	if newest := slices.Max(append(offered, cpu.revision)); newest > cpu.revision {
		return fmt.Sprintf("%#x", newest)
	}
	return ""
}

// readCPUIdentity reads only the first processor, because the kernel makes the text of each on demand.
func readCPUIdentity(root fs.FS) (cpu cpuIdentity) {
	file, err := root.Open("proc/cpuinfo")
	if err != nil {
		return cpu
	}
	defer file.Close()
	fields := map[string]string{}
	for lines := bufio.NewScanner(file); lines.Scan() && lines.Text() != ""; {
		key, value, _ := strings.Cut(lines.Text(), ":")
		fields[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return cpuIdentity{
		vendor: fields["vendor_id"], family: parseNumber(fields["cpu family"]), model: parseNumber(fields["model"]),
		stepping: parseNumber(fields["stepping"]), revision: parseNumber(fields["microcode"]),
		virtual: slices.Contains(strings.Fields(fields["flags"]), "hypervisor"),
	}
}

// signature returns EAX of CPUID leaf 1, from which the kernel has made family, model and stepping.
func (c cpuIdentity) signature() uint32 {
	base := min(c.family, 0xf)
	return (c.family-base)<<20 | c.model>>4<<16 | base<<8 | c.model&0xf<<4 | c.stepping
}

// changedSinceBoot goes by the time of a directory, because dpkg gives files the times that they have in the package.
func changedSinceBoot(root fs.FS, dir string) bool {
	info, err := fs.Stat(root, dir)
	if err != nil {
		return false
	}
	stat, _ := fs.ReadFile(root, "proc/stat") // without it the time of the boot is unknown
	_, after, known := strings.Cut(string(stat), "\nbtime ")
	seconds, _, _ := strings.Cut(after, "\n")
	return known && info.ModTime().After(time.Unix(int64(parseNumber(seconds)), 0))
}

// parseNumber returns a decimal or hexadecimal number, or 0.
func parseNumber(text string) uint32 {
	n, _ := strconv.ParseUint(strings.TrimSpace(text), 0, 32)
	return uint32(n)
}

func readNumber(root fs.FS, name string) uint32 {
	text, _ := fs.ReadFile(root, name) // a missing file counts as 0
	return parseNumber(string(text))
}

// readFiles returns the contents of the readable files of a pattern.
func readFiles(root fs.FS, pattern string) (files []record) {
	names, _ := fs.Glob(root, pattern) // the patterns are valid
	for _, name := range names {
		if content, err := fs.ReadFile(root, name); err == nil {
			files = append(files, content)
		}
	}
	return files
}

// record is a part of a file of microcode. It reads as zeros beyond its end.
type record []byte

func (r record) from(at int) record { return r[min(at, len(r)):] }
func (r record) first(n int) record { return r[:min(n, len(r))] }

func (r record) word(at int) uint32 {
	var b [4]byte
	copy(b[:], r.from(at))
	return binary.LittleEndian.Uint32(b[:])
}

// intelRevisions returns the revisions of a file's updates for a processor. The format is that of Intel's Software
// Developer's Manual, volume 3, "Microcode Update Facilities".
func intelRevisions(file record, signature, platform uint32) (revisions []uint32) {
	const (
		revisionAt, signatureAt, platformsAt, dataSizeAt, totalSizeAt = 4, 12, 24, 28, 32
		headerBytes, tableHeaderBytes, tableEntryBytes                = 48, 20, 12
	)
	fits := func(s, platforms uint32) bool { return s == signature && platforms&platform != 0 }
	for file.word(totalSizeAt) >= headerBytes {
		update := file.first(int(file.word(totalSizeAt)))
		found := fits(update.word(signatureAt), update.word(platformsAt))
		// A table after the data names more processors.
		for entry := update.from(headerBytes + int(update.word(dataSizeAt)) + tableHeaderBytes); len(entry) > 0; entry = entry.from(tableEntryBytes) {
			found = found || fits(entry.word(0), entry.word(4))
		}
		if found {
			revisions = append(revisions, update.word(revisionAt))
		}
		file = file.from(len(update))
	}
	return revisions
}

// amdRevisions returns the revisions of a container's patches for a processor. After a magic number come sections, each
// with its type and size: first a table that gives each signature an id, then the patches, which name such an id.
func amdRevisions(file record, signature uint32) (revisions []uint32) {
	const (
		magic, tableSection, patchSection = 0x414d44, 0, 1
		sectionHeaderBytes, entryBytes    = 8, 16
		entryIDAt, revisionAt, patchIDAt  = 12, 4, 24
	)
	if file.word(0) != magic {
		return nil
	}
	var ids []uint16
	for rest := file.from(4); len(rest) > 0; {
		body := rest.from(sectionHeaderBytes).first(int(rest.word(4)))
		switch rest.word(0) {
		case tableSection:
			for entry := body; len(entry) > 0; entry = entry.from(entryBytes) {
				if entry.word(0) == signature {
					ids = append(ids, uint16(entry.word(entryIDAt)))
				}
			}
		case patchSection:
			if slices.Contains(ids, uint16(body.word(patchIDAt))) {
				revisions = append(revisions, body.word(revisionAt))
			}
		}
		rest = rest.from(sectionHeaderBytes + len(body))
	}
	return revisions
}
