package httpapi_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
)

const publicKey = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"

// oneSnapshot is what the hosts of these tests keep.
func oneSnapshot() httpapi.Snapshots {
	return httpapi.Snapshots{
		Make: func() ([]byte, error) { return []byte("the state"), nil },
		List: func(context.Context) ([]api.SnapshotCopy, error) {
			return []api.SnapshotCopy{{Snapshot: api.Snapshot{Cluster: "lab"}, Host: "h1", Current: true}}, nil
		},
		Wake: func() {},
	}
}

func TestOperatorsGetTheWholeState(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	if a := w.op("GET", api.PathSnapshot, nil); a.status != 200 || string(a.body) != "the state" || a.header.Get("Cache-Control") != "no-store" {
		t.Errorf("%d %v %s", a.status, a.header, a.body)
	}
	var list api.List[api.SnapshotCopy]
	if a := w.op("GET", api.PathSnapshots, nil); json.Unmarshal(a.body, &list) != nil || len(list.Items) != 1 || !list.Items[0].Current {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestKeyOfSnapshotsIsReplacedOnlyOnPurpose(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	other := strings.Repeat("ab", 32)
	for _, tc := range []struct {
		key    api.SnapshotKey
		status int
	}{
		{api.SnapshotKey{PublicKey: "vcn-snapshot-key-" + other}, 422},
		{api.SnapshotKey{PublicKey: strings.Repeat("00", 32)}, 422}, // nothing can be sealed to it
		{api.SnapshotKey{PublicKey: publicKey}, 200},
		{api.SnapshotKey{PublicKey: publicKey}, 200},
		{api.SnapshotKey{PublicKey: other}, 409},
		{api.SnapshotKey{PublicKey: other, Replace: true}, 200},
	} {
		if a := w.op("PUT", api.PathSnapshotKey, tc.key); a.status != tc.status || a.status != 200 && strings.Contains(string(a.body), other) {
			t.Errorf("%+v: %d %s; want %d", tc.key, a.status, a.body, tc.status)
		}
	}
}

func TestDoctorNamesSnapshotsThatAreNotSealed(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	later, err := fsm.Encode(fsm.ClockAdvance{}, time.Now().Add(3*time.Hour))
	if err == nil {
		_, _, err = w.rig.Applier.Apply(t.Context(), later)
	}
	if err != nil {
		t.Fatal(err)
	}
	if a := w.op("GET", api.PathDoctor, nil); !strings.Contains(string(a.body), "vcnctl snapshot seal KEYFILE") {
		t.Errorf("without a key: %s", a.body)
	}
	w.op("PUT", api.PathSnapshotKey, api.SnapshotKey{PublicKey: publicKey})
	if a := w.op("GET", api.PathDoctor, nil); strings.Contains(string(a.body), "KEYFILE makes a key") || !strings.Contains(string(a.body), "it keeps snapshots that are not sealed") {
		t.Errorf("with a key and a plain copy: %s", a.body)
	}
}

func TestDoctorAsksUntilTheKeyFileNamesThePresentCA(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	ca, other := decode[api.CA](t, w.op("GET", api.PathCA, nil), 200).Fingerprint, strings.Repeat("ab", 32)
	for _, step := range []struct {
		key    api.SnapshotKey
		status int
		asks   bool
	}{
		{api.SnapshotKey{PublicKey: publicKey}, 200, true},
		{api.SnapshotKey{PublicKey: publicKey, CA: other}, 422, true},
		{api.SnapshotKey{PublicKey: publicKey, CA: ca}, 200, false},
		{api.SnapshotKey{PublicKey: publicKey}, 200, false},
		{api.SnapshotKey{PublicKey: other, Replace: true}, 200, true},
	} {
		a := w.op("PUT", api.PathSnapshotKey, step.key)
		if asks := strings.Contains(string(w.op("GET", api.PathDoctor, nil).body), "--add-ca"); a.status != step.status || asks != step.asks {
			t.Errorf("%+v: %d %s, and the doctor asks: %v", step, a.status, a.body, asks)
		}
	}
}

func TestDoctorNamesPlainSnapshotsOutsideTheRaftGroup(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	later, err := fsm.Encode(fsm.ClockAdvance{}, time.Now().Add(3*time.Hour))
	if err == nil {
		_, _, err = w.rig.Applier.Apply(t.Context(), later)
	}
	if err != nil {
		t.Fatal(err)
	}
	if a := w.op("GET", api.PathDoctor, nil); strings.Contains(string(a.body), "keeps snapshots") || strings.Contains(string(a.body), "only one Raft peer") {
		t.Errorf("with a plain copy on one of two peers: %s", a.body)
	}
	w.follower = controltest.HostID(1)
	a := w.op("GET", api.PathDoctor, nil)
	for _, want := range []string{"it is no Raft peer, and keeps snapshots that are not sealed", "the site has only one Raft peer"} {
		if !strings.Contains(string(a.body), want) {
			t.Errorf("with the copy outside the group it does not say %q: %s", want, a.body)
		}
	}
}
