package machine

import (
	"context"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"vcn/daemon/config"
	"vcn/hostops/images"
	"vcn/rolls"
)

// resolvConfs are the files that name a host's name servers. If the first one names
// only a server on the host itself, the second one has the others.
var resolvConfs = []string{"/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"}

const sourcesTimeMax = 10 * time.Second

// ReadSite returns the name servers, time servers and package sources for nodes: the
// configured ones, or else those that this host itself uses.
func ReadSite(ctx context.Context, c config.Nodes, log *slog.Logger) rolls.Site {
	s := rolls.Site{Resolvers: c.Resolvers, TimeServers: c.TimeServers, PackageSources: c.PackageSources, Proxy: c.Proxy, NoProxy: c.NoProxy, CRAN: c.CRAN}
	s.Conda = rolls.Conda{Micromamba: c.Conda.Micromamba, SHA256: c.Conda.SHA256}
	for _, url := range c.Conda.Channels {
		s.Conda.Channels = append(s.Conda.Channels, rolls.CondaChannel(strings.TrimSuffix(url, "/")))
	}
	if len(s.Resolvers) == 0 {
		s.Resolvers = hostResolvers(resolvConfs)
	}
	if len(s.PackageSources) == 0 {
		ctx, cancel := context.WithTimeout(ctx, sourcesTimeMax)
		defer cancel()
		var err error
		if s.PackageSources, err = images.Sources(ctx); err != nil {
			log.Warn("nodes get no package sources: those of this host cannot be read; nodes.packageSources names others", "err", err)
		}
	}
	log.Info("nodes are told of", "resolvers", s.Resolvers, "timeServers", s.TimeServers, "packageSources", len(s.PackageSources), "proxy", s.Proxy)
	return s
}

// hostResolvers returns the name servers in the first file that has any which
// others than this host can ask.
func hostResolvers(files []string) []string {
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			continue
		}
		var found []string
		for line := range strings.Lines(string(b)) {
			f := strings.Fields(line)
			if len(f) < 2 || f[0] != "nameserver" {
				continue
			}
			// A link-local address means nothing on another link.
			a, err := netip.ParseAddr(f[1])
			if err == nil && !a.IsLoopback() && !a.IsLinkLocalUnicast() && !a.IsUnspecified() && !slices.Contains(found, f[1]) {
				found = append(found, f[1])
			}
		}
		if len(found) > 0 {
			return found
		}
	}
	return nil
}
