package identity

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"vcn/daemon/config"
)

func TestAnIdentityIsReplacedOnlyOnPurpose(t *testing.T) {
	c := config.Config{DataDir: filepath.Join(t.TempDir(), "data"), Internal: config.Listener{Listen: "127.0.0.1:7444"}}
	if _, err := Load(c.DataDir); !errors.Is(err, ErrNone) || CheckNone(c.DataDir) != nil {
		t.Fatalf("a new machine: %v", err)
	}
	id := Identity{HostID: "first"}
	if err := Create(c, &id); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{CheckNone(c.DataDir), SaveNew(c.DataDir, Identity{}), Create(c, &Identity{})} {
		if !errors.Is(err, ErrExists) {
			t.Errorf("a second identity: %v", err)
		}
	}
	id.Name = "h1"
	if err := Save(c.DataDir, id); err != nil {
		t.Fatal(err)
	}
	if got, err := Load(c.DataDir); err != nil || !reflect.DeepEqual(got, id) || got.Place.Incarnation != 1 || got.Place.Address != c.Internal.Listen {
		t.Errorf("read %+v, %v; want %+v in its first place", got, err, id)
	}
	if fi, err := os.Stat(Path(c.DataDir)); err != nil || fi.Mode() != 0o600 {
		t.Errorf("the file with the keys: %v, %v", fi, err)
	}
}

func TestACertificateHasEachNameOnce(t *testing.T) {
	dns, ips := CertNames(config.Config{Name: "h1", Address: "10.0.0.1", API: config.Listener{Listen: "0.0.0.0:7443", Names: []string{"vcn.example", "h1", "10.0.0.1", "192.0.2.1"}}})
	if got := fmt.Sprint(dns, ips); got != "[h1 vcn.example] [10.0.0.1 192.0.2.1]" {
		t.Errorf("names and addresses: %s", got)
	}
}
