package restictest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"vcn/hostops/restic"
)

// New returns an empty repository in a temporary directory.
func New(t testing.TB) restic.Repository {
	t.Helper()
	dir := t.TempDir()
	r := restic.Repository{Location: filepath.Join(dir, "repository"), PasswordFile: filepath.Join(dir, "password"), CacheDir: filepath.Join(dir, "cache")}
	if err := os.WriteFile(r.PasswordFile, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "restic", "init", "--no-cache", "-r", r.Location, "-p", r.PasswordFile).CombinedOutput(); err != nil {
		t.Fatalf("restic init: %v: %s", err, out)
	}
	return r
}
