//go:build labguest && (labxen || labreboot || labdevices)

package labguest

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"

	"vcn/daemon/config"
	"vcn/hostops/facts"
	"vcn/internal/qemupath"
	"vcn/rolls"
	"vcn/test/lab"
	"vcn/test/testbed"
)

const (
	testbedSubnet = 37
	// besideTestbed is the address of a lab machine among the hosts of the testbed.
	besideTestbed = "198.18.37.100"
)

// buildSlurmImages returns a store with the images for Slurm on a system.
func (b *bed) buildSlurmImages(t *testing.T, nodes rolls.System) string {
	t.Helper()
	store := cacheDir("labguest", "slurm-"+nodes.String())
	b.buildImages(t, store, nodes, "slurm")
	return store
}

// startTestbed runs hosts in namespaces of this machine, with the images of a store, and plugs the cables into their
// networks. docs/design/testing.md says why.
func (b *bed) startTestbed(t *testing.T, store string, hosts ...testbed.HostConfig) *testbed.Testbed {
	t.Helper()
	dir := cacheDir("labbed")
	site, err := testbed.New(testbed.Config{
		Name: "vcnx", Dir: dir, Subnet: testbedSubnet, Bin: b.bin, Golden: store, Images: filepath.Join(dir, "images"), ImageCache: cacheDir("cache"),
		Hosts: hosts,
		Configure: func(c *config.Config) {
			c.Network.Driver = "vxlan"
			c.Libvirt.Accel = facts.TCG // beside a lab machine with KVM, a host that emulates unasked takes no nodes
		},
	})
	if err = errors.Join(err, qemupath.Mkdir(cacheDir())); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			log, err := os.ReadFile(filepath.Join(site.Hosts[0].Dir, "vcnd.log"))
			kept := filepath.Join(lab.LogsDir(), t.Name(), "host1.log")
			if err := errors.Join(err, os.MkdirAll(filepath.Dir(kept), 0o755), os.WriteFile(kept, log, 0o644)); err != nil {
				t.Logf("keep the log of host1: %v", err)
			}
		}
		if err := errors.Join(site.Down(context.WithoutCancel(t.Context())), os.RemoveAll(dir)); err != nil {
			t.Error(err)
		}
	})
	_, err = site.Up(bounded(t, bedMax))
	if err = errors.Join(err, os.Symlink(site.ContextFile(), filepath.Join(b.dir, "vcnctl.yaml"))); err != nil {
		t.Fatal(err)
	}
	b.trunk, b.public = cableAt(t, site.MachineLink(), site.MachineAddress()), cableAt(t, site.PublicLink(), site.PublicAddress())
	return site
}

// cableAt returns a cable that takes this machine's place on a network of the testbed.
func cableAt(t *testing.T, name, address string) *lab.Cable {
	t.Helper()
	link, err := net.InterfaceByName(name)
	if err != nil {
		t.Fatal(err)
	}
	ctx, c := bounded(t, askMax), lab.CableFor(t, link.MTU)
	if err := errors.Join(c.Take(ctx, name), c.Address(ctx, address+"/24")); err != nil {
		t.Fatal(err)
	}
	return c
}
