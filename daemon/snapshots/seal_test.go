package snapshots

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"log/slog"
	"os"
	"testing"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

func (f *fleet) Seal(_ context.Context, host, publicKey string) error {
	return f.stores[host].Seal(publicKey)
}

// shows reports whether a snapshot gives a secret to somebody without a key.
func shows(t *testing.T, file, secret []byte) bool {
	t.Helper()
	_, r, err := snapshot.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	body = append(body, file...)
	return bytes.Contains(body, secret) || bytes.Contains(body, base64.StdEncoding.AppendEncode(nil, secret))
}

func TestKeyOfTheOperatorSealsNewAndEarlierCopies(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	op := caller.Caller{Name: "op"}
	if _, err := rig.Control.Reserve(t.Context(), op, controltest.Spec("lab", 1)); err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	m, _ := rig.FSM.View().Meta()
	secrets := [][]byte{m.CAKey, m.GossipKey}
	for _, r := range rig.FSM.View().Reservations(fsm.ReservationFilter{}) {
		for _, s := range r.Secrets {
			secrets = append(secrets, s)
		}
	}
	f := &fleet{peers: []Peer{{HostID: controltest.HostID(0), InGroup: true}}, stores: map[string]*Store{controltest.HostID(0): NewStore(t.TempDir(), m.ClusterID)}}
	k := &Keeper{State: rig.FSM.View, Hosts: f, Log: slog.New(slog.DiscardHandler)}
	plain, err := k.Make()
	if err != nil || len(secrets) < 3 || !shows(t, plain, secrets[0]) || !shows(t, plain, secrets[2]) {
		t.Fatalf("a plain snapshot does not show its %d secrets: %v", len(secrets), err)
	}

	key, err := snapshot.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(k.Round(t.Context(), k.State()), rig.Control.SetSnapshotKey(t.Context(), op, api.SnapshotKey{PublicKey: key.Public()}), k.Round(t.Context(), k.State()), k.SealCopies(t.Context()))
	list, _ := f.stores[controltest.HostID(0)].List()
	if err != nil || len(list) != 2 {
		t.Fatalf("%d copies: %v", len(list), err)
	}
	for _, c := range list {
		file, err := os.ReadFile(c.File)
		if err != nil {
			t.Fatal(err)
		}
		for i, s := range secrets {
			if shows(t, file, s) {
				t.Errorf("%s shows secret %d", c.File, i)
			}
		}
		_, state, err := snapshot.Unseal(file, key)
		again := fsm.New(k.Log)
		if err != nil || again.Restore(state) != nil || again.View().ReservationCount() != 1 {
			t.Errorf("the key does not open %s: %v", c.File, err)
		}
	}
}
