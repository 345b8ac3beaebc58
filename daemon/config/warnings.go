package config

import (
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"vcn/daemon/doctor"
)

// Warnings names settings that are taken, but cannot do what is probably meant.
func (c Config) Warnings() (all []string) {
	n := c.Nodes
	for _, setting := range []struct {
		field  string
		values []string
	}{
		{"nodes.proxy", []string{n.Proxy}},
		{"nodes.timeServers", n.TimeServers},
		{"nodes.packageSources", n.PackageSources},
		{"nodes.conda.micromamba", []string{n.Conda.Micromamba}},
		{"nodes.conda.channels", n.Conda.Channels},
		{"nodes.cran", []string{n.CRAN}},
	} {
		for word := range strings.FieldsSeq(strings.Join(setting.values, " ")) {
			if isLoopback(word) {
				all = append(all, fmt.Sprintf("%s: %q is each node itself, not this host; name an address that frontends can reach", setting.field, word))
			}
		}
	}
	for _, entry := range n.NoProxy {
		if _, err := netip.ParsePrefix(entry); err != nil && strings.Contains(entry, "/") {
			all = append(all, fmt.Sprintf("nodes.noProxy: %q is no network, and exempts nothing from the proxy; write an IPv4 address and a length of 0 to 32, such as 10.0.0.0/8", entry))
		}
	}
	return all
}

// Lacks returns what the configuration lacks for production. A proxy before the hosts has the site's certificate.
func (c Config) Lacks() doctor.Lacks {
	return doctor.Lacks{
		Backups: c.Backup.Repository == "", Mail: len(c.Notify.MailCommand) == 0, AppsDomain: c.Pages.Apps == "",
		Certificate: c.Pages.CertFile == "" && len(c.Pages.ACME.Names) == 0 && len(c.Proxies) == 0,
	}
}

// isLoopback reports whether a name, an address or a URL means the machine that uses it.
func isLoopback(host string) bool {
	if u, err := url.Parse(host); err == nil && u.Host != "" {
		host = u.Hostname()
	}
	if addr, err := netip.ParseAddr(host); err == nil {
		return addr.IsLoopback() || addr.IsUnspecified()
	}
	name := "." + strings.ToLower(strings.TrimSuffix(host, "."))
	return strings.HasSuffix(name, ".localhost") || name == ".localhost.localdomain"
}
