//go:build rooted

package upgrade

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"vcn/hostops/images"
	"vcn/rolls"
)

var codename12 = "VERSION_CODENAME=" + rolls.Debian12.Codename() + "\n"

// missesDebian12 reports whether the release knows only Debian 12, and this machine has another system.
func (r release) missesDebian12() bool {
	own, _ := os.ReadFile("/etc/os-release")
	return r.system == rolls.Debian12 && !strings.Contains(string(own), codename12)
}

// withoutFSRM changes the checkout of a release so that its emulated guests start under the QEMU of Debian 13.
// See facts.SlowFeatures.
func (w *walk) withoutFSRM(dir string) {
	w.t.Helper()
	if !w.from.missesDebian12() {
		return
	}
	path := filepath.Join(dir, "hostops", "libvirt", "xml.go")
	source, err := os.ReadFile(path)
	if err == nil {
		// Both such releases have the first line, and set the other features after it.
		const mode = "\td.CPU.Mode = \"maximum\"\n"
		const last = "\tdefer func() { d.CPU.Features = append(d.CPU.Features, libvirtxml.DomainCPUFeature{Policy: \"disable\", Name: \"fsrm\"}) }()\n"
		err = os.WriteFile(path, []byte(strings.Replace(string(source), mode, mode+last, 1)), 0o644)
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// onDebian12 lets the hosts see the name and the package sources of Debian 12. Releases 0.1 and 0.2 build images of
// their host's system, and can do that for no other. "ip netns exec" lays /etc/netns/NAME over /etc.
func (w *walk) onDebian12(ctx context.Context) {
	w.t.Helper()
	if !w.from.missesDebian12() {
		return
	}
	sources, err := images.Sources(ctx)
	if err != nil {
		w.t.Fatal(err)
	}
	list := strings.Join(rolls.SourcesFor(sources, rolls.Debian12), "\n") + "\n"
	for _, h := range w.bed.Hosts {
		etc := filepath.Join("/etc/netns", h.NS)
		w.t.Cleanup(func() {
			if err := os.RemoveAll(etc); err != nil {
				w.t.Error(err)
			}
			_ = os.Remove("/etc/netns") // it stays if others use it
		})
		if err := errors.Join(os.RemoveAll(etc), os.MkdirAll(etc, 0o755), exec.CommandContext(ctx, "cp", "-a", "/etc/apt", etc).Run(),
			os.RemoveAll(filepath.Join(etc, "apt", "sources.list.d")), os.Mkdir(filepath.Join(etc, "apt", "sources.list.d"), 0o755),
			os.RemoveAll(filepath.Join(etc, "apt", "sources.list")), os.WriteFile(filepath.Join(etc, "apt", "sources.list"), []byte(list), 0o644),
			os.WriteFile(filepath.Join(etc, "os-release"), []byte("ID=debian\nVERSION_ID=\"12\"\n"+codename12), 0o644)); err != nil {
			w.t.Fatal(err)
		}
	}
}
