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

// onDebian12 lets the hosts see the name and the package sources of Debian 12. Releases build images of their
// host's system, and can do that for no other. "ip netns exec" lays /etc/netns/NAME over /etc.
func (w *walk) onDebian12(ctx context.Context) {
	w.t.Helper()
	codename := "VERSION_CODENAME=" + rolls.Debian12.Codename() + "\n"
	if own, _ := os.ReadFile("/etc/os-release"); strings.Contains(string(own), codename) {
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
			os.WriteFile(filepath.Join(etc, "os-release"), []byte("ID=debian\nVERSION_ID=\"12\"\n"+codename), 0o644)); err != nil {
			w.t.Fatal(err)
		}
	}
}
