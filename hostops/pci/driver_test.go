package pci

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/hostops"
)

// These tests have a directory in place of sysfs. "make lab-devices" and "make lab-server" have the kernel's.

const gpu, sound = "0000:3b:00.0", "0000:3b:00.1"

type bus struct {
	t    *testing.T
	root string
}

func (b bus) write(path, text string) {
	path = filepath.Join(b.root, path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
		b.t.Fatal(err)
	}
}

func (b bus) link(path, to string) {
	path = filepath.Join(b.root, path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.RemoveAll(path), os.Symlink(filepath.Join(b.root, to), path)); err != nil {
		b.t.Fatal(err)
	}
}

func (b bus) remove(path string) {
	if err := os.Remove(filepath.Join(b.root, path)); err != nil {
		b.t.Fatal(err)
	}
}

func in(address, name string) string { return "sys/bus/pci/devices/" + address + "/" + name }

// add makes a device that can be reset, and that VFIO has.
func (b bus) add(address, product, group string) {
	for name, text := range map[string]string{"vendor": "0x10de\n", "device": "0x" + product + "\n", "class": "0x030200\n", "reset": "", "driver_override": ""} {
		b.write(in(address, name), text)
	}
	b.write("sys/kernel/iommu_groups/"+group+"/devices/"+address, "")
	b.link(in(address, "iommu_group"), "sys/kernel/iommu_groups/"+group)
	b.link(in(address, "driver"), "sys/bus/pci/drivers/vfio-pci")
}

func (b bus) addSwitch() {
	b.add("0000:c4:00.0", "1af1", "9")
	b.write(in("0000:c4:00.0", "class"), "0x068000\n")
}

// holds gives the GPU to a driver of the host, and has a program open a file.
func (b bus) holds(program, file string) {
	b.link(in(gpu, "driver"), "sys/bus/pci/drivers/other")
	b.write("proc/42/comm", program+"\n")
	b.link("proc/42/fd/3", file)
}

// newBus has a GPU with its function for sound, and a device that no pool names.
func newBus(t *testing.T) bus {
	b := bus{t, t.TempDir()}
	b.write("sys/bus/pci/drivers/vfio-pci/unbind", "")
	b.write("sys/bus/pci/drivers_probe", "")
	b.add(gpu, "20b5", "7")
	b.add(sound, "1aef", "7")
	b.add("0000:5e:00.0", "2330", "8")
	return b
}

func (b bus) driver(check ...string) *Driver {
	return New(Config{Root: b.root, Dir: filepath.Join(b.root, "faults"), Pools: []Pool{{Name: "a100", Match: "10de:20b5", Check: check}}})
}

func (b bus) only(d *Driver) hostops.Device {
	list, err := d.List(b.t.Context())
	if err != nil || len(list) != 1 {
		b.t.Fatalf("the devices are %+v, %v", list, err)
	}
	return list[0]
}

func TestPrepareResetsAllFunctionsAndTouchesNoOtherDevice(t *testing.T) {
	b := newBus(t)
	d := b.driver()
	if got := b.only(d); got.Fault != "" || !slices.Equal(got.Functions, []string{gpu, sound}) {
		t.Errorf("the device is %+v", got)
	}
	if err := d.Prepare(t.Context(), gpu); err != nil {
		t.Fatal(err)
	}
	if err := d.Prepare(t.Context(), "0000:5e:00.0"); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("a device of no pool: %v", err)
	}
	if got := d.sys.read(gpu, "reset") + d.sys.read(sound, "reset") + "," + d.sys.read("0000:5e:00.0", "reset"); got != "11," {
		t.Errorf("the resets are %q", got)
	}
}

