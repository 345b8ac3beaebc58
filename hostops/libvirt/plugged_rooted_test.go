//go:build rooted

package libvirt

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"vcn/hostops"
)

func unguarded(t *testing.T, h *host) {
	d := h.driver(t)
	s := h.specs(t, d)("frontend", 1)
	plugged := func() bool {
		links := run(t, "ip", "-n", filepath.Base(h.netns), "-br", "link", "show", "master", bridge)
		return strings.Contains(links, hostops.TapName(s.Reservation, s.Node, s.Generation, 0, 0))
	}
	refused := errors.New("no guard")
	d.plugged = func(at string) error {
		if at != bridge || !plugged() {
			t.Errorf("it is told of bridge %s, or before the tap is there", at)
		}
		return refused
	}
	if err := d.Ensure(t.Context(), s); !errors.Is(err, refused) || plugged() {
		t.Errorf("Ensure: %v; the tap is there: %v", err, plugged())
	}
}
