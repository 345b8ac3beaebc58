//go:build labguest && (labxen || labserver)

package labguest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// suiteMax is for one suite of the driver.
const suiteMax = time.Hour

// suite runs tests of the package hostops/libvirt on a host.
func (b *bed) suite(t *testing.T, h *host, tags, flags string) {
	t.Helper()
	ctx, program := bounded(t, suiteMax), filepath.Join(b.dir, "libvirt.test")
	build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-w", "-tags="+tags, "-o", program, "vcn/hostops/libvirt")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the driver's tests: %v: %s", err, out)
	}
	f, err := os.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	script := "cat >/tmp/suite; chmod +x /tmp/suite; /tmp/suite -test.v " + flags
	if err := h.run(ctx, f, os.Stderr, script); err != nil {
		t.Errorf("%s: %v", flags, err)
	}
}
