//go:build rooted && scenarios

package health

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"vcn/api"
	"vcn/test/testbed"
)

func TestStoreThatHangsOrIsFull(t *testing.T) {
	b := up(t, "640m", api.ClassCompute, api.ClassStorage)
	h := b.voter()
	for _, name := range []string{"moves", "goes"} {
		b.says("volume create "+name+" --project lab --size 256MiB", name)
		b.says("events --last 3", "Data volume "+name+" is ready")
		if b.hostOf(name) != h.Name {
			b.ctl("volume move " + name + " --to " + h.Name)
		}
	}
	b.hungTarget(h)
	b.fullStore(h)
}

func (b *bed) ctl(command string) string {
	b.t.Helper()
	out, err := b.Vcnctl(b.t.Context(), strings.Fields(command)...)
	b.must(err)
	return out
}

func (b *bed) hostOf(volume string) string {
	var v api.Volume
	b.must(json.Unmarshal([]byte(b.ctl("volume show "+volume+" -o json")), &v))
	return v.Host
}

func (b *bed) hungTarget(h *testbed.Host) {
	hung := h.Targets()
	if len(hung) != 1 {
		b.t.Fatalf("%s has the target processes %v", h.Name, hung)
	}
	b.must(syscall.Kill(hung[0], syscall.SIGSTOP))
	b.says("doctor", h.Name+": its iSCSI target does not answer")
	b.healthz(h, "503", "iSCSI target does not answer")
	b.well()
	b.healthz(h, "200")
	if now := h.Targets(); len(now) != 1 || slices.Equal(now, hung) {
		b.t.Errorf("the target processes are %v, and were %v", now, hung)
	}
	if events := b.ctl("events"); strings.Contains(events, "host.dead") {
		b.t.Errorf("a host has counted as dead:\n%s", events)
	}
}

// fullStore follows the doctor's advice. The volumes are empty, so the store stays full.
func (b *bed) fullStore(h *testbed.Host) {
	filler, err := os.Create(filepath.Join(b.data(h), "filler"))
	b.must(err)
	defer filler.Close()
	fill := func() {
		for err = nil; err == nil; {
			_, err = filler.Write(make([]byte, 1<<20))
		}
		if !errors.Is(err, syscall.ENOSPC) {
			b.t.Fatalf("fill the disk: %v", err)
		}
	}
	fill()
	b.says("doctor", "the store "+h.Name, "vcnctl volume move")
	for range 200 { // the log outgrows the free pages of its file
		b.ctl("token create --kind project --project lab")
	}
	other := b.Hosts[(slices.Index(b.Hosts, h)+1)%len(b.Hosts)]
	for left, command := range []string{"volume move moves --no-wait --to " + other.Name, "volume delete goes --purge --yes"} {
		fill()
		b.ctl(command)
		b.until("the store", func() string {
			disks, _ := filepath.Glob(filepath.Join(b.data(h), "volumes", "dv-*.raw"))
			return fmt.Sprint(len(disks), " volumes")
		}, fmt.Sprint(1-left, " volumes"))
	}
	if got := b.hostOf("moves"); got != other.Name {
		b.t.Errorf("the volume is on %s, want %s", got, other.Name)
	}
}
