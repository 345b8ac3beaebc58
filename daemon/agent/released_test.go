package agent

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"vcn/internal/kept"
)

// Each document is the assignment that a host of one release kept while a cluster ran on it. If the host also had an
// AccountsFile, that has the same name in testdata/released-accounts.
func TestAssignmentsThatReleasesKeptAreReadWhole(t *testing.T) {
	kept.Each(t, func(t *testing.T, file string, released []byte) {
		releasedLists, err := os.ReadFile(filepath.Join("testdata", "released-accounts", filepath.Base(file)))
		hasLists := !errors.Is(err, fs.ErrNotExist)
		path := filepath.Join(t.TempDir(), AssignmentFile)
		if hasLists {
			if err := errors.Join(err, os.WriteFile(accountsPath(path), releasedLists, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.WriteFile(path, released, 0o600); err != nil {
			t.Fatal(err)
		}

		var accounts keptAccounts
		as, whole, err := loadAssignment(hostFiles{}, path, &accounts)
		if err != nil || !whole {
			t.Fatalf("loaded whole: %t, %v", whole, err)
		}
		if hasLists {
			folded, lists, err := accounts.fold(as)
			if err != nil {
				t.Fatal(err)
			}
			wantNothingLost(t, releasedLists, lists)
			as = folded
		}
		wantNothingLost(t, released, as)
	})
}

// wantNothingLost fails if what was loaded lacks a value of the released document.
func wantNothingLost[T any](t *testing.T, released []byte, loaded T) {
	t.Helper()
	today, err := json.Marshal(loaded)
	if err != nil {
		t.Fatal(err)
	}
	if lost, err := kept.Lost(released, today); err != nil || len(lost) > 0 {
		t.Errorf("lost %q, %v", lost, err)
	}
}
