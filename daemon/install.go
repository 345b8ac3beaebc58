package daemon

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon/httpapi"
	"vcn/daemon/netboot"
	"vcn/hostops/images"
	"vcn/hostops/netlink"
)

var (
	linkPattern    = regexp.MustCompile(`^[^ /\x00-\x1f]{1,15}$`)
	packagePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]{1,99}$`)
)

func (c *Config) checkInstall(bad func(field string, value any, want string)) {
	i := c.Install
	if i.Interface != "" && !linkPattern.MatchString(i.Interface) {
		bad("install.interface", i.Interface, "the name of a network card, such as eno3")
	}
	for n, p := range i.Packages {
		if !packagePattern.MatchString(p) {
			bad(fmt.Sprintf("install.packages[%d]", n), p, "the name of a Debian package, such as firmware-bnx2x")
		}
	}
	if i.Interface == "" && (len(i.Packages) > 0 || i.PackageFile != "") {
		bad("install.interface", "", "the card in the installation network")
	}
}

// HostImage is what machines are installed from, as this program makes it. store builds it.
func HostImage(c Config, store *images.Store) (netboot.Image, error) {
	exe, err := os.Executable()
	if err != nil {
		return netboot.Image{}, err
	}
	return HostImageOf(exe, c.Install, store, filepath.Join(c.Images.Dir, ".host"))
}

// HostImageOf is HostImage for another vcnd, which lies in a directory with vcn-installer.
func HostImageOf(vcnd string, c InstallConfig, store *images.Store, dir string) (netboot.Image, error) {
	sum, err := digest(vcnd)
	if err != nil {
		return netboot.Image{}, fmt.Errorf("read this program: %w", err)
	}
	return netboot.Image{
		Dir: dir, Stamp: strings.Join(append([]string{hex.EncodeToString(sum[:])}, c.Packages...), " "),
		Installer: filepath.Join(filepath.Dir(vcnd), "vcn-installer"),
		Build: func(ctx context.Context, dir string, progress func(string)) error {
			file := c.PackageFile
			if file == "" {
				tmp, err := os.MkdirTemp("", "vcn-package-")
				if err != nil {
					return err
				}
				defer os.RemoveAll(tmp)
				if file, err = repack(ctx, tmp); err != nil {
					return err
				}
			}
			return store.BuildHost(ctx, images.HostSpec{Package: file, Packages: c.Packages}, dir, progress)
		},
	}, nil
}

// repackScript makes a package of what is installed, in directory $1.
//
//go:embed repack.sh
var repackScript string

// repack makes vcn's Debian package anew from what is installed here.
func repack(ctx context.Context, dir string) (string, error) {
	out, err := exec.CommandContext(ctx, "sh", "-euc", repackScript, "repack.sh", dir).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("make a package for new hosts of what is installed here: %w: %s. Install vcn here as a package, or name its file in install.packageFile", err, bytes.TrimSpace(out))
	}
	return filepath.Join(dir, "vcn.deb"), nil
}

// openInstaller opens the installation service, if the configuration names its network.
func (d *Daemon) openInstaller() error {
	if d.cfg.Install.Interface == "" {
		return nil
	}
	image, err := HostImage(d.cfg, d.drv.images)
	if err != nil {
		return err
	}
	apart, err := d.drv.networks.UnderlayApart()
	if err != nil {
		return err
	}
	like := d.cfg
	like.Network.Driver, _ = d.drv.networks.Driver() // auto may choose another one there
	d.installs, err = netboot.New(netboot.Config{
		Underlay: netboot.Underlay{MTU: d.drv.networks.UnderlayMTU(), Apart: apart, Addressed: like.Network.Driver == netlink.VXLAN},
		Dir:      d.cfg.DataDir, Link: d.cfg.Install.Interface, Image: image, HostConfig: like.forNewHost, Log: d.log.With("room", "netboot"),
	})
	if err != nil {
		return fmt.Errorf("open installation of machines: %w", err)
	}
	return nil
}

// forNewHost returns the vcnd.yaml of a machine that was installed from this host. What must be the same on
// all hosts is as here.
func (c Config) forNewHost(r api.InstallRequest, address string) (string, error) {
	n := Config{
		Name: r.Name, Address: address, Classes: r.Classes, Initiator: c.Initiator, Nodes: c.Nodes,
		Network: NetworkConfig{Driver: c.Network.Driver, MTU: c.Network.MTU, Underlay: netboot.UnderlayLink(r)},
		Raft:    RaftConfig{Voters: c.Raft.Voters, DeadAfter: c.Raft.DeadAfter},
	}
	if slices.Contains(r.Classes, api.ClassGateway) {
		n.Network.PublicBridge = netboot.PublicBridge
	}
	b, err := yaml.Marshal(n)
	if err != nil {
		return "", fmt.Errorf("write the configuration of host %s: %w", r.Name, err)
	}
	return "# Written when this host was installed. /usr/share/doc/vcn/docs/vcnd.yaml.md has every key.\n" + string(b), nil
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
