package config

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// lvmNamePattern is what lvm(8) takes as a name, shorter.
var lvmNamePattern = regexp.MustCompile(`^[a-zA-Z0-9_+.][a-zA-Z0-9_+.-]{0,63}$`)

var (
	proxyPattern  = regexp.MustCompile(`^https?://[a-zA-Z0-9][a-zA-Z0-9.-]{0,252}:([1-9][0-9]*)/?$`)
	directPattern = regexp.MustCompile(`^\.?[a-zA-Z0-9][a-zA-Z0-9.-]*(/[0-9]{1,2})?$`)
	serverPattern = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9.:-]{0,252}$`)
	domainPattern = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	sourcePattern = regexp.MustCompile(`^deb(-src)? +(\[[^\]\n]*\] +)?[a-z]+://[^ @\n]+ +[^ \n]+[^\n]*$`)
)

var hostNamePattern = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

var (
	linkPattern    = regexp.MustCompile(`^[^ /\x00-\x1f]{1,15}$`)
	packagePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]{1,99}$`)
)

// buildMemoryMin leaves room for the machine that applies a project's rolls.
const buildMemoryMin api.Quantity = 1 << 30

// ValidName reports whether name is good for a host, or for a cluster of hosts.
func ValidName(name string) bool { return hostNamePattern.MatchString(name) }

func (c *Config) check() error {
	var errs []error
	bad := func(field string, value any, want string) {
		errs = append(errs, fmt.Errorf("%s: %q: want %s", field, fmt.Sprint(value), want))
	}
	if !ValidName(c.Name) {
		bad("name", c.Name, "1-40 of a-z, 0-9 and '-', starting with a letter")
	}
	for i, cl := range c.Classes {
		if cl != api.ClassGateway && cl != api.ClassCompute && cl != api.ClassStorage {
			bad(fmt.Sprintf("classes[%d]", i), cl, "gateway, compute or storage")
		}
	}
	for _, f := range []struct{ name, value string }{
		{"api.listen", c.API.Listen}, {"internal.listen", c.Internal.Listen}, {"gossip.listen", c.Gossip.Listen}, {"storage.portal", c.Storage.Portal},
	} {
		if ap, err := netip.ParseAddrPort(f.value); err != nil || ap.Port() == 0 {
			bad(f.name, f.value, "address:port, such as 10.0.0.1:7443")
		}
	}
	for _, f := range []struct{ name, value string }{{"internal.listen", c.Internal.Listen}, {"gossip.listen", c.Gossip.Listen}, {"storage.portal", c.Storage.Portal}} {
		if ap, err := netip.ParseAddrPort(f.value); err == nil && ap.Addr().IsUnspecified() {
			bad(f.name, f.value, "one address that other hosts can reach")
		}
	}
	if a, err := netip.ParseAddr(c.UserAddress); c.UserAddress != "" && (a.IsUnspecified() || err != nil && !domainPattern.MatchString(c.UserAddress)) {
		bad("userAddress", c.UserAddress, "an address, or a name in small letters, without https:// and a port, such as 192.0.2.11")
	}
	c.checkNodes(bad)
	c.checkDNS(bad)
	c.checkInstall(bad)
	c.checkStorage(bad)
	c.checkCopies(bad)
	c.checkNotify(bad)
	c.checkPages(bad)
	c.Pages.Site.check(bad)
	c.Catalogue.check(bad)
	c.checkRateAndAudit(bad)
	c.checkLogin(bad)
	if !slices.Contains([]string{"qemu", "kernel"}, c.Initiator) {
		bad("initiator", c.Initiator, "qemu or kernel")
	}
	if !slices.Contains([]string{"auto", "vlan", "vxlan"}, c.Network.Driver) {
		bad("network.driver", c.Network.Driver, "auto, vlan or vxlan")
	}
	if !slices.Contains([]string{"auto", "kvm", "tcg", "xen"}, c.Libvirt.Accel) {
		bad("libvirt.accel", c.Libvirt.Accel, "auto, kvm, tcg or xen")
	}
	if !slices.Contains([]string{"", "host-model", CPUPassthrough}, c.Libvirt.CPUMode) {
		bad("libvirt.cpuMode", c.Libvirt.CPUMode, "host-model or host-passthrough")
	}
	if c.Raft.Voters != 3 && c.Raft.Voters != 5 {
		bad("raft.voters", c.Raft.Voters, "3 or 5")
	}
	for _, f := range []struct{ name, value string }{{"raft.deadAfter", c.Raft.DeadAfter}, {"workerDelay", c.WorkerDelay}} {
		if d, err := time.ParseDuration(f.value); f.value != "" && (err != nil || d < 0) {
			bad(f.name, f.value, "a duration, such as 30s")
		}
	}
	if !slices.Contains([]string{"", "text", "json"}, c.LogFormat) {
		bad("logFormat", c.LogFormat, "text or json")
	}
	if !slices.Contains([]string{"debug", "info", "warn", "error"}, c.LogLevel) {
		bad("logLevel", c.LogLevel, "debug, info, warn or error")
	}
	c.checkSizes(bad)
	c.checkHardware(bad)
	c.checkShares(bad)
	c.checkPaths(bad)
	return errors.Join(errs...)
}

// noProxyBytesMax leaves room for the names of nodes in a line that PAM reads.
const noProxyBytesMax = 2000

func (n Nodes) checkProxy(bad func(field string, value any, want string)) {
	const want = "a URL with a port, such as http://192.0.2.8:3128"
	_, err := strconv.ParseUint(proxyPattern.ReplaceAllString(n.Proxy, "$1"), 10, 16)
	switch {
	case strings.Contains(n.Proxy, "@"):
		bad("nodes.proxy", "(not shown)", "a URL without a password, which every user of a node could read")
	case n.Proxy == "" && len(n.NoProxy) > 0:
		bad("nodes.proxy", "", want+", because nodes.noProxy is set")
	case n.Proxy != "" && (err != nil || !proxyPattern.MatchString(n.Proxy)):
		bad("nodes.proxy", n.Proxy, want)
	}
	for i, s := range n.NoProxy {
		if !directPattern.MatchString(s) {
			bad(fmt.Sprintf("nodes.noProxy[%d]", i), s, "a name, a domain such as .example.org, or an IPv4 address or network")
		}
	}
	if size := len(strings.Join(n.NoProxy, ",")); size > noProxyBytesMax {
		bad("nodes.noProxy", fmt.Sprint(size, " characters"), fmt.Sprint("at most ", noProxyBytesMax))
	}
}

// cranPattern matches the URL of a mirror. It may be a whole server, or a directory of a share.
var cranPattern = regexp.MustCompile(`^(https?://[\w.-]+(:[0-9]+)?|file:///[\w.+~%-]+)(/[\w.+~%-]+)*/?$`)

func (c *Config) checkNodes(bad func(field string, value any, want string)) {
	c.Nodes.checkProxy(bad)
	c.Nodes.Conda.check(bad)
	if url := c.Nodes.CRAN; url != "" && !cranPattern.MatchString(url) {
		bad("nodes.cran", passwordPattern.ReplaceAllString(url, "…@"), "a URL without a password, such as https://mirror.example.org/cran")
	}
	for i, r := range c.Nodes.Resolvers {
		if a, err := netip.ParseAddr(r); err != nil || a.IsLoopback() || a.IsUnspecified() {
			bad(fmt.Sprintf("nodes.resolvers[%d]", i), r, "the address of a name server that frontends can reach, such as 192.0.2.53")
		}
	}
	for i, s := range c.Nodes.TimeServers {
		if !serverPattern.MatchString(s) {
			bad(fmt.Sprintf("nodes.timeServers[%d]", i), s, "the name or address of a time server, such as ntp.example.org")
		}
	}
	for i, s := range c.Images.Sources {
		if !sourcePattern.MatchString(s) {
			bad(fmt.Sprintf("images.sources[%d]", i), "(not shown)", "a line of sources.list such as deb http://deb.debian.org/debian trixie main; a password belongs into apt's auth.conf")
		}
	}
	for i, s := range c.Nodes.PackageSources {
		if !sourcePattern.MatchString(s) {
			if strings.Contains(s, "@") {
				s = "(not shown)"
			}
			bad(fmt.Sprintf("nodes.packageSources[%d]", i), s, "a line of sources.list without a password, which every user of a node could read, such as deb http://deb.debian.org/debian bookworm main")
		}
	}
}

// zoneMax leaves room for a cluster's and a project's name before a zone.
const zoneMax = 170

func (c *Config) checkDNS(bad func(field string, value any, want string)) {
	if ap, err := netip.ParseAddrPort(c.DNS.Listen); c.DNS.Listen != "" && (err != nil || ap.Port() == 0) {
		bad("dns.listen", c.DNS.Listen, "address:port, such as 192.0.2.11:53")
	}
	if z := c.DNS.Zone; z != "" && (len(z) > zoneMax || !domainPattern.MatchString(z)) {
		bad("dns.zone", z, fmt.Sprintf("a domain of at most %d characters in small letters, such as clusters.example.org", zoneMax))
	}
	for i, n := range c.DNS.NameServers {
		if len(n) > 253 || !domainPattern.MatchString(n) {
			bad(fmt.Sprintf("dns.nameServers[%d]", i), n, "a host's name in small letters, such as ns1.example.org")
		} else if c.DNS.Zone != "" && strings.HasSuffix("."+n, "."+c.DNS.Zone) {
			bad(fmt.Sprintf("dns.nameServers[%d]", i), n, "a name outside dns.zone, because the zone has addresses of clusters only")
		}
	}
	if c.DNS.Zone == "" && (len(c.DNS.NameServers) > 0 || c.DNS.Listen != "") {
		bad("dns.zone", "", "the zone that this host is to answer for")
	}
}

func (c *Config) checkStorage(bad func(field string, value any, want string)) {
	s := c.Storage
	if !slices.Contains([]string{"auto", "file", "lvm"}, s.Driver) {
		bad("storage.driver", s.Driver, "auto, file or lvm")
	}
	if !slices.Contains([]string{"auto", "embedded", "lio"}, s.Engine) {
		bad("storage.engine", s.Engine, "auto, embedded or lio")
	}
	if s.Driver == "lvm" && s.VolumeGroup == "" {
		bad("storage.volumeGroup", "", "the LVM volume group that volumes are carved from, because storage.driver is lvm")
	}
	if s.Driver == "file" && s.VolumeGroup != "" {
		bad("storage.volumeGroup", s.VolumeGroup, "nothing, because storage.driver is file")
	}
	for _, f := range []struct{ name, value string }{{"storage.volumeGroup", s.VolumeGroup}, {"storage.thinPool", s.ThinPool}} {
		if f.value != "" && !lvmNamePattern.MatchString(f.value) {
			bad(f.name, f.value, "the name alone, of letters, digits, '_', '+', '.' and '-'")
		}
	}
	if s.ThinPool != "" && s.VolumeGroup == "" {
		bad("storage.thinPool", s.ThinPool, "storage.volumeGroup beside it")
	}
}

func (c *Config) checkSizes(bad func(field string, value any, want string)) {
	if m := c.Network.MTU; m != 0 && (m < hostops.MTUMin || m > hostops.MTUMax) {
		bad("network.mtu", m, fmt.Sprintf("%d-%d bytes, or nothing for 1500", hostops.MTUMin, hostops.MTUMax))
	}
	if m := c.Images.BuildMemory; m != 0 && (m < buildMemoryMin || m > model.BytesMax) {
		bad("images.buildMemory", m, fmt.Sprintf("%s to %s, or nothing for 4GiB", buildMemoryMin, api.Quantity(model.BytesMax)))
	}
	if n := c.Capacity.CPUs; n < 0 || n > model.CPUsMax {
		bad("capacity.cpus", n, fmt.Sprintf("1-%d, or nothing for what the machine has", model.CPUsMax))
	}
	for _, f := range []struct {
		name  string
		value api.Quantity
	}{{"capacity.memory", c.Capacity.Memory}, {"capacity.storage", c.Capacity.Storage}, {"storage.reserve", c.Storage.Reserve}} {
		if f.value < 0 || f.value > model.BytesMax {
			bad(f.name, f.value, fmt.Sprintf("at most %s", api.Quantity(model.BytesMax)))
		}
	}
}

// checkPaths: a path that depends on where vcnd was started would lose the
// identity, and every guest, at the next start.
func (c *Config) checkPaths(bad func(field string, value any, want string)) {
	for _, f := range []struct{ name, value, example string }{
		{"dataDir", c.DataDir, "/var/lib/vcn"}, {"storage.dir", c.Storage.Dir, "/var/lib/vcn/volumes"},
		{"images.dir", c.Images.Dir, "/var/lib/vcn/images"}, {"images.cache", c.Images.Cache, "/var/lib/vcn/cache"},
		{"images.init", c.Images.Init, "/usr/local/bin/vcn-init"}, {"images.fetchNetns", c.Images.FetchNetns, "/run/netns/uplink"},
		{"libvirt.socket", c.Libvirt.Socket, "/run/libvirt/libvirt-sock"}, {"raft.keyFile", c.Raft.KeyFile, "/etc/vcn/seal.key"},
	} {
		if f.value != "" && !filepath.IsAbs(f.value) {
			bad(f.name, f.value, "an absolute path, such as "+f.example)
		}
	}
	if command := c.RebootCommand; len(command) > 0 && len(strings.Fields(command[0])) != 1 {
		bad("rebootCommand", command[0], "a program, and each argument as an item of its own, such as [systemctl, kexec]")
	}
	for _, dir := range []string{"raft", "raft.old", "snapshots"} {
		if dir = filepath.Join(c.DataDir, dir); strings.HasPrefix(filepath.Clean(c.Raft.KeyFile), dir+"/") {
			bad("raft.keyFile", c.Raft.KeyFile, "a file outside "+dir+", such as /etc/vcn/seal.key")
		}
	}
}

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
