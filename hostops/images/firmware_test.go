package images

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// moduleWith returns an ELF file with these entries of modinfo.
func moduleWith(t *testing.T, info string) []byte {
	const names, headerBytes, sectionBytes = "\x00.shstrtab\x00.modinfo\x00", 64, 64
	data := uint64(headerBytes + 3*sectionBytes)
	var b bytes.Buffer
	for _, part := range []any{
		elf.Header64{Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Type: 1, Version: 1, Shoff: headerBytes, Shentsize: sectionBytes, Shnum: 3, Shstrndx: 1},
		[]elf.Section64{{}, {Name: 1, Type: uint32(elf.SHT_STRTAB), Off: data, Size: uint64(len(names))},
			{Name: 11, Type: uint32(elf.SHT_PROGBITS), Off: data + uint64(len(names)), Size: uint64(len(info))}},
		[]byte(names + info),
	} {
		if err := binary.Write(&b, binary.LittleEndian, part); err != nil {
			t.Fatal(err)
		}
	}
	return b.Bytes()
}

func TestInstallerGetsTheFirmwareThatItsDriversName(t *testing.T) {
	root, mods := t.TempDir(), t.TempDir()
	firmware := filepath.Join(root, "usr/lib/firmware")
	for path, content := range map[string][]byte{
		mods + "/modules.dep": nil, mods + "/modules.alias": nil,
		mods + "/bnx2x.ko":          moduleWith(t, "license=GPL\x00firmware=bnx2x/e2.fw\x00firmware=bnx2x/absent.fw\x00"),
		firmware + "/bnx2x/e2-7.fw": []byte("for the card"),
		firmware + "/wireless.fw":   []byte("for nobody"),
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("e2-7.fw", firmware+"/bnx2x/e2.fw"); err != nil {
		t.Fatal(err)
	}
	names, err := firmwareOf(mods, []string{"bnx2x.ko"})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", append([]string{"-euc", copyFirmware, "sh"}, names...)...)
	cmd.Env = append(os.Environ(), "ROOT="+root, "MODS="+mods)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	out := filepath.Join(t.TempDir(), HostDrivers)
	if err := packDrivers(mods, []string{"bnx2x.ko"}, out); err != nil {
		t.Fatal(err)
	}
	packed, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	z, err := zstd.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	initrd, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{"lib/firmware/bnx2x\x00": true, "lib/firmware/bnx2x/e2.fw\x00": true, "for the card": true, "for nobody": false} {
		if bytes.Contains(initrd, []byte(text)) != want {
			t.Errorf("the initrd has %q: %v", text, !want)
		}
	}
}
