package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/netboot"
)

func TestNewHostIsConfiguredAsTheOthers(t *testing.T) {
	dir := t.TempDir()
	read := func(text string) config.Config {
		t.Helper()
		path := filepath.Join(dir, "vcnd.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := config.Load(path)
		if err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		return c
	}
	here := read("name: h1\naddress: 10.0.0.1\nclasses: [storage]\ninitiator: kernel\nstorage: {volumeGroup: vcn}\nnetwork: {driver: vxlan, mtu: 1400}\nraft: {voters: 5}\nnodes: {resolvers: [192.0.2.53]}\ninstall: {interface: eno3}\n")
	text, err := newHostConfig(here, api.InstallRequest{Name: "h4", Underlay: "52:54:00:00:00:02", Classes: []api.Class{api.ClassGateway, api.ClassCompute}}, "10.0.0.4")
	if err != nil {
		t.Fatal(err)
	}
	c := read(text)
	if c.Name != "h4" || c.Network.Underlay != "underlay0" || c.Address != "10.0.0.4" || c.API.Listen != "10.0.0.4:7443" || c.Network.PublicBridge != netboot.PublicBridge || !c.Has(api.ClassGateway) {
		t.Errorf("its own: %+v", c)
	}
	if c.Initiator != "kernel" || c.Network.Driver != "vxlan" || c.Network.MTU != 1400 || c.Raft.Voters != 5 || !slices.Equal(c.Nodes.Resolvers, here.Nodes.Resolvers) {
		t.Errorf("as on other hosts: %+v", c)
	}
	if c.Storage.VolumeGroup != "" || c.Install.Interface != "" {
		t.Errorf("what is this host's own: %+v", c)
	}
	if strings.Contains(text, "{}") {
		t.Errorf("sections without anything in them:\n%s", text)
	}
}