func TestObstaclesKeepADeviceOutOfService(t *testing.T) {
	hostHas := func(b bus, class, name, file, text string) {
		b.link(in(gpu, "driver"), "sys/bus/pci/drivers/other")
		b.write(in(gpu, class+"/"+name+"/"+file), text)
		b.link("sys/class/"+class+"/"+name, in(gpu, class+"/"+name))
	}
	for want, edit := range map[string]func(bus){
		"no IOMMU group":         func(b bus) { b.remove(in(gpu, "iommu_group")) },
		"shares its IOMMU group": func(b bus) { b.add("0000:3c:00.0", "0001", "7") },
		"cannot be reset":        func(b bus) { b.remove(in(gpu, "reset")) },
		"virtual functions":      func(b bus) { b.link(in(gpu, "virtfn0"), in("0000:3b:00.4", "")) },
		"NVSwitch 0000:c4:00.0":  bus.addSwitch,
		"it cannot be reset": func(b bus) { // but with a stranger on its bus
			b.write(in(gpu, "reset_method"), "bus\n")
			b.add("0000:3b:00.2", "1ad8", "9")
		},
		"program nvidia-persiste has": func(b bus) {
			b.write("proc/driver/nvidia/gpus/"+gpu+"/information", "Model: \t A100\nDevice Minor: \t 3\n")
			b.holds("nvidia-persiste", "dev/nvidia3")
		},
		"program Xorg has": func(b bus) {
			b.write(in(gpu, "drm/card1/uevent"), "MAJOR=226\nDEVNAME=dri/card1\n")
			b.link("sys/dev/char/226:1", in(gpu, "drm/card1"))
			b.holds("Xorg", "dev/dri/card1")
		},
		"link eth0 is up": func(b bus) { hostHas(b, "net", "eth0", "flags", "0x1003\n") },
		"uses its disk nvme0n1p1": func(b bus) {
			hostHas(b, "block", "nvme0n1p1", "dev", "259:1\n")
			b.write("proc/self/mountinfo", "25 1 259:1 / / rw - ext4 /dev/root rw\n")
		},
	} {
		b := newBus(t)
		edit(b)
		d := b.driver()
		if got := b.only(d).Fault; !strings.Contains(got, want) {
			t.Errorf("the fault is %q, want %q", got, want)
		}
		if _, ok := errors.AsType[*hostops.DeviceFault](d.Prepare(t.Context(), gpu)); !ok || d.sys.read(gpu, "driver_override") != "" {
			t.Errorf("%s: the device was taken all the same", want)
		}
	}
}

func TestOperatorMayAllowADeviceWithoutReset(t *testing.T) {
	b := newBus(t)
	b.remove(in(gpu, "reset"))
	d := b.driver()
	d.cfg.Pools[0].AllowNoReset = true
	if err := d.Prepare(t.Context(), gpu); err != nil {
		t.Error(err)
	}
}

func TestFailedCheckOutlivesTheDriverUntilTheDeviceIsRestored(t *testing.T) {
	b := newBus(t)
	d, told := b.driver("/bin/sh", "-c", `echo "ECC errors on $0"; exit 3`), false
	d.cfg.Failed = func() { told = true }
	if _, ok := errors.AsType[*hostops.DeviceFault](d.Prepare(t.Context(), gpu)); !ok || !told {
		t.Fatal("the check has failed unnoticed")
	}
	d = b.driver()
	if got := b.only(d).Fault; got != "its check has failed (exit status 3): ECC errors on "+gpu {
		t.Errorf("the fault is %q", got)
	}
	if err := d.Restore(gpu); err != nil || b.only(d).Fault != "" {
		t.Errorf("the device is not restored: %v", err)
	}
	if err := d.Restore("../" + gpu); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("a path instead of an address: %v", err)
	}
}

func TestOperatorMayAllowAGPUBesideAnNVSwitch(t *testing.T) {
	b := newBus(t)
	b.addSwitch()
	d := b.driver()
	d.cfg.Pools[0].AllowNVSwitch = true
	if err := d.Prepare(t.Context(), gpu); err != nil {
		t.Error(err)
	}
}

func TestAVirtualFunctionIsNoDeadDevice(t *testing.T) {
	for config, dead := range map[string]bool{"\xff\xff\xff\xff\x00\x00\x10\x00\x02\x02\x08\x01": false, strings.Repeat("\xff", 64): true} {
		b := newBus(t)
		b.write(in(gpu, "config"), config)
		if err := b.driver().Prepare(t.Context(), gpu); (err != nil) != dead {
			t.Errorf("with the header %x: %v", config, err)
		}
	}
}

func TestADriverThatKeepsItsDeviceTakesItOutOfService(t *testing.T) {
	b := newBus(t)
	b.holds("sh", "dev/null")
	b.write("sys/bus/pci/drivers/other/bind", "")
	if err := syscall.Mkfifo(filepath.Join(b.root, "sys/bus/pci/drivers/other/unbind"), 0o600); err != nil {
		t.Fatal(err)
	}
	d := b.driver()
	d.bindTime = 200 * time.Millisecond
	if err := d.Prepare(t.Context(), gpu); err == nil || !strings.Contains(b.only(d).Fault, "has not answered") {
		t.Errorf("Prepare: %v; the device is %+v", err, b.only(d))
	}
}
