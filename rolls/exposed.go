package rolls

import (
	"fmt"
	"slices"

	"vcn/internal/lazyregexp"
)

// exposedFile is where the roll base opens ports to the public.
const exposedFile = "/etc/nftables.d/exposed.nft"

// rePorts is a port or a range that means itself in nft(8).
var rePorts = lazyregexp.New(`^[1-9][0-9]{0,4}(-[1-9][0-9]{0,4})?$`)

// ExposesPorts says whether a frontend made of this recipe opens ports to the public when the
// cluster's specification says so. Earlier versions of the roll base cannot.
func (r Recipe) ExposesPorts() bool {
	return r.Appliance != ApplianceFrontend || slices.ContainsFunc(r.Seed(), func(f File) bool { return f.Path == exposedFile })
}

func (c *Cluster) checkExposed() error {
	for i, p := range c.Exposed {
		if p.Protocol != "tcp" && p.Protocol != "udp" || !rePorts.MatchString(p.Range) {
			return fmt.Errorf("%w: exposed[%d]: %q %q: want tcp or udp, and a port or a range", ErrCluster, i, p.Protocol, p.Range)
		}
	}
	return nil
}
