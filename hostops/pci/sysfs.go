package pci

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// sysfs is the root of a file system with /sys, /proc and /dev.
type sysfs string

const vfioDriver = "vfio-pci"

func (s sysfs) bus(parts ...string) string {
	return filepath.Join(append([]string{string(s), "sys/bus/pci"}, parts...)...)
}

func (s sysfs) path(address, name string) string { return s.bus("devices", address, name) }

// read returns an attribute of a device; "" if it has none.
func (s sysfs) read(address, name string) string { return readText(s.path(address, name)) }

func readText(path string) string {
	b, _ := os.ReadFile(path) // devices have different attributes
	return strings.TrimSpace(string(b))
}

// link returns the name that a link of a device leads to; "" if it has none.
func (s sysfs) link(address, name string) string {
	to, err := os.Readlink(s.path(address, name))
	if err != nil {
		return ""
	}
	return filepath.Base(to)
}

func names(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	out := make([]string, len(entries))
	for i, e := range entries {
		out[i] = e.Name()
	}
	return out, err
}

// id returns vendor and product, as 10de:20b5.
func (s sysfs) id(address string) string {
	return strings.TrimPrefix(s.read(address, "vendor"), "0x") + ":" + strings.TrimPrefix(s.read(address, "device"), "0x")
}

// Base classes of the PCI Code and ID Assignment Specification.
const (
	classNetwork = "0x02"
	classDisplay = "0x03"
	classBridge  = "0x06"
)

func (s sysfs) is(address, class string) bool {
	return strings.HasPrefix(s.read(address, "class"), class)
}

func (s sysfs) isNVIDIA(address, class string) bool {
	return s.read(address, "vendor") == "0x10de" && s.is(address, class)
}

// nvSwitch returns the address of an NVSwitch, which joins the GPUs of an HGX board; "" if the host has none.
func (s sysfs) nvSwitch() string {
	all, _ := names(s.bus("devices")) // the caller has read it
	if i := slices.IndexFunc(all, func(a string) bool { return s.isNVIDIA(a, classBridge+"80") }); i >= 0 {
		return all[i]
	}
	return ""
}

// functions returns the members of a device's IOMMU group without the bridges, the device first.
func (s sysfs) functions(address string) ([]string, error) {
	members, err := names(s.path(address, "iommu_group/devices"))
	return append([]string{address}, slices.DeleteFunc(members, func(m string) bool { return m == address || s.is(m, classBridge) })...), err
}

// hostUse says what the host uses a device for. It is empty if the host does not use it.
func (s sysfs) hostUse(address string) string {
	if s.link(address, "virtfn0") != "" { // reading sriov_numvfs would wait for a driver that hangs
		return "it has virtual functions, which a pool can name instead"
	}
	if driver := s.link(address, "driver"); driver == "" || driver == vfioDriver {
		return ""
	}
	for _, link := range s.below(address, "net") {
		if flags, _ := strconv.ParseUint(readText(filepath.Join(link, "flags")), 0, 32); flags&1 != 0 { // IFF_UP
			return "the host's network link " + filepath.Base(link) + " is up on it"
		}
	}
	for _, disk := range s.below(address, "block") {
		if s.diskInUse(disk) {
			return "the host uses its disk " + filepath.Base(disk)
		}
	}
	return s.holder(address)
}

// below returns the directories of a class, such as net, that belong to a device. A disk with several paths
// hangs below its NVMe subsystem, which leads to the controller.
func (s sysfs) below(address, class string) (out []string) {
	all, _ := filepath.Glob(filepath.Join(string(s), "sys/class", class, "*"))
	for _, dir := range all {
		real, _ := filepath.EvalSymlinks(dir)
		paths := []string{real}
		if _, rest, ok := strings.Cut(real, "/nvme-subsystem/"); ok {
			subsystem, _, _ := strings.Cut(rest, "/")
			paths, _ = filepath.Glob(filepath.Join(string(s), "sys/class/nvme-subsystem", subsystem, "nvme*"))
		}
		if slices.ContainsFunc(paths, func(p string) bool {
			p, _ = filepath.EvalSymlinks(p)
			return strings.Contains(p, "/"+address+"/")
		}) {
			out = append(out, dir)
		}
	}
	return out
}

// diskInUse reports whether a disk or a partition is mounted, is swap, or is a part of another disk.
func (s sysfs) diskInUse(dir string) bool {
	holders, _ := names(filepath.Join(dir, "holders"))
	mounts, swaps := readText(filepath.Join(string(s), "proc/self/mountinfo")), readText(filepath.Join(string(s), "proc/swaps"))
	number, file := readText(filepath.Join(dir, "dev")), "/dev/"+filepath.Base(dir)+" "
	return len(holders) > 0 || number != "" && strings.Contains(mounts, " "+number+" ") || strings.Contains(mounts, file) || strings.Contains(swaps, file)
}

func write(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
