package setup

import (
	"bufio"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/hostops/netlink"
)

func link(name, address string, mtu int) netlink.Address {
	return netlink.Address{Prefix: netip.MustParsePrefix(address), Link: name, MTU: mtu, Up: true, Default: name == "eno1"}
}

var (
	users   = link("eno1", "192.0.2.11/24", 1500)
	private = link("eno2", "10.0.0.1/24", 1500)
	jumbo   = link("eno3", "10.1.0.1/24", 9000)
)

func server(answers string) Server {
	s := Server{Out: io.Discard}
	if answers != "" {
		s.Answers = bufio.NewReader(strings.NewReader(answers))
	}
	return s
}

// outcome is an error, or else the settings that the tests compare.
func outcome(c config.Config, err error) string {
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%s %s %s %d %v", c.Address, c.UserAddress, c.Network.Driver, c.Network.MTU, c.Classes)
}

func TestInitChoosesTheAddresses(t *testing.T) {
	const classes = " [gateway compute storage]"
	for name, c := range map[string]struct {
		has     addresses
		draft   config.Config
		options InitOptions
		answers string
		want    string
	}{
		"two networks":                  {has: addresses{users, private}, want: "10.0.0.1 192.0.2.11 vxlan 1450" + classes},
		"jumbo frames":                  {has: addresses{jumbo, users}, want: "10.1.0.1 192.0.2.11 vxlan 0" + classes},
		"tagged VLANs":                  {has: addresses{users, private}, options: InitOptions{TaggedVLANs: true}, want: "10.0.0.1 192.0.2.11 vlan 0" + classes},
		"three networks in a script":    {has: addresses{users, private, jumbo}, want: "this server has 10.0.0.1 on eno2, 10.1.0.1 on eno3"},
		"three networks at a terminal":  {has: addresses{users, private, jumbo}, answers: "7\n\n2\n", want: "10.1.0.1 192.0.2.11 vxlan 0"},
		"no answer":                     {has: addresses{users, private, jumbo}, answers: "x", want: "--address"},
		"a name for users":              {has: addresses{users, private}, draft: config.Config{UserAddress: "vcn.example.org"}, want: "10.0.0.1 vcn.example.org"},
		"a URL for users":               {has: addresses{users, private}, draft: config.Config{UserAddress: "https://vcn.example.org"}, want: "without https://"},
		"an address of another server":  {has: addresses{users, private}, draft: config.Config{Address: "10.0.0.2"}, want: `--address: "10.0.0.2": want an IPv4 address of this server`},
		"one network":                   {has: addresses{users}, want: "add --trust-network"},
		"one link with two addresses":   {has: addresses{users, link("eno1", "10.0.0.1/24", 1500)}, draft: config.Config{Address: "10.0.0.1"}, want: "add --trust-network"},
		"two links in one network":      {has: addresses{users, link("eno2", "192.0.2.12/24", 1500)}, want: "add --trust-network"},
		"one trusted network":           {has: addresses{users}, options: InitOptions{Options: Options{TrustNetwork: true}}, want: "192.0.2.11  vxlan 1450"},
		"the users' link for hosts":     {has: addresses{users, private}, draft: config.Config{Address: "192.0.2.11"}, want: "add --trust-network"},
		"a default route between hosts": {has: addresses{users, private}, draft: config.Config{Address: "192.0.2.11", UserAddress: "10.0.0.1"}, want: "192.0.2.11 10.0.0.1"},
		"a VPN":                         {has: addresses{users, link("wg0", "100.64.0.7/32", 1280)}, want: "--address"},
		"localhost for users":           {has: addresses{users, private}, draft: config.Config{UserAddress: "localhost"}, want: "from their own computers"},
	} {
		c.draft.Name = "h1"
		_, err := server(c.answers).planFirstHost(&c.draft, c.has, c.options)
		if got := outcome(c.draft, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s\nwant %s", name, got, c.want)
		}
	}
}

