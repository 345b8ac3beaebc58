//go:build rooted

package libvirt

import (
	"context"
	"strings"
	"testing"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

func (h *host) machines(t *testing.T) int {
	return len(strings.Fields(h.virsh(t, "list", "--all", "--name")))
}

func testGuests(t *testing.T, h *host) {
	hosttest.TestTestGuests(t, func(t *testing.T) hosttest.TestGuestsEnv {
		d := h.driver(t)
		return hosttest.TestGuestsEnv{TestGuests: d, Machines: h.machines, Break: func(*testing.T) { d.accel = "hvf" }} // only macOS has that
	})
	t.Run("it is no node, and ends with its caller", func(t *testing.T) {
		d, before := h.driver(t), h.machines(t)
		ctx, die := context.WithCancel(t.Context())
		defer die()
		var listed []hostops.Domain
		err := d.with(ctx, func(c *conn) (err error) {
			if _, err = d.createTestGuest(c); err != nil {
				return err
			}
			if h.machines(t) != before+1 {
				t.Error("libvirt has no test guest")
			}
			listed, err = d.List(ctx)
			die()
			return err
		})
		if err != nil || len(listed) > 0 {
			t.Errorf("the driver lists %+v, %v", listed, err)
		}
		for end := time.Now().Add(time.Minute); h.machines(t) > before; time.Sleep(50 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatal("it has outlived its connection")
			}
		}
	})
	t.Run("one that stops before its firmware has run is no proof", func(t *testing.T) {
		d := h.driver(t)
		err := d.with(t.Context(), func(c *conn) error {
			in := d.testGuestInput()
			in.Kernel = h.file(t, 1<<20) // the firmware starts these zeros, and never looks for a disk
			text, err := buildFrom(testGuestParts, in)
			if err != nil {
				t.Fatal(err)
			}
			dom, err := c.DomainCreateXML(text, golibvirt.DomainStartPaused|golibvirt.DomainStartAutodestroy)
			if err != nil {
				t.Fatal(err)
			}
			return c.runFirmware(t.Context(), dom, 3*time.Second)
		})
		if t.Log(err); err == nil {
			t.Error("it has passed")
		}
	})
}
