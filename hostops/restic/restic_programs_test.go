//go:build programs

package restic

import (
	"context"
	"errors"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/internal/pause"
)

// made returns a new repository: a directory, or at the location that is given.
func made(t testing.TB, location string) Repository {
	dir := t.TempDir()
	r := Repository{Location: location, PasswordFile: filepath.Join(dir, "password"), EnvironmentFile: filepath.Join(dir, "environment"), CacheDir: filepath.Join(dir, "cache")}
	if location == "" {
		r.Location = filepath.Join(dir, "repository")
	}
	err := errors.Join(os.WriteFile(r.PasswordFile, []byte("secret"), 0o600),
		os.WriteFile(r.EnvironmentFile, []byte("# of the bucket\r\nexport AWS_ACCESS_KEY_ID=\"key\"\r\nAWS_SECRET_ACCESS_KEY=secret\r\n"), 0o600))
	if _, failed := r.output(t.Context(), "init"); errors.Join(err, failed) != nil {
		t.Fatal(err, failed)
	}
	return r
}

func TestARepositoryOnS3KeepsTheContract(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(gofakes3.New(s3mem.New()).Server())
	t.Cleanup(server.Close)
	hosttest.TestBackups(t, made(t, "s3:"+server.URL+"/backups"))
}

func TestARepositoryThatIsNotThereIsNamedInTheError(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := Repository{Location: filepath.Join(dir, "absent"), PasswordFile: filepath.Join(dir, "password"), CacheDir: t.TempDir()}
	if err := os.WriteFile(r.PasswordFile, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, err := r.Save(t.Context(), hostops.Backup{SizeBytes: 1 << 30}, func(context.Context, io.WriterAt) error { return nil })
	if err == nil || !strings.Contains(err.Error(), "absent") || errors.Is(err, context.Canceled) {
		t.Errorf("Save: %v", err)
	}
}

// locks returns the whole lock files of a repository in a directory.
func locks(r Repository) []string {
	found, _ := filepath.Glob(filepath.Join(r.Location, "locks", strings.Repeat("?", 64))) // the pattern is well formed
	return found
}

func TestOnlyTheLocksOfLivingProcessesCount(t *testing.T) {
	t.Parallel()
	r := made(t, "")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	awaitLock := func() {
		for len(locks(r)) == 0 {
			if !pause.For(ctx, time.Millisecond) {
				t.Fatal("restic takes no lock")
			}
		}
	}
	for len(locks(r)) == 0 { // it may end before it is killed
		forget, err := r.command(ctx, "forget", "--keep-last", "1")
		if err != nil {
			t.Fatal(err)
		}
		if err := forget.Start(); err != nil {
			t.Fatal(err)
		}
		awaitLock()
		_, _ = forget.Process.Kill(), forget.Wait()
	}
	b := hostops.Backup{SizeBytes: 1 << 20, Time: time.Now()}
	first, _, err := r.Save(ctx, b, func(context.Context, io.WriterAt) error { return nil })
	if err != nil {
		t.Fatalf("Save after a killed forget: %v", err)
	}
	second, _, err := r.Save(ctx, b, func(context.Context, io.WriterAt) error {
		awaitLock()
		if err := r.Forget(ctx, []string{first}); err == nil || strings.Contains(err.Error(), ".go:") {
			t.Errorf("Forget beside a backup: %v", err)
		}
		return nil
	})
	if err := errors.Join(err, r.Forget(ctx, []string{first})); err != nil {
		t.Fatal(err)
	}
	if all, err := r.List(ctx, ""); err != nil || len(all) != 1 || !strings.HasPrefix(all[0].ID, second) {
		t.Errorf("it has %+v, want only %s: %v", all, second, err)
	}
}
