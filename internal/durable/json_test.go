package durable

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestJSONComesBackAndOnlyAMissingFileIsNoError(t *testing.T) {
	path, got := filepath.Join(t.TempDir(), "state.json"), "default"
	if err := ReadJSON(path, &got); err != nil || got != "default" {
		t.Errorf("without a file: %q, %v", got, err)
	}
	if err := errors.Join(WriteJSON(path, "kept"), ReadJSON(path, &got)); err != nil || got != "kept" {
		t.Errorf("after a write: %q, %v", got, err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is not private: %v, %v", info, err)
	}
	if ReadJSON(path, new(int)) == nil || ReadJSON(filepath.Dir(path), &got) == nil {
		t.Error("a wrong or unreadable file is no error")
	}
}
