//go:build labguest && labreboot

package labguest

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/rolls"
	"vcn/test/lab"
	"vcn/test/testbed"
)

const (
	serverName = "host-b" // the lab machine
	spareName  = "host2"  // the host of the testbed that takes its nodes
)

const confServer = `classes: [gateway, compute]
network: {driver: vxlan, publicBridge: br-pub}
storage: {class: server}
initiator: kernel
capacity: {cpus: 2}
raft: {neverPeer: true}
workerDelay: 0s
`

// serverSetup makes the network of joinSecond, and KVM, come back at each boot. The timers only cost time.
const serverSetup = `cat >/etc/network/interfaces.d/site <<EOF
auto eth0 eth1
iface eth0 inet static
	address ` + besideTestbed + `/24
iface eth1 inet manual
	up ` + publicBridge + `
	up modprobe kvm_amd
EOF
modprobe kvm_amd
systemctl -q disable --now apt-daily.timer apt-daily-upgrade.timer`

// newRebootBed starts a storage host and a spare host on the testbed, and joins a server with Debian's defaults to them.
func newRebootBed(t *testing.T) *bed {
	t.Helper()
	b := &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
	deb := b.uncompressed(t, b.makePackage(t))
	site := b.startTestbed(t, b.buildSlurmImages(t, rolls.Debian12),
		testbed.HostConfig{Classes: []api.Class{api.ClassStorage}, CPUs: 1, Memory: api.GiB},
		testbed.HostConfig{Classes: []api.Class{api.ClassGateway, api.ClassCompute}, CPUs: 4, Memory: 6 * api.GiB, NeverPeer: true})
	m := b.start(t, lab.Config{
		Name: serverName, System: api.OSDebian12, Server: true, Packages: append(hostPackages(t), "needrestart"), Reboots: true,
		MemoryBytes: 4 << 30, CPUs: machineCPUs, NICs: []lab.NIC{{Cable: b.trunk}, {Cable: b.public}},
	})
	b.b = labHost(m)
	b.unpack(t, m, deb)
	b.sh(t, b.b, serverSetup)
	b.joinSecond(t, site.Hosts[0].Address, besideTestbed, confServer)
	b.awaitServer(t, api.ClassCompute)
	return b
}

// awaitServer waits until the server is a living host with a class.
func (b *bed) awaitServer(t *testing.T, class api.Class) {
	t.Helper()
	b.await(t, bedMax, fmt.Sprint("the server to offer ", class), func(ctx context.Context) (bool, string) {
		hosts, err := query[api.List[api.Host]](ctx, b, "host", "list")
		return slices.ContainsFunc(hosts.Items, func(h api.Host) bool {
			return h.Name == serverName && h.Status == "alive" && slices.Contains(h.Classes, class)
		}), fmt.Sprintf("%v %+v", err, hosts)
	})
}

// awaitNextBoot waits until the server has another boot id, and is a host again.
func (b *bed) awaitNextBoot(t *testing.T, before string) {
	t.Helper()
	b.awaitOtherBootID(t, b.b, before)
	b.awaitServer(t, api.ClassCompute)
	b.say("the server is back")
}
