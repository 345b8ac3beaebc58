package facts

import (
	"strings"
	"testing"
	"testing/fstest"
)

// kernelImage returns the beginning of an x86 kernel with a version string.
func kernelImage(version string) []byte {
	image := make([]byte, 1<<17)
	copy(image[0x202:], "HdrS")
	image[0x20f] = 0x30
	copy(image[0x3200:], version)
	return image
}

func TestPendingKernelIsTheNewestOfTheRunningFlavour(t *testing.T) {
	const build = "#1 SMP Debian 6.1.27-1"
	for _, c := range []struct{ running, installed, build, want string }{
		{"6.1.0-9-amd64", "6.1.0-8-amd64 6.1.0-9-amd64", build, ""},
		{"6.1.0-9-amd64", "6.1.0-9-amd64 6.1.0-10-amd64 6.1.0-11-amd64.dpkg-new", build, "6.1.0-10-amd64"},
		{"6.1.0-9-amd64", "6.12.43+deb13-amd64 6.12.9+deb13-amd64", build, "6.12.43+deb13-amd64"},
		{"6.1.0-9-amd64", "6.1.0-10-cloud-amd64", build, ""},
		{"6.1.0-9-amd64", "6.1.0-9-amd64", "#1 SMP Debian 6.1.27-2", "6.1.0-9-amd64 (another build)"},
		{"6.1.0-9-amd64", "", build, ""},
	} {
		root := fstest.MapFS{
			"proc/sys/kernel/osrelease":      {Data: []byte(c.running + "\n")},
			"proc/sys/kernel/version":        {Data: []byte(build + "\n")},
			"proc/sys/kernel/random/boot_id": {Data: []byte("b1\n")},
		}
		for release := range strings.FieldsSeq(c.installed) {
			root["boot/vmlinuz-"+release] = &fstest.MapFile{Data: kernelImage(release + " (builder@example.org) " + c.build)}
		}
		if got, want := ReadBoot(root), (Boot{ID: "b1", Kernel: c.running, PendingKernel: c.want}); got != want {
			t.Errorf("with %q: %+v, want %+v", c.installed, got, want)
		}
	}
}
