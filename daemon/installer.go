package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/httpapi"
	"vcn/daemon/netboot"
	"vcn/hostops/images"
	"vcn/hostops/netlink"
)

// openInstaller opens the installation service, if the configuration names its network.
func (d *Daemon) openInstaller() error {
	if d.cfg.Install.Interface == "" {
		return nil
	}
	exe, err := os.Executable()
	if err != nil {
		return err
	}
	image, err := netboot.HostImage(exe, images.HostSpec{System: images.NewHostSystem()}, d.cfg.Install, d.machine.Images, filepath.Join(d.cfg.Images.Dir, ".host"))
	if err != nil {
		return err
	}
	apart, err := d.machine.Networks.UnderlayApart()
	if err != nil {
		return err
	}
	like := d.cfg
	like.Network.Driver, _ = d.machine.Networks.Driver() // auto may choose another one there
	d.installs, err = netboot.New(netboot.Config{
		Underlay: netboot.Underlay{MTU: d.machine.Networks.UnderlayMTU(), Apart: apart, Addressed: like.Network.Driver == netlink.VXLAN},
		Dir:      d.cfg.DataDir, Link: d.cfg.Install.Interface, Image: image, Log: d.log.With("component", "netboot"),
		HostConfig: func(r api.InstallRequest, address string) (string, error) { return newHostConfig(like, r, address) },
	})
	if err != nil {
		return fmt.Errorf("open installation of machines: %w", err)
	}
	return nil
}

// newHostConfig returns the vcnd.yaml of a machine that was installed from this host. What must be the same on
// all hosts is as here.
func newHostConfig(c config.Config, r api.InstallRequest, address string) (string, error) {
	n := config.Config{
		Name: r.Name, Address: address, Classes: r.Classes, Initiator: c.Initiator, Nodes: c.Nodes,
		Network:   config.Network{Driver: c.Network.Driver, MTU: c.Network.MTU, Underlay: netboot.UnderlayLink(r)},
		Raft:      config.Raft{Voters: c.Raft.Voters, DeadAfter: c.Raft.DeadAfter},
		Catalogue: config.Catalogue{BuildImages: c.Catalogue.BuildImages},
	}
	if slices.Contains(r.Classes, api.ClassGateway) {
		n.Network.PublicBridge = netboot.PublicBridge
	}
	b, err := yaml.Marshal(n)
	if err != nil {
		return "", fmt.Errorf("write the configuration of host %s: %w", r.Name, err)
	}
	return "# Written when this host was installed. /usr/share/doc/vcn/docs/reference/vcnd.yaml.md has every key.\n" + string(b), nil
}

// installer adapts the service to the API.
func (d *Daemon) installer() httpapi.Installer {
	if d.installs == nil {
		return nil
	}
	return installer{d.installs}
}

type installer struct{ *netboot.Service }

func (i installer) Order(o httpapi.InstallOrder) (api.Install, error) {
	return i.Service.Order(netboot.Order(o))
}
