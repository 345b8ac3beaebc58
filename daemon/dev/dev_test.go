package dev

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestATrialsNetworkIsPrivateAndHasRoom(t *testing.T) {
	for network, want := range map[string]string{"10.213.0.77/24": "10.213.0.1 10.213.0.2 10.213.0.254", "192.168.80.0/27": "192.168.80.1 192.168.80.2 192.168.80.30"} {
		h, err := newHost(Options{Dir: t.TempDir(), Network: network})
		if err != nil {
			t.Fatal(err)
		}
		own, first, last := h.addresses()
		if got := own.String() + " " + first.String() + " " + last.String(); got != want {
			t.Errorf("%s: machine, first and last cluster have %s, want %s", network, got, want)
		}
	}
	for _, network := range []string{"", "10.213.0.0", "10.213.0.0/28", "10.0.0.0/8", "192.0.2.0/24", "fd00::/64"} {
		if _, err := newHost(Options{Dir: t.TempDir(), Network: network}); err == nil || !strings.Contains(err.Error(), "--network") {
			t.Errorf("network %q: %v, want an error that names the flag", network, err)
		}
	}
}

func TestATrialNeedsNeitherManyCoresNorANetworkCard(t *testing.T) {
	o := Options{Dir: t.TempDir(), Network: "10.213.0.0/24"}
	h, err := newHost(o)
	if err != nil || h.c.Capacity.CPUs < 3 || h.c.Network.Driver != "vxlan" {
		t.Errorf("offers %d cores and makes networks by %q (%v): a frontend and two workers need 3, and a link without a card VXLAN",
			h.c.Capacity.CPUs, h.c.Network.Driver, err)
	}
	o.Config.Capacity.CPUs, o.Config.Network.Driver = 2, "vlan"
	if h, err = newHost(o); err != nil || h.c.Capacity.CPUs != 2 || h.c.Network.Driver != "vlan" {
		t.Errorf("what the operator has set becomes %d cores and %q (%v)", h.c.Capacity.CPUs, h.c.Network.Driver, err)
	}
}

func TestOnlyOneTrialHasItsDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "trial")
	f, _, err := lock(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, pid, err := lock(dir); !errors.Is(err, errRuns) || pid != os.Getpid() {
		t.Errorf("a second one gets process %d, %v", pid, err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if f, _, err = lock(dir); err != nil {
		t.Fatalf("after the first has ended: %v", err)
	}
	f.Close()
}

func TestStoppingNoTrialIsFine(t *testing.T) {
	var out bytes.Buffer
	if err := Stop(t.Context(), Options{Dir: filepath.Join(t.TempDir(), "none"), Out: &out}); err != nil || out.Len() == 0 {
		t.Errorf("%v: %q", err, out.String())
	}
}

func TestWithoutLibvirtdItSaysHowToStartItAndMakesNothing(t *testing.T) {
	o := Options{Dir: filepath.Join(t.TempDir(), "dev"), Network: "10.213.0.0/24"}
	o.Config.Libvirt.Socket = filepath.Join(t.TempDir(), "absent")
	if err := Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "libvirtd -d") {
		t.Error(err)
	}
	if _, err := os.Stat(o.Dir); err == nil {
		t.Error("it leaves its directory")
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheDirectoriesOfAnInstalledHostAreRefused(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"its data":                 {"identity.json": `{"Name":"h1"}`},
		"its configuration":        {"vcnd.yaml": "name: h1"},
		"the parent of its data":   {"data/identity.json": `{"Name":"h1"}`, pidFile: "0"},
		"a host that is named dev": {"data/identity.json": `{"Name":"dev"}`},
	} {
		o := Options{Dir: t.TempDir(), Network: "10.213.0.0/24"}
		o.Config.Libvirt.Socket = filepath.Join(t.TempDir(), "absent")
		writeFiles(t, o.Dir, files)
		for _, err := range []error{Run(t.Context(), o), Stop(t.Context(), o)} {
			if err == nil || !strings.Contains(err.Error(), "a directory for vcnd dev alone") {
				t.Errorf("%s: %v, want a refusal of the directory", name, err)
			}
		}
		for file, want := range files {
			got, err := os.ReadFile(filepath.Join(o.Dir, file))
			if string(got) != want {
				t.Errorf("%s: %s now holds %q (%v)", name, file, got, err)
			}
		}
	}
}

func TestFilesOfOthersStayInTheDirectory(t *testing.T) {
	h, err := newHost(Options{Dir: t.TempDir(), Network: "10.213.0.0/24"})
	if err != nil {
		t.Fatal(err)
	}
	writeFiles(t, h.o.Dir, map[string]string{pidFile: "0", logFile: "", "vcn/identity.json": "{}"})
	if err := h.removeDirectory(); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(h.o.Dir)
	if len(left) != 1 || left[0].Name() != "vcn" {
		t.Errorf("the directory holds %v (%v), want only vcn", left, err)
	}
}
