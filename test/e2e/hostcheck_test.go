//go:build rooted && scenarios

package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/testbed"
)

// TestHostCheckMeasuresBetweenWorkers also shows that jumbo frames reach the guests: TCP sends packets of the path's
// MTU, so no stream would end if a link on the way dropped them.
func TestHostCheckMeasuresBetweenWorkers(t *testing.T) {
	const lanMTU, guestMTU = 9000, 8950 // VXLAN takes 50 bytes
	startHosts(t, func(c *testbed.Config) {
		c.Hosts, c.Configure = c.Hosts[:3], func(c *config.Config) { c.Network.MTU = guestMTU }
	})
	t.Log("checking all hosts")
	out, err := bed.Vcnctl(bounded(t, provisionMax), "host", "check", "--all", "-o", "json")
	var checks api.List[api.HostCheck]
	if err != nil || json.Unmarshal([]byte(out), &checks) != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if len(checks.Items) != len(bed.Hosts) {
		t.Fatalf("not all hosts have a result: %s", out)
	}
	for i, c := range checks.Items {
		if next := bed.Hosts[(i+1)%len(bed.Hosts)].Name; c.Link == nil || c.Link.Peer != next {
			t.Fatalf("%s has no link to %s: %s", c.Host, next, out)
		}
		t.Logf("%s: %+v", c.Host, *c.Link)
		if c.Link.Workers.MTU != guestMTU || c.Link.Hosts.MTU != lanMTU {
			t.Errorf("want the MTU %d between workers and %d between hosts", guestMTU, lanMTU)
		}
	}
	t.Log("checking one host, with a partner")
	out, err = bed.Vcnctl(bounded(t, provisionMax), "host", "check", "host2", "--cpus", "2")
	if t.Log(out); err != nil || !strings.Contains(out, "2 streams to a worker on host3") {
		t.Errorf("no figures of two streams: %v", err)
	}
}
