package netlink

import (
	"strings"
	"testing"

	nl "github.com/vishvananda/netlink"
)

func TestATaggedUnderlayIsAWarningUnlessItWasChosen(t *testing.T) {
	links := []nl.Link{
		&nl.Device{LinkAttrs: nl.LinkAttrs{Index: 2, Name: "eno1"}},
		&nl.Vlan{LinkAttrs: nl.LinkAttrs{Index: 3, Name: "eno1.7", ParentIndex: 2}, VlanId: 7},
	}
	plain, tagged := underlay{index: 2, name: "eno1"}, underlay{index: 3, name: "eno1.7"}
	for _, c := range []struct {
		driver, configured string
		underlay           underlay
		warns              bool
	}{{VLAN, "", tagged, true}, {VLAN, "", plain, false}, {VLAN, "eno1.7", tagged, false}, {VXLAN, "", tagged, false}} {
		d := &Driver{driver: c.driver, cfg: Config{Underlay: c.configured}}
		if got := d.doubleTagWarning(c.underlay, links); strings.Contains(got, "network.underlay to its parent (eno1)") != c.warns {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
