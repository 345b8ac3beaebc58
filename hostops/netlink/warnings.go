package netlink

import (
	"fmt"
	"slices"

	nl "github.com/vishvananda/netlink"
)

// Warnings returns what was last found wrong with this host's firewall, underlay and public bridge. Each text names its remedy.
func (d *Driver) Warnings() []string {
	private := d.Hinders()
	d.firewall.mu.Lock()
	defer d.firewall.mu.Unlock()
	return slices.DeleteFunc([]string{private, d.firewall.public, d.doubleTags, d.NoFrontends()}, func(text string) bool { return text == "" })
}

// RenewWarnings tries the firewall now, and returns Warnings.
func (d *Driver) RenewWarnings() ([]string, error) {
	d.firewall.mu.Lock()
	d.firewall.switches = ""
	d.firewall.mu.Unlock()
	err := inNetns(d.cfg.Netns, func(h *nl.Handle) error {
		d.askFirewall(h, true)
		return nil
	})
	return d.Warnings(), err
}

// tryPublicBridge notes whether the firewall drops what crosses the public bridge. That is only a warning, because
// a site may filter there on purpose. The caller holds d.firewall.mu.
func (d *Driver) tryPublicBridge(h *nl.Handle, protocols []int) {
	name := d.cfg.PublicBridge
	d.firewall.public = ""
	if name == "" || len(protocols) == 0 {
		return
	}
	var dropped []int
	bridge, err := link(h, name)
	if bridge != nil && isUp(bridge) {
		dropped, err = crossBridge(h, bridge, protocols)
	}
	if err != nil { // as with STP, where a new port forwards nothing at first
		d.log.Warn("cannot tell whether this host's firewall lets frontends reach the public network", "err", err)
		return
	}
	d.firewall.public = hindrance(dropped, "between frontends and the public network", "-i "+name+" -o "+name)
}

// checkUnderlayTag notes whether 802.1Q links would lie on another one, without the operator having said so. To take
// its parent unasked would cut this host's nodes off from those of hosts that still send two tags.
func (d *Driver) checkUnderlayTag(h *nl.Handle, u underlay) error {
	links, err := dump(h.LinkList)
	if err != nil {
		return fmt.Errorf("list links: %w", err)
	}
	d.doubleTags = d.doubleTagWarning(u, links)
	return nil
}

func (d *Driver) doubleTagWarning(u underlay, links []nl.Link) string {
	if d.driver != VLAN || d.cfg.Underlay != "" {
		return ""
	}
	byIndex := map[int]nl.Link{}
	for _, l := range links {
		byIndex[l.Attrs().Index] = l
	}
	tagged, ok := byIndex[u.index].(*nl.Vlan)
	if !ok || byIndex[tagged.ParentIndex] == nil {
		return ""
	}
	return fmt.Sprintf("this host's address is on the tagged link %[1]s, so frames of nodes get two VLAN tags: on all hosts, set network.underlay to its parent (%[2]s), or to %[1]s if two tags are meant",
		u.name, byIndex[tagged.ParentIndex].Attrs().Name)
}
