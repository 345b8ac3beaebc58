package rescue

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"vcn/api"
	"vcn/api/snapshot"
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
