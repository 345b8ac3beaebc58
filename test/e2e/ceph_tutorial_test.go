//go:build rooted && scenarios

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/rolls"
	"vcn/test/ceph"
	"vcn/test/debian"
	"vcn/test/tutorial"
)

// smallCeph replaces the tutorial's target for the memory of an OSD. The other settings suit a small, busy machine.
const smallCeph = `osd memory target = 1073741824
osd op num shards = 1
mon data avail crit = 1
mon data avail warn = 1`

// cephSite is three hosts that are Ceph's servers, too.
type cephSite struct {
	page    tutorial.Page
	servers []ceph.Server
}

// secondAddress returns the address of Ceph's daemons on the host with an index.
func secondAddress(i int) string {
	return fmt.Sprintf("%s1%d", strings.TrimSuffix(bed.Hosts[0].Address, "1"), i+1)
}

// startHostsWithCeph starts three hosts, and follows docs/tutorial/ceph-on-three-servers.md on them.
func startHostsWithCeph(t *testing.T) cephSite {
	shared := t.TempDir() // before the hosts, so that it goes after their processes
	system := debian.Root(t, rolls.Debian13, ceph.Packages...)
	startHosts(t, threeSmallHosts)
	s := cephSite{page: tutorial.Read(t, "ceph-on-three-servers.md").With(t,
		"10.0.0.", strings.TrimSuffix(bed.Hosts[0].Address, "1"), "eno1", "eth0", "114GiB", "8GiB", "osd memory target = 4294967296", smallCeph,
		"apt-get install", ": apt-get install", "/etc/vcn/vcnd.yaml", "/etc/ceph/vcnd.yaml", "systemctl restart vcnd", ": systemctl restart vcnd")}
	for _, h := range bed.Hosts {
		server := ceph.Server{Name: h.Name, Address: h.Address, Netns: h.NS, Shared: shared, System: system}
		if err := server.Install(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.servers = append(s.servers, server)
	}
	for i, h := range bed.Hosts {
		if out := s.follow(t, i, "Prepare each server", 1); !strings.Contains(out, " src "+h.Address+" ") {
			t.Fatalf("the route of %s is %s", h.Name, out)
		}
	}
	s.follow(t, 0, "Make the keys", 0)
	for _, heading := range []string{"Start the monitors", "Start the managers and the OSDs"} {
		for i := range s.servers {
			s.follow(t, i, heading, 0)
		}
	}
	s.follow(t, 0, "Make vcn's pool", 0)
	s.awaitClean(t)
	for i := range s.servers {
		s.tellVcn(t, i)
	}
	until(t, convergeMax, "Ceph to be a store", func(ctx context.Context) (bool, string) {
		all, err := list[api.Store](ctx, "storage", "list")
		return slices.ContainsFunc(all, func(s api.Store) bool { return s.Copies == 3 && s.Unusable == "" }), fmt.Sprint(all, err)
	})
	t.Log(s.run(t, 0, "ceph version; ceph status"))
	s.checkPlacementGroups(t)
	return s
}

// checkPlacementGroups checks that the pool has its groups without the manager's autoscaler.
func (s cephSite) checkPlacementGroups(t *testing.T) {
	if got := s.run(t, 0, "ceph osd pool get vcn pg_num"); strings.TrimSpace(got) != "pg_num: 128" {
		t.Errorf("the pool has %q", got)
	}
}

func (s cephSite) run(t *testing.T, server int, script string) string {
	t.Helper()
	out, err := s.servers[server].Run(bounded(t, convergeMax), script)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// follow runs a block of the tutorial on a server, with that server's variables.
func (s cephSite) follow(t *testing.T, server int, heading string, block int) string {
	t.Helper()
	variables := tutorial.Page(s.page.Block(t, "Prepare each server", 0)).With(t, "=a", "="+"abc"[server:server+1], secondAddress(0), secondAddress(server))
	return s.run(t, server, string(variables)+s.page.Block(t, heading, block))
}

// tellVcn gives a host the lines that the tutorial adds to vcnd.yaml. Its vcnd does not see the server's /etc/ceph.
func (s cephSite) tellVcn(t *testing.T, i int) {
	s.follow(t, i, "Tell vcn", 0)
	added, err := os.ReadFile(s.servers[i].Path("/etc/ceph/vcnd.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	err = bed.Hosts[i].Reconfigure(t.Context(), func(c *config.Config) {
		if err := yaml.UnmarshalStrict(added, c); err != nil {
			t.Fatal(err)
		}
		c.Ceph.Keyring = s.servers[i].Path("/etc/ceph/ceph.client.vcn.keyring")
	})
	if err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
}

// awaitClean waits for three monitors, three OSDs, and three copies of all data.
func (s cephSite) awaitClean(t *testing.T) {
	t.Helper()
	until(t, convergeMax, "Ceph to be whole", func(ctx context.Context) (bool, string) {
		var status struct {
			Quorum []int
			OSDMap struct {
				Up int `json:"num_up_osds"`
			}
			PGMap struct {
				States []struct {
					Name string `json:"state_name"`
				} `json:"pgs_by_state"`
			}
		}
		out, err := s.servers[0].Run(ctx, "ceph status --format json 2>/dev/null")
		if err != nil || json.Unmarshal([]byte(out), &status) != nil {
			return false, fmt.Sprint(out, err)
		}
		states := status.PGMap.States
		return len(status.Quorum) == 3 && status.OSDMap.Up == 3 && len(states) == 1 && states[0].Name == "active+clean", fmt.Sprintf("%+v", status)
	})
}