func TestJoinFollowsTheSite(t *testing.T) {
	site := api.JoinInfo{Address: "10.0.0.9", Driver: "vxlan", MTU: 1450, Voters: 3}
	public := api.JoinInfo{Address: "10.0.0.9", Driver: "vlan", Voters: 3, NeedsPublicBridge: true}
	for name, c := range map[string]struct {
		has   addresses
		draft config.Config
		site  api.JoinInfo
		want  string
	}{
		"three networks":          {addresses{users, jumbo, private}, config.Config{}, site, "10.0.0.1 192.0.2.11 vxlan 1450 [gateway compute storage]"},
		"another network":         {addresses{users, jumbo}, config.Config{}, site, "Another host has 10.0.0.9 there"},
		"a routed network":        {addresses{users, jumbo}, config.Config{Address: "10.1.0.1"}, site, "10.1.0.1 192.0.2.11 vxlan 1450"},
		"the users' network":      {addresses{users, private}, config.Config{Address: "192.0.2.11"}, site, "add --trust-network"},
		"a site with one network": {addresses{users, jumbo}, config.Config{}, api.JoinInfo{Address: "192.0.2.9", Driver: "vxlan", Voters: 3}, "192.0.2.11  vxlan"},
		"no public bridge":        {addresses{users, private}, config.Config{}, public, "vlan 0 [compute storage]"},
		"a public bridge":         {addresses{users, private}, config.Config{Network: config.Network{PublicBridge: "br-pub"}}, public, "vlan 0 [gateway compute storage]"},
	} {
		c.draft.Name = "h2"
		_, err := server("").planFurtherHost(&c.draft, c.has, c.site, Options{})
		if got := outcome(c.draft, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s\nwant %s", name, got, c.want)
		}
	}
}

func TestAllFailedChecksAreNamedWithTheirRemedies(t *testing.T) {
	draft := config.Config{Name: "h1", DataDir: "/proc/vcn/data"}
	p, err := server("").planFirstHost(&draft, addresses{users, private}, InitOptions{Site: bootstrap.InitOptions{NATNetwork: "10.0.0.0/22"}})
	if err != nil {
		t.Fatal(err)
	}
	p.ahead, p.config.Network.MTU = -2*time.Hour, 0
	err = server("").runChecks(t.Context(), p, []string{"kvm", "mirror"})
	for _, want := range []string{"nothing was changed", "/proc has 0", "--data-dir", "2h from that of the site", "eno2 has an MTU of 1500, and the networks of clusters need 1550",
		"--nat-network", "--skip-check space,clock,mtu,routes"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v\nwant %s", err, want)
		}
	}
	if err := server("").runChecks(t.Context(), p, []string{"kwm"}); err == nil || !strings.Contains(err.Error(), `"kwm": want some of kvm, `) {
		t.Errorf("a check that does not exist: %v", err)
	}
}

func TestOperatorsSettingsStay(t *testing.T) {
	s := server("")
	s.ConfigFile = filepath.Join(t.TempDir(), "vcnd.yaml")
	packaged, err := os.ReadFile("../../deploy/debian/vcnd.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const own = "# fast disks\ndataDir: /srv/vcn\ncapacity: {memory: 100GiB}\n"
	for _, c := range []struct {
		text    string
		applies bool
	}{{string(packaged), true}, {"address: 10.0.0.1\n", false}, {own, true}} {
		if err := os.WriteFile(s.ConfigFile, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := Applies(s.ConfigFile); got != c.applies || err != nil {
			t.Errorf("%q: %t, %v", c.text, got, err)
		}
	}
	if err := os.WriteFile(s.ConfigFile+".orig", []byte("older"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		draft, err := s.draft(Options{Address: "10.0.0.1"})
		if err == nil {
			err = s.writeSettings(draft)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := config.Read(s.ConfigFile)
	if applies, _ := Applies(s.ConfigFile); err != nil || !applies || c.Address != "10.0.0.1" || c.DataDir != "/srv/vcn" || c.Capacity.Memory != 100*api.GiB {
		t.Errorf("the file has %+v, %v; a second run applies: %t", c, err, applies)
	}
	for suffix, want := range map[string]string{".orig": "older", ".orig.2": own} {
		if kept, err := os.ReadFile(s.ConfigFile + suffix); string(kept) != want {
			t.Errorf("the copy %s has %q, %v", suffix, kept, err)
		}
	}
}

func TestAPrivateDirectoryIsNotOpenedForQEMU(t *testing.T) {
	dir, err := os.MkdirTemp("/var/tmp", "vcn-") // the parent of t.TempDir is private itself
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := checkDataDir(dir); err != nil {
		t.Errorf("an empty directory: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "notes"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, filepath.Join(dir, "vcn")} {
		if err := checkDataDir(path); err == nil || !strings.Contains(err.Error(), dir+" is private") {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestAMissingPublicBridgeIsRefused(t *testing.T) {
	p := plan{config: config.Config{DataDir: "/proc/vcn", Network: config.Network{PublicBridge: "no-such-link"}}}
	if err := server("").runChecks(t.Context(), p, CheckNames()); err == nil || !strings.Contains(err.Error(), "there is no such link") {
		t.Error(err)
	}
}
