package images

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// hostFirmware is what hosts get where the package sources offer it: microcode, and the firmware of server
// cards that do not work without. Debian has it in the component non-free-firmware.
var hostFirmware = []string{"intel-microcode", "amd64-microcode", "firmware-bnx2", "firmware-bnx2x", "firmware-qlogic"}

// firmwareDir is where the kernel of the installer looks for firmware, and where a build collects it.
const firmwareDir = "lib/firmware"

// offeredFirmware returns those of hostFirmware that the package sources have, and names the others.
func (b *builder) offeredFirmware(ctx context.Context) []string {
	// apt-cache fails if it knows none of them. Any other trouble shows when the packages are resolved.
	records, _ := b.pool.apt(ctx, "apt-cache", append([]string{"show", "--no-all-versions"}, hostFirmware...)...)
	var offered, missing []string
	for _, name := range hostFirmware {
		if strings.Contains("\n"+records, "\nPackage: "+name+"\n") {
			offered = append(offered, name)
		} else {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		b.say("new hosts get no %s: add non-free-firmware to this host's package sources", strings.Join(missing, ", "))
	}
	return offered
}

// copyFirmware copies those of the named files that the tree has, with the content behind links.
const copyFirmware = `mkdir -p "$MODS/` + firmwareDir + `"
cd "$ROOT"/usr/lib/firmware 2>/dev/null || exit 0
for f; do if [ -f "$f" ]; then cp -L --parents "$f" "$MODS/` + firmwareDir + `/"; fi; done`

// firmwareOf returns the firmware files that the modules in a directory may ask for.
func firmwareOf(dir string, modules []string) ([]string, error) {
	var names []string
	for _, m := range modules {
		info, err := moduleInfo(filepath.Join(dir, m))
		if err != nil {
			return nil, fmt.Errorf("%w: read which firmware %s needs: %v", ErrBuild, m, err)
		}
		for entry := range bytes.SplitSeq(info, []byte{0}) {
			if name, ok := strings.CutPrefix(string(entry), "firmware="); ok && filepath.IsLocal(name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// moduleInfo returns the entries that modinfo shows: key=value, each ended by a zero.
func moduleInfo(path string) ([]byte, error) {
	f, err := elf.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if s := f.Section(".modinfo"); s != nil {
		return s.Data()
	}
	return nil, nil
}

// firmwareMembers returns the firmware that was collected in a directory as members of an initrd.
func firmwareMembers(dir string) ([]InitrdFile, error) {
	var members []InitrdFile
	tree := os.DirFS(dir)
	top, _, _ := strings.Cut(firmwareDir, "/")
	err := fs.WalkDir(tree, top, func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		m := InitrdFile{Name: name, Mode: 0o755, Dir: e.IsDir()}
		if !m.Dir {
			m.Mode = 0o644
			m.Data, err = fs.ReadFile(tree, name)
		}
		members = append(members, m)
		return err
	})
	return members, err
}
