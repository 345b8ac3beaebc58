package machine

import (
	"testing"

	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/hostops"
	"vcn/hostops/images"
)

func TestTheRecordHasTheConfiguredCapacityAndAnAddressThatOthersReach(t *testing.T) {
	c := config.Config{Name: "h1", Address: "198.51.100.7", API: config.Listener{Listen: "0.0.0.0:7443"}, Capacity: config.Capacity{CPUs: 3}}
	m := Machine{Images: new(images.Store), facts: hostops.Facts{CPUs: 8, MemoryBytes: 16 << 30}}
	m.describe(c, identity.Identity{HostID: "h-1"}, "vxlan", "0.2")
	if h := m.Record(t.Context()); h.API != "198.51.100.7:7443" || h.CPUs != 3 || h.MemoryBytes != 16<<30 || h.Version != "0.2" {
		t.Errorf("registered as %+v", h)
	}
}
