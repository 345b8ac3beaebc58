//go:build rooted && scenarios

package libvirt

import (
	"context"
	"crypto/rand"
	"os"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/hostops/images"
	"vcn/internal/pause"
	"vcn/rolls"
	"vcn/rolls/nocloud"
	"vcn/test/cloudimage"
)

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// tellsFirmware is user data that says on the console how the node has booted.
const tellsFirmware = `#!/bin/sh
by=BIOS; [ ! -d /sys/firmware/efi ] || by=UEFI
echo "<2>booted by $by; orphan_file $(dumpe2fs -h "$(findmnt -no SOURCE /data)" | awk '/^Filesystem features/ { print /orphan_file/ }')" >/dev/kmsg
`

// cloudSeed returns the seed of a frontend with a data volume.
func cloudSeed(t *testing.T, s hostops.DomainSpec) []byte {
	recipe := must(must(rolls.Builtin())(t).Resolve(nil, rolls.ApplianceFrontend))(t)
	return must(nocloud.Seed{Node: s.Node, Disk: "v-1", UserData: tellsFirmware, Cluster: rolls.Cluster{
		Nodes: []rolls.Node{{Name: s.Node, Private: rolls.NIC{MAC: s.NICs[0].MAC, Address: "10.1.0.1/16"},
			Public: &rolls.NIC{MAC: s.NICs[1].MAC, Address: "192.0.2.5/24", Gateway: "192.0.2.1"}}},
		Mounts:  []rolls.Mount{{Volume: s.Data[0].Serial, Path: "/data"}},
		Users:   []rolls.User{{Name: "alice", UID: 2001}},
		Secrets: must(rolls.MakeSecrets([]rolls.Recipe{recipe}, []string{s.Node}, []string{"alice"}, rand.Reader))(t),
	}}.ISO())(t)
}

func TestACloudImageGetsReadyByBIOSAndByUEFI(t *testing.T) {
	file := must(os.Open(cloudimage.File(t)))(t)
	defer file.Close()
	disk := hosttest.DiskOf(file)
	disk.FileBytesMax, disk.DiskBytesMax, disk.DataBytesMax = 2<<30, 2<<30, 2<<30
	store := must(images.New(images.Config{Dir: t.TempDir(), CacheDir: t.TempDir()}))(t)
	im := must(store.TakeDisk(t.Context(), disk))(t)
	if im.Loaders != (hostops.Loaders{BIOS: true, UEFI: true}) {
		t.Fatalf("the import has found %+v", im.Loaders)
	}
	h := newTestHost(t)
	for _, by := range []string{"UEFI", "BIOS"} {
		t.Run(by, func(t *testing.T) {
			d := h.driver(t)
			s := h.specs(t, d)("frontend", 1)
			s.UEFI, s.MemoryBytes, s.ReadyPort = by == "UEFI", 512<<20, nocloud.ReadyPort
			s.Disk.Path, s.SeedPath, s.ConsolePath = h.file(t, 0), h.file(t, 0), s.ConsolePath+by
			s.NICs = append(s.NICs, hostops.NIC{MAC: "52:54:00:00:00:02", Bridge: bridge})
			s.Data = []hostops.DataDisk{{Serial: "v-data", Disk: hostops.Disk{Path: h.file(t, 32<<20)}}}
			run(t, "cp", "--sparse=always", im.Root, s.Disk.Path)
			if err := os.WriteFile(s.SeedPath, cloudSeed(t, s), 0o600); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
			defer cancel()
			if err := d.Ensure(ctx, s); err != nil {
				t.Fatal(err)
			}
			ready := false
			for !ready && pause.For(ctx, time.Second) {
				ready = must(d.List(t.Context()))(t)[0].Ready
			}
			if console := run(t, "cat", s.ConsolePath); !ready || !strings.Contains(console, "booted by "+by+"; orphan_file 0") {
				t.Errorf("ready: %v; the console has:\n%s", ready, console)
			}
		})
	}
}
