package pci

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Requests and a type of IOMMU, from linux/vfio.h.
const (
	vfioSetIOMMU     = ';'<<8 | 102
	vfioSetContainer = ';'<<8 | 104
	vfioGetDevice    = ';'<<8 | 106
	vfioHotReset     = ';'<<8 | 113
	vfioType1v2      = 3
)

// resets reports whether a device can be reset without touching another.
func (s sysfs) resets(functions []string) bool {
	address := functions[0]
	if _, err := os.Stat(s.path(address, "reset")); err != nil || s.read(address, "reset_method") != "bus" {
		return err == nil
	}
	onBus, _ := filepath.Glob(s.bus("devices", address[:strings.LastIndex(address, ":")]+":*"))
	return !slices.ContainsFunc(onBus, func(path string) bool { return !slices.Contains(functions, filepath.Base(path)) })
}

// reset resets the functions of a device that VFIO has, as far as that is possible.
func (s sysfs) reset(functions []string) error {
	wholeBus := false
	for _, f := range functions {
		switch err := write(s.path(f, "reset"), "1"); {
		case errors.Is(err, unix.ENOTTY): // the file does not reset a bus that has a second function
			wholeBus = s.resets(functions)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("its reset has failed: %w", err)
		}
	}
	if err := s.attach(functions[0], wholeBus); err != nil {
		return err
	}
	// A device that has fallen off the bus answers with ones. Vendor and product of a virtual function always do, so the class counts.
	if config, _ := os.ReadFile(s.path(functions[0], "config")); len(config) >= 12 && string(config[8:12]) == "\xff\xff\xff\xff" {
		return errors.New("it does not answer after its reset")
	}
	return nil
}

func (s sysfs) openVFIO(name string) (*os.File, error) {
	return os.OpenFile(filepath.Join(string(s), "dev/vfio", name), os.O_RDWR, 0)
}

// attach opens a device's group as QEMU will, which shows whether the kernel allows that. It may reset the bus meanwhile.
func (s sysfs) attach(address string, resetBus bool) error {
	container, err := s.openVFIO("vfio")
	if errors.Is(err, fs.ErrNotExist) && !resetBus {
		return nil
	} else if err != nil {
		return err
	}
	defer container.Close()
	group, err := s.openVFIO(s.link(address, "iommu_group"))
	if err != nil {
		return err
	}
	defer group.Close()
	if err = unix.IoctlSetPointerInt(int(group.Fd()), vfioSetContainer, int(container.Fd())); err == nil {
		err = unix.IoctlSetInt(int(container.Fd()), vfioSetIOMMU, vfioType1v2)
	}
	if err != nil {
		return fmt.Errorf("VFIO refuses it (%w): dmesg says why; the firmware may lack interrupt remapping, or reserve memory for it", err)
	}
	if !resetBus {
		return nil
	}
	name := []byte(address + "\x00")
	device, _, errno := unix.Syscall(unix.SYS_IOCTL, group.Fd(), vfioGetDevice, uintptr(unsafe.Pointer(&name[0])))
	if errno == 0 {
		defer unix.Close(int(device))
		request := struct{ size, flags, groups, group uint32 }{16, 0, 1, uint32(group.Fd())}
		_, _, errno = unix.Syscall(unix.SYS_IOCTL, device, vfioHotReset, uintptr(unsafe.Pointer(&request)))
	}
	if errno != 0 {
		return fmt.Errorf("the reset of its bus has failed: %w", errno)
	}
	return nil
}
