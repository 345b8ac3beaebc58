package images

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"vcn/rolls"
)

func TestOnlyTheNewestBaseKeepsManualPages(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	files := []string{"doc/a/changelog.gz", "doc/a/copyright", "doc/a/examples/in.txt", "info/a.gz", "locale/de/a.mo", "man/de/man1/a.1.gz", "man/man1/a.1.gz"}
	for ref, want := range map[string][]string{
		"base":     {"doc/a/copyright", "doc/a/examples/in.txt", "man/man1/a.1.gz"},
		"base@1.2": {"doc/a/copyright"}, // released: its images stay as they were
	} {
		base, err := catalog.Get(ref)
		if err != nil {
			t.Fatal(err)
		}
		root := t.TempDir()
		for _, f := range append([]string{"../../etc/dpkg/dpkg.cfg.d/99mmdebstrap"}, files...) {
			f = filepath.Join(root, "usr/share", f)
			if os.MkdirAll(filepath.Dir(f), 0o755) != nil || os.WriteFile(f, nil, 0o644) != nil {
				t.Fatalf("cannot make %s", f)
			}
		}
		hook := pruneHook(base.Apply[rolls.AnyAppliance].Packages)
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", hook, "hook", root).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", ref, err, out)
		}
		got := slices.DeleteFunc(slices.Clone(files), func(f string) bool {
			_, err := os.Stat(filepath.Join(root, "usr/share", f))
			return err != nil
		})
		if !slices.Equal(got, want) {
			t.Errorf("%s keeps %v, want %v", ref, got, want)
		}
	}
}
