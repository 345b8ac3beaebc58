package facts

import (
	"bytes"
	"encoding/binary"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Boot describes the present boot of a machine. What cannot be read is empty.
type Boot struct {
	ID     string
	Kernel string // the release that runs
	// PendingKernel is the newest installed kernel of the same flavour, unless that one runs.
	PendingKernel string
	// PendingMicrocode is the revision that a reboot would load, if it is newer than the running one.
	PendingMicrocode string
}

const kernelPrefix = "boot/vmlinuz-"

var (
	// kernelFlavour finds cloud-amd64 in 6.1.0-18-cloud-amd64, and in 6.12.43+deb13-cloud-amd64.
	kernelFlavour = regexp.MustCompile(`-[a-z].*$`)
	digits        = regexp.MustCompile(`[0-9]+`)
)

// ReadBoot reads /proc, /boot and the files of microcode below a root directory.
func ReadBoot(root fs.FS) Boot {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, "proc/sys/kernel/"+name)
		return strings.TrimSpace(string(text))
	}
	boot := Boot{ID: read("random/boot_id"), Kernel: read("osrelease"), PendingMicrocode: pendingMicrocode(root)}
	if newest := newestKernel(root, boot.Kernel); newest != boot.Kernel {
		boot.PendingKernel = newest
	} else if build := kernelBuild(root, newest); build != "" && !strings.Contains(build, read("version")) {
		boot.PendingKernel = newest + " (another build)" // an update need not change the release
	}
	return boot
}

// newestKernel returns the highest release among the running one and the installed ones of its flavour.
func newestKernel(root fs.FS, running string) string {
	newest := running
	images, _ := fs.Glob(root, kernelPrefix+"*") // the pattern is valid
	for _, image := range images {
		release := strings.TrimPrefix(image, kernelPrefix)
		sameFlavour := kernelFlavour.FindString(release) == kernelFlavour.FindString(running)
		if sameFlavour && slices.Compare(releaseNumbers(release), releaseNumbers(newest)) > 0 {
			newest = release
		}
	}
	return newest
}

func releaseNumbers(release string) (numbers []int) {
	for _, text := range digits.FindAllString(kernelFlavour.ReplaceAllString(release, ""), -1) {
		n, _ := strconv.Atoi(text) // too many digits give the largest number
		numbers = append(numbers, n)
	}
	return numbers
}

// kernelBuild returns the version string of an installed x86 kernel, which ends as "uname -v" does; "" if it has none.
func kernelBuild(root fs.FS, release string) string {
	// These are offsets of the x86 boot protocol. The pointer to the string counts from the setup code.
	const setupAt, magicAt, pointerAt, headBytes = 0x200, 0x202, 0x20e, 0x11000
	file, err := root.Open(kernelPrefix + release)
	if err != nil {
		return ""
	}
	defer file.Close()
	head := make([]byte, headBytes)
	if _, err := io.ReadFull(file, head); err != nil || !bytes.HasPrefix(head[magicAt:], []byte("HdrS")) {
		return ""
	}
	at := setupAt + int(binary.LittleEndian.Uint16(head[pointerAt:]))
	build, _, _ := strings.Cut(string(head[at:]), "\x00")
	if !strings.HasPrefix(build, release) {
		return ""
	}
	return build
}
