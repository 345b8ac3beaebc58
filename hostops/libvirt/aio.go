package libvirt

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"vcn/hostops"
	"vcn/hostops/facts"
)

const (
	// aioSpare is enough of the kernel's fs.aio-max-nr for 16 machines that start at once. A QEMU with native AIO takes
	// 2048, and the default of 65536 lasts for 32.
	aioSpare = 16 * 2048
	// aioStep is the limit that libvirt advises. The limit itself costs no memory.
	aioStep = 1 << 20
)

// reserveAIO makes sure that QEMU can open these disks with native AIO. A failure is only logged, because what is left
// may still be enough.
func (d *Driver) reserveAIO(disks ...hostops.Disk) {
	isDevice := func(disk hostops.Disk) bool { return pathSource(disk.Path).Block != nil }
	if d.accel != facts.KVM || !slices.ContainsFunc(disks, isDevice) {
		return
	}
	if err := raiseAIOLimit(filepath.Join(d.sysctl, "fs")); err != nil {
		d.log.Warn("raise fs.aio-max-nr; nodes with block devices do not start once it is used up", "err", err)
	}
}

// raiseAIOLimit raises the limit if little of it is left.
func raiseAIOLimit(dir string) error {
	used, err := readSysctl(filepath.Join(dir, "aio-nr"))
	if err != nil {
		return err
	}
	path := filepath.Join(dir, "aio-max-nr")
	limit, err := readSysctl(path)
	if err != nil || limit >= used+aioSpare {
		return err
	}
	return os.WriteFile(path, strconv.AppendUint(nil, used+aioStep, 10), 0)
}

func readSysctl(path string) (uint64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
}
