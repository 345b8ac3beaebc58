//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"vcn/api"
)

// controlStateIsLost loses it on all hosts and goes on from a snapshot; then it loses
// all hosts but one, and goes on from there.
func controlStateIsLost(t *testing.T) {
	awaitHosts(t)
	before := must[api.Token](t, "token", "create", "--kind", "project", "--project", "kept", "--for", "1h")
	file := filepath.Join(t.TempDir(), "state")
	must[api.Snapshot](t, "snapshot", "save", file)
	knows := func(token api.Token) bool {
		return slices.ContainsFunc(must[api.List[api.Token]](t, "token", "list").Items, func(o api.Token) bool { return o.ID == token.ID })
	}

	secrets := secretsIn(t, file)
	if len(shown(t, file, secrets)) != len(secrets) {
		t.Error("the search misses secrets of a plain snapshot")
	}
	key := filepath.Join(t.TempDir(), "key")
	must[api.SnapshotKey](t, "snapshot", "seal", key)
	until(t, convergeMax, "no secret in the hosts' raft data and snapshots", func(context.Context) (bool, string) {
		var found []string
		for _, h := range bed.Hosts {
			for _, dir := range []string{"raft", "raft.old", "snapshots"} {
				found = append(found, shown(t, filepath.Join(h.Dir, "data", dir), secrets)...)
			}
		}
		return found == nil, fmt.Sprint(found)
	})
	must[api.Snapshot](t, "snapshot", "save", file)
	if found := shown(t, file, secrets); found != nil {
		t.Errorf("a sealed snapshot shows %v", found)
	}
	after := must[api.Token](t, "token", "create", "--kind", "project", "--project", "forgotten", "--for", "1h")

	killAll(t)
	for _, h := range bed.Hosts {
		if err := os.RemoveAll(filepath.Join(h.Dir, "data", "raft")); err != nil {
			t.Fatal(err)
		}
	}
	rescue(t, "restore", file, "--key", key, "--older")
	endRecovery(t)
	if !knows(before) || knows(after) {
		t.Errorf("the token of before: %v, that of after: %v", knows(before), knows(after))
	}

	until(t, convergeMax, "three voters again", func(ctx context.Context) (bool, string) {
		st, err := query[api.Status](ctx, "status")
		return err == nil && st.Voters == 3, fmt.Sprint(st.Voters, err)
	})
	last := must[api.Token](t, "token", "create", "--kind", "project", "--project", "last", "--for", "1h")
	awaitHosts(t) // every voter has heard of it by then
	killAll(t)
	rescue(t, "recover")
	if !knows(before) || !knows(last) {
		t.Errorf("the survivor knows the token of before: %v, the last: %v", knows(before), knows(last))
	}
	endRecovery(t)
}

// endRecovery runs doctor --fix, unless the recovery ends by itself.
func endRecovery(t *testing.T) {
	t.Helper()
	out, err := bed.Vcnctl(bounded(t, convergeMax), "doctor", "--fix", "--yes")
	if st := must[api.Status](t, "status"); st.Recovery != nil {
		t.Fatalf("the recovery goes on: %+v\n%s%v", st.Recovery, out, err)
	}
	t.Log(out)
}

// killAll kills the vcnd of each host.
func killAll(t *testing.T) {
	t.Helper()
	for _, h := range bed.Hosts {
		if err := h.Kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// rescue runs a command of vcnd on the first host, and starts all.
func rescue(t *testing.T, args ...string) {
	t.Helper()
	began := time.Now()
	out, err := bed.Hosts[0].Vcnd(t.Context(), append(args, "--yes")...)
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	for _, h := range bed.Hosts {
		if err := h.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	awaitHosts(t)
	t.Logf("%s: all hosts are back after %v", args[0], time.Since(began).Round(100*time.Millisecond))
}
