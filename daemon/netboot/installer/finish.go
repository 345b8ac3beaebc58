package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"vcn/daemon/netboot/wire"
)

const newRoot = "/new"

// espOptions are those of mkfs.vfat for the partition of UEFI's loaders.
var espOptions = []string{"-F", "32", "-n", "EFI"}

// finish makes a bootable host of a partition with the image.
func finish(disk, root, esp string, files []wire.File) (err error) {
	if err := mount(root, newRoot, "ext4", syscall.MS_NOATIME); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unmountAll()) }()
	for _, d := range []string{"/dev", "/proc", "/sys"} {
		if err := mount(d, newRoot+d, "", syscall.MS_BIND|syscall.MS_REC); err != nil {
			return err
		}
	}
	if err := mount("run", newRoot+"/run", "tmpfs", 0); err != nil {
		return err
	}
	// Two disks of one machine may have got the same image.
	if err := inside("tune2fs", "-U", "random", root); err != nil {
		return err
	}
	if err := inside("mkfs.vfat", append(espOptions, esp)...); err != nil {
		return err
	}
	uuid, err := outputInside("blkid", "-o", "value", "-s", "UUID", root)
	if err != nil {
		return err
	}
	espUUID, err := outputInside("blkid", "-o", "value", "-s", "UUID", esp)
	if err != nil {
		return err
	}
	if err := writeFiles(newRoot, append(files, wire.File{Path: "/etc/fstab", Mode: 0o644, Content: fmt.Sprintf(
		"UUID=%s / ext4 errors=remount-ro,x-systemd.growfs 0 1\nUUID=%s /boot/efi vfat umask=0077 0 1\n", uuid, espUUID)})); err != nil {
		return err
	}
	if err := mount(esp, newRoot+"/boot/efi", "vfat", 0); err != nil {
		return err
	}
	if err := installLoader(disk); err != nil {
		return err
	}
	// GRUB names the root by its UUID only where udev has made this link.
	if err := os.MkdirAll("/dev/disk/by-uuid", 0o755); err != nil {
		return err
	}
	if err := os.Symlink("../../"+filepath.Base(root), "/dev/disk/by-uuid/"+uuid); err != nil {
		return err
	}
	return inside("update-grub")
}

// installLoader makes the disk start by both kinds of firmware where it can: a machine may be set to the other one.
// The loaders for UEFI are Debian's signed ones.
func installLoader(disk string) error {
	sector, err := sectorOf(disk)
	if err == nil && biosReads(sector) {
		err = inside("grub-install", "--target=i386-pc", disk)
	}
	if err != nil {
		return err
	}
	args := []string{"--target=x86_64-efi", "--efi-directory=/boot/efi", "--force-extra-removable"}
	if firmware() == "uefi" {
		if err := mount("efivarfs", newRoot+"/sys/firmware/efi/efivars", "efivarfs", 0); err != nil {
			return err
		}
	} else {
		args = append(args, "--no-nvram")
	}
	return inside("grub-install", args...)
}

// inside runs a program of the new system.
func inside(program string, args ...string) error {
	_, err := outputInside(program, args...)
	return err
}

func outputInside(program string, args ...string) (string, error) {
	cmd := exec.Command("/usr/bin/env", append([]string{program}, args...)...)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: newRoot}
	cmd.Dir = "/"
	var out, errb bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errb
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("run %s: %w: %s", program, err, bytes.TrimSpace(errb.Bytes()))
	}
	return strings.TrimSpace(out.String()), nil
}

// writeFiles writes what makes the system this host.
func writeFiles(dir string, files []wire.File) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, f := range files {
		name := strings.TrimPrefix(f.Path, "/")
		if err := root.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return fmt.Errorf("write %s: %w", f.Path, err)
		}
		if err := root.RemoveAll(name); err != nil {
			return fmt.Errorf("write %s: %w", f.Path, err)
		}
		if f.Link != "" {
			err = root.Symlink(f.Link, name)
		} else if err = root.WriteFile(name, []byte(f.Content), os.FileMode(f.Mode)); err == nil {
			err = root.Chmod(name, os.FileMode(f.Mode))
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", f.Path, err)
		}
	}
	return nil
}

// unmountAll leaves the new system clean on its disk.
func unmountAll() error {
	syscall.Sync()
	for _, d := range []string{"/boot/efi", "/run", "/sys/firmware/efi/efivars", "/sys", "/proc", "/dev"} {
		_ = syscall.Unmount(newRoot+d, syscall.MNT_DETACH) // what is left ends with the machine
	}
	if err := syscall.Unmount(newRoot, 0); err != nil {
		return fmt.Errorf("unmount the new system: %w", err)
	}
	return nil
}
