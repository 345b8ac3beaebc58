//go:build programs

package restic

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net/http"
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

// cheapKey is what "restic init" writes, with the password "secret" and a key whose scrypt has N = 128. The key that
// restic makes costs each command half a second of CPU time.
var cheapKey = os.DirFS("testdata/empty")

// repositoryAt returns a repository that is still to be made: a directory, or at the location that is given.
func repositoryAt(t testing.TB, location string) Repository {
	dir := t.TempDir()
	r := Repository{Location: location, PasswordFile: filepath.Join(dir, "password"), EnvironmentFile: filepath.Join(dir, "environment"), CacheDir: filepath.Join(dir, "cache")}
	if location == "" {
		r.Location = filepath.Join(dir, "repository")
	}
	err := errors.Join(os.WriteFile(r.PasswordFile, []byte("secret"), 0o600),
		os.WriteFile(r.EnvironmentFile, []byte("# of the bucket\r\nexport AWS_ACCESS_KEY_ID=\"key\"\r\nAWS_SECRET_ACCESS_KEY=secret\r\n"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// made returns a repository that restic has made.
func made(t testing.TB, location string) Repository {
	r := repositoryAt(t, location)
	if _, err := r.output(t.Context(), "init"); err != nil {
		t.Fatal(err)
	}
	return r
}

// emptyRepository returns a directory with a copy of cheapKey.
func emptyRepository(t *testing.T) Repository {
	r := repositoryAt(t, "")
	if err := os.CopyFS(r.Location, cheapKey); err != nil {
		t.Fatal(err)
	}
	return r
}

// emptyBucket returns the location of a copy of cheapKey on a server for S3.
func emptyBucket(t *testing.T) string {
	store := s3mem.New()
	if err := store.CreateBucket("backups"); err != nil {
		t.Fatal(err)
	}
	err := fs.WalkDir(cheapKey, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(cheapKey, name)
		if err != nil {
			return err
		}
		_, err = store.PutObject("backups", name, map[string]string{"Last-Modified": time.Now().UTC().Format(http.TimeFormat)}, bytes.NewReader(content), int64(len(content)), nil)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(server.Close)
	return "s3:" + server.URL + "/backups"
}

func TestARepositoryOnS3KeepsTheContract(t *testing.T) {
	t.Parallel()
	hosttest.TestBackups(t, repositoryAt(t, emptyBucket(t)))
}

func TestARepositoryThatIsNotThereIsNamedInTheError(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := Repository{Location: filepath.Join(dir, "absent"), PasswordFile: filepath.Join(dir, "password"), CacheDir: t.TempDir()}
	if err := os.WriteFile(r.PasswordFile, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, err := r.Save(t.Context(), hostops.Backup{SizeBytes: 1 << 30}, hosttest.SampleDisk(nil))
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
	r := emptyRepository(t)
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
	first, _, err := r.Save(ctx, b, hosttest.SampleDisk(nil))
	if err != nil {
		t.Fatalf("Save after a killed forget: %v", err)
	}
	second, _, err := r.Save(ctx, b, hosttest.SampleDisk(func() error {
		awaitLock()
		if err := r.Forget(ctx, []string{first}); err == nil || strings.Contains(err.Error(), ".go:") {
			t.Errorf("Forget beside a backup: %v", err)
		}
		return nil
	}))
	if err := errors.Join(err, r.Forget(ctx, []string{first})); err != nil {
		t.Fatal(err)
	}
	if all, err := r.List(ctx, ""); err != nil || len(all) != 1 || !strings.HasPrefix(all[0].ID, second) {
		t.Errorf("it has %+v, want only %s: %v", all, second, err)
	}
}
