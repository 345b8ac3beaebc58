package rescue

import (
	"bytes"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/cluster/pki"
	"vcn/daemon/config"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/daemon/snapshots"
	"vcn/fsm"
	"vcn/fsm/fsmtest"
	"vcn/fsm/model"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// successor is a CA, and the link that leads to it.
type successor struct {
	ca   pki.CA
	link []byte
}

// plainSnapshot returns the file of a site without hosts, which was founded with a CA and has gone through rotations.
func plainSnapshot(t *testing.T, founding pki.CA, rotations ...successor) []byte {
	log := &fsmtest.Local{FSM: fsm.New(quiet)}
	apply := func(cmd fsm.Command) {
		entry, err := fsm.Encode(cmd, time.Now())
		must(t, err)
		_, _, err = log.Apply(t.Context(), entry)
		must(t, err)
	}
	_, token, err := control.NewToken("c1", founding.CertPEM, api.TokenOperator)
	must(t, err)
	token.Expires = time.Now().Add(time.Hour)
	gossipKey := make([]byte, 32)
	apply(fsm.ClusterInit{Token: token, Meta: fsm.Meta{ClusterID: "c1", Name: "lab", CACert: founding.CertPEM, CAKey: founding.KeyPEM, GossipKey: gossipKey, Expect: 1,
		Pools: fsm.Pools{VLANFirst: 100, VLANLast: 199, Subnets: "10.64.0.0/12", SubnetBits: 24, PublicFirst: "192.0.2.10", PublicLast: "192.0.2.99", PublicBits: 24, MACPrefix: "02:76:63"}}})
	for _, next := range rotations {
		for _, phase := range []string{api.PhasePin, api.PhaseOffer, api.PhaseUse, api.PhaseWithdraw, ""} {
			apply(fsm.RotationStep{From: log.FSM.View().Keyring().Serial, To: phase, Link: next.link,
				Next: model.SiteKeys{CACert: next.ca.CertPEM, CAKey: next.ca.KeyPEM, GossipKey: gossipKey}})
		}
	}
	file, err := snapshots.Encode(log.FSM.View(), "test")
	must(t, err)
	return file
}

// newMachine returns the configuration of a machine on which no vcnd runs.
func newMachine(t *testing.T) config.Config {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	c := config.Config{Name: "new", Address: "127.0.0.1", DataDir: t.TempDir()}
	c.Internal.Listen = free.Addr().String()
	must(t, free.Close(), c.Complete())
	return c
}

// planRestore returns the plan for a file, and what it says. keys may be nil.
func planRestore(t *testing.T, c config.Config, file, keys []byte) (*Plan, string, error) {
	dir := t.TempDir()
	path, o := filepath.Join(dir, "state"), RestoreOptions{}
	must(t, os.WriteFile(path, file, 0o600))
	if keys != nil {
		o.KeyFile = filepath.Join(dir, "lab.key")
		must(t, os.WriteFile(o.KeyFile, keys, 0o600))
	}
	plan, err := PlanRestore(t.Context(), c, path, o)
	if err != nil {
		return nil, err.Error(), err
	}
	var text strings.Builder
	plan.Describe(&text)
	return plan, text.String(), nil
}

func TestRestoreTellsWhoCanHaveWrittenASnapshot(t *testing.T) {
	key, err1 := snapshot.NewKey()
	first, err2 := pki.NewCA("c1", "lab")
	second, link, err3 := first.Successor("lab")
	forgers, err4 := pki.NewCA("c1", "lab")
	must(t, err1, err2, err3, err4)
	seal := func(plain []byte) []byte {
		sealed, err := snapshot.Seal(plain, key.Public())
		must(t, err)
		return sealed
	}
	genuine, rotated := plainSnapshot(t, first), plainSnapshot(t, first, successor{second, link})
	forged := plainSnapshot(t, forgers)
	copiedCertificate := plainSnapshot(t, pki.CA{CertPEM: first.CertPEM, KeyPEM: forgers.KeyPEM})
	copiedLink := plainSnapshot(t, pki.CA{CertPEM: first.CertPEM, KeyPEM: forgers.KeyPEM}, successor{forgers, link})

	before, after := pki.Fingerprint(first.CertPEM), pki.Fingerprint(second.CertPEM)
	namesFirst := snapshot.KeyFile{Key: key, CAs: []string{before}}.Text()
	namesSecond := snapshot.KeyFile{Key: key, CAs: []string{after}, ReplacedCAs: []string{before}}.Text()
	host := newMachine(t)
	plan, _, err := planRestore(t, host, genuine, nil)
	must(t, err)
	must(t, identity.SaveNew(host.DataDir, *plan.newHost))

	type verdict struct{ refused, warned bool }
	accepted, warned, refused := verdict{}, verdict{warned: true}, verdict{refused: true}
	for name, c := range map[string]struct {
		machine    config.Config
		file, keys []byte
		want       verdict
		says       string
	}{
		"genuine":                          {newMachine(t), seal(genuine), namesFirst, accepted, "Its writer had the key"},
		"genuine and plain":                {newMachine(t), genuine, namesFirst, accepted, "whoever could read it"},
		"from after a rotation":            {newMachine(t), seal(rotated), namesFirst, accepted, "Its writer had the key"},
		"after a rotation that it knows":   {newMachine(t), seal(rotated), namesSecond, accepted, "Its writer had the key"},
		"from before a rotation":           {newMachine(t), seal(genuine), namesSecond, warned, "was replaced since"},
		"genuine, with a key file of 0.5":  {newMachine(t), seal(genuine), key.Text(), warned, withColons(before)},
		"genuine, without a key file":      {newMachine(t), genuine, nil, warned, strings.ToUpper(before[:2] + ":" + before[2:4] + ":")},
		"forged, with a key file of 0.5":   {newMachine(t), seal(forged), key.Text(), warned, withColons(pki.Fingerprint(forgers.CertPEM))},
		"forged":                           {newMachine(t), seal(forged), namesFirst, refused, "restic snapshots"},
		"forged and plain":                 {newMachine(t), forged, namesFirst, refused, "restic snapshots"},
		"forged with the site's link":      {newMachine(t), seal(copiedLink), namesFirst, refused, "no successor"},
		"forged with the CA's certificate": {newMachine(t), copiedCertificate, nil, refused, "lacks the private key"},
		"genuine, on a host":               {host, seal(genuine), key.Text(), accepted, "Its writer had the key"},
		"forged, on a host":                {host, seal(forged), key.Text(), refused, "restic snapshots"},
		"the CA's certificate, on a host":  {host, seal(copiedCertificate), key.Text(), refused, "lacks the private key"},
		"a host that missed a rotation":    {host, seal(genuine), namesSecond, warned, "was replaced since"},
	} {
		_, text, err := planRestore(t, c.machine, c.file, c.keys)
		if got := (verdict{errors.Is(err, ErrForged), strings.Contains(text, "Warning")}); got != c.want || !strings.Contains(text, c.says) {
			t.Errorf("%s: %+v, want %+v and %q:\n%s", name, got, c.want, c.says, text)
		}
	}
}

func TestRestoreShowsTheTimeOfTheStateAndNotOfItsLabel(t *testing.T) {
	ca, err := pki.NewCA("c1", "lab")
	must(t, err)
	file := plainSnapshot(t, ca)
	about, err := snapshot.About(bytes.NewReader(file))
	must(t, err)
	relabelled := bytes.Replace(file, []byte(`"time":"2`), []byte(`"time":"3`), 1)
	if _, text, _ := planRestore(t, newMachine(t), relabelled, nil); bytes.Equal(file, relabelled) || !strings.Contains(text, "state of "+localTime(about.Time)) {
		t.Errorf("want the time %s:\n%s", localTime(about.Time), text)
	}
}
