//go:build rooted

package e2e

import (
	"bytes"
	"encoding/base64"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api/snapshot"
	"vcn/fsm"
)

// secretsIn returns the secrets of a plain snapshot by name.
func secretsIn(t *testing.T, path string) map[string][]byte {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, r, err := snapshot.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	state := fsm.New(slog.New(slog.DiscardHandler))
	if err := state.Restore(r); err != nil {
		t.Fatal(err)
	}
	m, _ := state.View().Meta()
	secrets := map[string][]byte{"the CA's key": m.CAKey, "the gossip's key": m.GossipKey}
	for _, r := range state.View().Reservations(fsm.ReservationFilter{Closed: true}) {
		for name, s := range r.Secrets {
			secrets[r.Name+"/"+name] = s
		}
	}
	return secrets
}

// shown names the secrets that files below root have, raw or in base64. It unpacks snapshots.
func shown(t *testing.T, root string, secrets map[string][]byte) (found []string) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasPrefix(d.Name(), ".") {
			return err
		}
		b, err := os.ReadFile(path)
		if _, r, err := snapshot.Open(b); err == nil {
			b, _ = io.ReadAll(r) // Open has checked it
		}
		for name, s := range secrets {
			if bytes.Contains(b, s) || bytes.Contains(b, base64.StdEncoding.AppendEncode(nil, s)) {
				found = append(found, name+" in "+path)
			}
		}
		return err
	})
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return found
}
