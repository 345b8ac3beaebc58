package rescue

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/cluster/pki"
)

func TestSealedSnapshotIsReadOnlyWithItsKey(t *testing.T) {
	key, err1 := snapshot.NewKey()
	other, err2 := snapshot.NewKey()
	plain, err3 := snapshot.Pack(api.Snapshot{ClusterID: "c1"}, func(w io.Writer) error { _, err := io.WriteString(w, "state"); return err })
	sealed, err4 := snapshot.Seal(plain, key.Public())
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for name, content := range map[string][]byte{
		"plain": plain, "sealed": sealed, "relabelled": bytes.Replace(sealed, []byte(`"c1"`), []byte(`"c2"`), 1),
		"key": key.Text(), "other": other.Text(), "public": []byte(key.Public()),
	} {
		if err := os.WriteFile(name, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct{ file, key, want string }{
		{"plain", "", "state"}, {"plain", "key", "state"}, {"sealed", "key", "state"},
		{"sealed", "", "it is sealed to key " + key.Public()[:16] + ": --key must name"},
		{"sealed", "other", "and the given key is " + other.Public()[:16]},
		{"sealed", "public", "--key public: it holds no key"},
		{"sealed", "nosuch", "no such file"},
		{"relabelled", "key", "no complete snapshot"},
	} {
		var got []byte
		var state io.Reader
		keys, err := readKeyFile(tc.key)
		if err == nil {
			_, state, err = readSnapshotFile(tc.file, keys.Key)
		}
		if err == nil {
			got, err = io.ReadAll(state)
		}
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), tc.want) {
			t.Errorf("%s with key %q: %s; want %q", tc.file, tc.key, got, tc.want)
		}
	}
}

func TestOlderSnapshotIsRestoredOnlyOnRequest(t *testing.T) {
	first, err1 := pki.NewCA("c1", "lab")
	second, link, err2 := first.Successor("lab")
	must(t, err1, err2)
	c, dir := newMachine(t), t.TempDir()
	older, newer := filepath.Join(dir, "a.vcnsnapshot"), filepath.Join(dir, "b.vcnsnapshot")
	must(t, os.WriteFile(older, plainSnapshot(t, first), 0o600), os.WriteFile(newer, plainSnapshot(t, first, successor{second, link}), 0o600))

	_, err := PlanRestore(t.Context(), c, older, RestoreOptions{})
	if err == nil || !strings.Contains(err.Error(), newer) || !strings.Contains(err.Error(), "--older") {
		t.Errorf("got %v, want a refusal that names the newer snapshot and the flag", err)
	}
	_, err1 = PlanRestore(t.Context(), c, older, RestoreOptions{Older: true})
	_, err2 = PlanRestore(t.Context(), c, newer, RestoreOptions{})
	must(t, err1, err2)
}
