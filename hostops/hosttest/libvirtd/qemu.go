package libvirtd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const qemuName = "qemu-system-x86_64"

// HideCPUFlags gives the libvirtd of a directory a QEMU whose host CPU lacks some flags, as before an update. Without flags
// it is the whole CPU again. The first call must come before Start. Guests that run keep their flags.
func HideCPUFlags(dir string, flags ...string) error {
	qemu, err := exec.LookPath(qemuName)
	if err != nil {
		return err
	}
	script := "#!/bin/sh\nexec " + qemu
	for _, flag := range flags {
		script += fmt.Sprintf(" -global max-x86_64-cpu.%s=off", flag) // the CPU "host" is derived from "max"
	}
	bin := filepath.Join(dir, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(bin, qemuName), []byte(script+" \"$@\"\n"), 0o755)
}
