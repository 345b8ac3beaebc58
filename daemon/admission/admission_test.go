package admission

import (
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/identity"
)

// hostAt returns the configuration of host h1 with a new data directory, at a free port of a loopback address.
func hostAt(t *testing.T, address string) config.Config {
	t.Helper()
	l, err := net.Listen("tcp", address+":0")
	if err != nil {
		t.Fatal(err)
	}
	c := config.Config{Name: "h1", Address: address, DataDir: filepath.Join(t.TempDir(), "data"), Internal: config.Listener{Listen: l.Addr().String()}}
	if err := errors.Join(l.Close(), c.Complete()); err != nil {
		t.Fatal(err)
	}
	return c
}

func admit(t *testing.T, c config.Config) (identity.Identity, error) {
	t.Helper()
	id, err := identity.Load(c.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	err = Admit(t.Context(), c, &id, slog.New(slog.DiscardHandler))
	return id, err
}

func TestACopyOfADataDirectoryRunsOnlyOnceItIsAdopted(t *testing.T) {
	first, copied := hostAt(t, "127.0.0.8"), hostAt(t, "127.0.0.9")
	_, err := bootstrap.Init(first, bootstrap.InitOptions{ClusterName: "lab", Expect: 1, VLANs: "100-199", Subnets: "10.64.0.0/10", SubnetBits: 20, PublicPool: "192.0.2.10-192.0.2.99/24"})
	if err := errors.Join(err, os.CopyFS(copied.DataDir, os.DirFS(first.DataDir))); err != nil {
		t.Fatal(err)
	}
	if id, err := admit(t, first); err != nil || id.Place.Incarnation != 1 {
		t.Errorf("the host itself: incarnation %d, %v", id.Place.Incarnation, err)
	}
	first.Name = "h2"
	if _, err := admit(t, first); err == nil || !strings.Contains(err.Error(), `name: "h2": want "h1"`) {
		t.Errorf("the host under another name: %v", err)
	}
	if _, err := admit(t, copied); err == nil || !strings.Contains(err.Error(), "is a copy of the data directory of host h1") {
		t.Errorf("the copy: %v", err)
	}
	a, err := PlanAdoption(t.Context(), copied)
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Do(); err != nil {
		t.Fatal(err)
	}
	if id, err := admit(t, copied); err != nil || id.Place.Incarnation != 2 {
		t.Errorf("the adopted copy: incarnation %d, %v", id.Place.Incarnation, err)
	}
}
