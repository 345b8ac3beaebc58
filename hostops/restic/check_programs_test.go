//go:build programs

package restic

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/hostops/hosttest"
)

const diskBytes = 2 << 20

func diskOf(volume string) []byte {
	disk := make([]byte, diskBytes)
	_, _ = rand.NewChaCha8([32]byte{volume[0]}).Read(disk) // it never fails
	return disk
}

func backUp(t *testing.T, r Repository, volume string) string {
	t.Helper()
	b := hostops.Backup{Project: "lab", Volume: volume, SizeBytes: diskBytes, Time: time.Now()}
	id, _, err := r.Save(t.Context(), b, hosttest.Disk{Data: diskOf(volume), Offsets: []int64{0}})
	if err != nil {
		t.Fatal(err)
	}
	return id[:shortID]
}

func restore(t *testing.T, r Repository, id string) ([]byte, error) {
	disk := make([]byte, diskBytes)
	err := r.Load(t.Context(), id, extents.WriterAt(func(b []byte, at int64) (int, error) { return copy(disk[at:], b), nil }))
	return disk, err
}

// flipBit damages the pack with the data of the only backup, or the one with its tree. It returns the pack's id.
func flipBit(t *testing.T, r Repository, ofTree bool) string {
	packs, _ := filepath.Glob(filepath.Join(r.Location, "data", "*", "*")) // the pattern is well formed
	for _, path := range packs {
		pack, err := os.ReadFile(path)
		if err == nil && len(pack) < 4096 != ofTree {
			continue
		} else if err == nil {
			pack[40] ^= 1
			err = errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, pack, 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
		return filepath.Base(path)
	}
	t.Fatalf("no such pack among %v", packs)
	return ""
}

func check(t *testing.T, r Repository, s hostops.CheckSpec) hostops.Damage {
	t.Helper()
	found, err := r.Check(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// followManual runs the block of commands in the page on backups that begins with a comment. It returns their directory.
func followManual(t *testing.T, r Repository, comment string, words *strings.Replacer) string {
	manual, err := os.ReadFile("../../docs/howto/backups.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)# " + comment + ".*?```").Find(manual)
	if block == nil {
		t.Fatalf("the manual has no commands after %q", comment)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", words.Replace(strings.TrimSuffix(string(block), "```")))
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "RESTIC_REPOSITORY="+r.Location, "RESTIC_PASSWORD_FILE="+r.PasswordFile, "RESTIC_CACHE_DIR="+r.CacheDir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", block, err, out)
	}
	return cmd.Dir
}

// repair removes a pack in the manual's way for the restic that is installed.
func repair(t *testing.T, r Repository, pack string) {
	comment := "restic 0.17 and later"
	if version, _ := r.output(t.Context(), "version"); regexp.MustCompile(`^restic 0\.1[0-6]\.`).Match(version) {
		comment = "any restic"
	}
	followManual(t, r, comment, strings.NewReplacer("PACK", pack, "/srv/backups", r.Location))
}

func TestTheManualCuresAFlippedBitThatTheCheckHasFound_Slow(t *testing.T) {
	t.Parallel()
	r := emptyRepository(t)
	hit := backUp(t, r, "course")
	pack := flipBit(t, r, false)
	spared := backUp(t, r, "results")

	found := check(t, r, hostops.CheckSpec{Part: 1, Parts: 1})
	if !slices.Equal(found.Packs, []string{pack}) || !slices.Equal(found.Backups, []string{hit}) || !slices.Equal(found.Volumes, []string{"lab/course"}) || found.Partial {
		t.Fatalf("the check finds %+v, want pack %s and backup %s", found, pack, hit)
	}
	for id, want := range map[string]bool{backUp(t, r, "course"): true, spared: false} {
		if needs, err := r.Needs(t.Context(), id, found.Packs); needs != want || err != nil {
			t.Errorf("backup %s needs the pack: %t, %v", id, needs, err)
		}
	}
	if _, err := restore(t, r, hit); !errors.Is(err, hostops.ErrDamaged) {
		t.Errorf("the restore of the damaged backup: %v", err)
	}

	repair(t, r, pack)
	if left := check(t, r, hostops.CheckSpec{Suspects: found.Packs}); len(left.Packs) > 0 || !slices.Contains(left.Backups, hit) || slices.Contains(left.Backups, spared) {
		t.Errorf("after the repair the check finds %+v", left)
	}
	next := backUp(t, r, "course")
	if needs, err := r.Needs(t.Context(), next, found.Packs); needs || err != nil {
		t.Errorf("the next backup needs the removed pack: %t, %v", needs, err)
	}
	for _, id := range []string{next, hit} { // the next backup has brought the lost data back
		if disk, err := restore(t, r, id); err != nil || !bytes.Equal(disk, diskOf("course")) {
			t.Errorf("after the cure, backup %s is not restored: %v", id, err)
		}
	}
	if left := check(t, r, hostops.CheckSpec{Part: 1, Parts: 1}); left.Cause != "" {
		t.Errorf("after the cure the check finds %+v", left)
	}
}

func TestKnownDamageIsFoundAgainOutsideThePartUntilItsBackupIsForgotten_Slow(t *testing.T) {
	t.Parallel()
	r := emptyRepository(t)
	hit := backUp(t, r, "course")
	pack := flipBit(t, r, true)
	if found := check(t, r, hostops.CheckSpec{Suspects: []string{pack}}); !slices.Equal(found.Packs, []string{pack}) || !slices.Equal(found.Backups, []string{hit}) {
		t.Fatalf("the check finds %+v, want pack %s and backup %s", found, pack, hit)
	}
	repair(t, r, pack)
	followManual(t, r, "the backups that stay damaged", strings.NewReplacer("BACKUP", hit))
	if left := check(t, r, hostops.CheckSpec{Suspects: []string{pack}}); left.Cause != "" {
		t.Errorf("after the cure the check finds %+v", left)
	}
}

func TestACheckRunsBesideABackup(t *testing.T) {
	t.Parallel()
	r := emptyRepository(t)
	_, _, err := r.Save(t.Context(), hostops.Backup{SizeBytes: 1 << 20, Time: time.Now()}, hosttest.SampleDisk(func() error {
		for len(locks(r)) == 0 && t.Context().Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		if found := check(t, r, hostops.CheckSpec{Part: 2, Parts: 3}); found.Cause != "" {
			t.Errorf("it finds %+v", found)
		}
		return nil
	}))
	if err != nil {
		t.Error(err)
	}
}

func TestARepositoryThatIsAwayIsNotCalledDamaged(t *testing.T) {
	t.Parallel()
	r := Repository{Location: filepath.Join(t.TempDir(), "absent"), PasswordFile: "check.go", CacheDir: t.TempDir()}
	if found, err := r.Check(t.Context(), hostops.CheckSpec{Part: 1, Parts: 1}); err == nil || found.Cause != "" {
		t.Errorf("it finds %+v, %v", found, err)
	}
}
