package facts

import (
	"encoding/binary"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

const (
	// Sapphire Rapids has the signature 0x806f8, and Genoa 0xa10f11.
	xeon = "vendor_id\t: GenuineIntel\ncpu family\t: 6\nmodel\t\t: 143\nmodel name\t: Xeon\nstepping\t: 8\nmicrocode\t: 0x20\nflags\t\t: fpu vmx\n\n"
	epyc = "vendor_id\t: AuthenticAMD\ncpu family\t: 25\nmodel\t\t: 17\nmodel name\t: EPYC\nstepping\t: 1\nmicrocode\t: 0x20\nflags\t\t: fpu svm\n\n"

	xeonFile = "lib/firmware/intel-ucode/06-8f-08"
	epycFile = "lib/firmware/amd-ucode/microcode_amd_fam19h.bin"
)

func words(list ...uint32) []byte {
	b, _ := binary.Append(nil, binary.LittleEndian, list)
	return b
}

// intelUpdate returns an update with one word of data. Each further signature is in its extended table.
func intelUpdate(revision, platforms uint32, signatures ...uint32) []byte {
	var table []byte
	if more := signatures[1:]; len(more) > 0 {
		table = words(uint32(len(more)), 0, 0, 0, 0)
		for _, s := range more {
			table = append(table, words(s, platforms, 0)...)
		}
	}
	return append(words(1, revision, 0, signatures[0], 0, 1, platforms, 4, uint32(52+len(table)), 0, 0, 0, 0), table...)
}

// amdContainer returns a patch for Genoa, and a later one for another processor.
func amdContainer(revision uint32) []byte {
	return slices.Concat(words(0x414d44, 0, 48), words(0xa00f11, 0, 0, 0xa011), words(0xa10f11, 0, 0, 0xa111), words(0, 0, 0, 0),
		words(1, 28, 0, 0x99, 0, 0, 0, 0, 0xa011), words(1, 28, 0, revision, 0, 0, 0, 0, 0xa111))
}

func hostWithMicrocode(cpuinfo, name string, content []byte, sinceBoot time.Duration) fstest.MapFS {
	return fstest.MapFS{
		"proc/cpuinfo": {Data: []byte(cpuinfo)},
		"proc/stat":    {Data: []byte("cpu 1 2 3\nbtime 1700000000\nprocesses 9\n")},
		"sys/devices/system/cpu/cpu0/microcode/processor_flags": {Data: []byte("0x80\n")},

		path.Dir(name): {Mode: fs.ModeDir, ModTime: time.Unix(1700000000, 0).Add(sinceBoot)},
		name:           {Data: content},
	}
}

func TestMicrocodeIsPendingIfARebootWouldLoadANewerOne(t *testing.T) {
	for name, c := range map[string]struct {
		cpuinfo, file string
		content       []byte
		want          string
	}{
		"Intel":                   {xeon, xeonFile, intelUpdate(0x21, 0x87, 0x806f8), "0x21"},
		"only for early loading":  {xeon, xeonFile + ".initramfs", intelUpdate(0x21, 0x87, 0x806f8), "0x21"},
		"in the extended table":   {xeon, xeonFile, intelUpdate(0x21, 0x87, 0x806f4, 0x806f7, 0x806f8), "0x21"},
		"after another platform":  {xeon, xeonFile, append(intelUpdate(0x30, 0x10, 0x806f8), intelUpdate(0x21, 0x87, 0x806f8)...), "0x21"},
		"for another platform":    {xeon, xeonFile, intelUpdate(0x30, 0x10, 0x806f8), ""},
		"the running one":         {xeon, xeonFile, intelUpdate(0x20, 0x87, 0x806f8), ""},
		"the other vendor's":      {xeon, epycFile, amdContainer(0x21), ""},
		"AMD":                     {epyc, epycFile, amdContainer(0x21), "0x21"},
		"older than the BIOS has": {epyc, epycFile, amdContainer(0x1f), ""},
		"a virtual machine":       {strings.Replace(epyc, "svm", "hypervisor svm", 1), epycFile, amdContainer(0x21), ""},
		"an unknown revision":     {strings.Replace(epyc, "microcode", "x", 1), epycFile, amdContainer(0x21), ""},
	} {
		if got := ReadBoot(hostWithMicrocode(c.cpuinfo, c.file, c.content, time.Hour)).PendingMicrocode; got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		if got := ReadBoot(hostWithMicrocode(c.cpuinfo, c.file, c.content, -time.Hour)).PendingMicrocode; got != "" {
			t.Errorf("%s: the last boot has not loaded %s, and another one is asked for", name, got)
		}
		for size := range c.content {
			ReadBoot(hostWithMicrocode(c.cpuinfo, c.file, c.content[:size], time.Hour)) // a damaged file must not end vcnd
		}
	}
}
