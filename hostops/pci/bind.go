package pci

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"vcn/internal/pause"
)

// bindTimeMax is how long drivers may take to hand a device over. NVIDIA's waits for ever while a card is open.
const bindTimeMax = 2 * time.Minute

// bind gives a device to a driver; with "" to the one that the kernel chooses, if it has one.
func (d *Driver) bind(ctx context.Context, address, driver string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, d.bindTime, fmt.Errorf("its driver has not answered within %s: end what uses it, or reboot the host", d.bindTime))
	defer cancel()
	s := d.sys
	for holder := s.holder(address); holder != ""; holder = s.holder(address) { // udev, or what a check has started
		if !pause.For(ctx, time.Second) {
			return errors.New(holder)
		}
	}
	had := s.link(address, "driver")
	if err := writeByChild(ctx, s.path(address, "driver_override"), driver+"\n"); err != nil {
		return err
	}
	if had != "" && (had == driver || driver == "" && had != vfioDriver) {
		return nil
	}
	if had != "" {
		if err := writeByChild(ctx, s.path(address, "driver/unbind"), address); err != nil {
			return err
		}
	}
	if err := writeByChild(ctx, s.bus("drivers_probe"), address); err != nil {
		return err
	}
	if driver != "" && s.link(address, "driver") != driver {
		return fmt.Errorf("the driver %s does not take it", driver)
	}
	return nil
}

// writeByChild returns when ctx ends. A thread of our own that hung in the kernel would keep vcnd from ever ending.
func writeByChild(ctx context.Context, path, text string) error {
	cmd := exec.CommandContext(ctx, "dd", "conv=nocreat", "status=none", "of="+path)
	cmd.Stdin = strings.NewReader(text)
	done := make(chan error, 1)
	go func() {
		out, err := cmd.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
		}
		done <- err
	}()
	select {
	case err := <-done:
		return cmp.Or(context.Cause(ctx), err)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

var (
	deviceName  = regexp.MustCompile(`DEVNAME=(.+)`)
	nvidiaMinor = regexp.MustCompile(`Device Minor:\s*(\d+)`)
)

// deviceFiles returns the character devices that the host's driver has made for a device. NVIDIA's are not in sysfs.
func (s sysfs) deviceFiles(address string) (files []string) {
	if m := nvidiaMinor.FindStringSubmatch(readText(filepath.Join(string(s), "proc/driver/nvidia/gpus", address, "information"))); m != nil {
		files = append(files, filepath.Join(string(s), "dev/nvidia"+m[1]))
	}
	all, _ := filepath.Glob(filepath.Join(string(s), "sys/dev/char/*"))
	for _, dir := range all {
		// logind holds all input devices with switches, such as the jacks of a GPU's sound. They never delay a driver.
		if to, _ := os.Readlink(dir); !strings.Contains(to, "/"+address+"/") || strings.Contains(to, "/input") {
			continue
		}
		if m := deviceName.FindStringSubmatch(readText(filepath.Join(dir, "uevent"))); m != nil {
			files = append(files, filepath.Join(string(s), "dev", m[1]))
		}
	}
	return files
}

// holder says which process has a device open through the host's driver. It is empty if none has.
func (s sysfs) holder(address string) string {
	files := s.deviceFiles(address)
	if len(files) == 0 || s.is(address, classNetwork) { // daemons of InfiniBand hold idle cards, too, and drivers do not wait for them
		return ""
	}
	open, _ := filepath.Glob(filepath.Join(string(s), "proc/[0-9]*/fd/*"))
	for _, fd := range open {
		if to, _ := os.Readlink(fd); slices.Contains(files, to) {
			return fmt.Sprintf("the host's program %s has %s open: stop and disable it", readText(filepath.Join(fd, "../../comm")), to)
		}
	}
	return ""
}
