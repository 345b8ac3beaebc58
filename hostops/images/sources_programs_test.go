//go:build programs

package images

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/rolls"
)

func TestArchiveFetchesTheListsOfAnotherSystem(t *testing.T) {
	mirror := t.TempDir()
	writeFile(t, filepath.Join(mirror, "Packages"), packagesFile)
	as := NewArchives(Config{CacheDir: t.TempDir(), Sources: []string{"deb [trusted=yes] copy:" + mirror + " ./"}})
	problems, err := as.Check(t.Context(), recipeOf(nil, "gfortran", "gfortram").On(rolls.Debian13))
	if err != nil || len(problems) != 1 || problems[0].Want != "perhaps gfortran" {
		t.Errorf("problems %+v, %v; want gfortram alone", problems, err)
	}
}

// useSources gives apt these files in place of the machine's sources.
func useSources(t *testing.T, files map[string]string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		writeFile(t, filepath.Join(dir, name), text)
	}
	conf := filepath.Join(t.TempDir(), "apt.conf")
	writeFile(t, conf, `Dir::Etc::sourcelist "/dev/null"; Dir::Etc::sourceparts "`+dir+`";`+"\n")
	t.Setenv("APT_CONFIG", conf)
}

func TestAVendorsRepositoryIsNoMirrorOfDebian(t *testing.T) {
	useSources(t, map[string]string{
		"a.list": "# a comment\n\ndeb http://plain.example.org/ bookworm main\ndeb [arch=amd64 signed-by=/etc/apt/keyrings/a.asc] http://a.example.com/ bookworm stable\n",
		"b.sources": `# a comment

Types: deb
# another
URIs: http://b.example.com/
Suites: bookworm
Components: main
Signed-By: /usr/share/keyrings/b.gpg


Types: deb
URIs: http://signed.example.org/
Suites: bookworm-security
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.pgp
`})
	got, err := Mirrors(t.Context(), rolls.Debian13)
	want := []string{"deb http://plain.example.org/ trixie main", "deb http://signed.example.org/ trixie-security main"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v, want %q", got, err, want)
	}
}

func TestAnotherDistributionsArchiveIsNoSource(t *testing.T) {
	useSources(t, map[string]string{"a.list": "deb http://archive.example.com/ubuntu/ noble main\n"})
	if _, err := Mirrors(t.Context(), rolls.Debian13); !errors.Is(err, ErrNoSources) {
		t.Errorf("%v, want ErrNoSources", err)
	}
}

func TestAPackageIsFetchedWithoutWhatItDependsOn(t *testing.T) {
	mirror := t.TempDir()
	writeFile(t, filepath.Join(mirror, "lab.deb"), "content")
	digest, _ := fileDigest(filepath.Join(mirror, "lab.deb"))
	writeFile(t, filepath.Join(mirror, "Packages"), "Package: lab\nVersion: 1:4+ds~1\nArchitecture: all\nDepends: absent\nFilename: ./lab.deb\nSize: 7\nSHA256: "+digest+"\nDescription: d\n")
	p, err := Config{Sources: []string{"deb [trusted=yes] copy:" + mirror + " ./"}}.origin(rolls.Debian13).pool(t.Context(), t.TempDir())
	if err == nil {
		err = p.update(t.Context(), func(string) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	if q, err := p.fetchAlone(t.Context(), "lab"); err != nil || q.SHA256 != digest {
		t.Errorf("%+v, %v", q, err)
	}
}

func TestADeadMirrorIsAFaultUntilItAnswersAgain(t *testing.T) {
	index := filepath.Join(t.TempDir(), "Packages")
	writeFile(t, index, packagesFile)
	s := openStore(t)
	s.cfg.Sources = []string{"deb [trusted=yes] copy:" + filepath.Dir(index) + " ./"}
	b := &builder{store: s, recipe: recipeOf(nil).On(rolls.Debian13), progress: func(string) {}}
	if err := b.openPool(t.Context()); err != nil || len(s.SourceFaults()) > 0 {
		t.Fatalf("with a mirror: %v, %v", s.SourceFaults(), err)
	}
	if err := errors.Join(os.Remove(index), b.openPool(t.Context())); err != nil {
		t.Fatal(err)
	}
	if s.retrySources(t.Context(), rolls.Debian13) == nil {
		t.Error("the dead mirror is read")
	}
	if faults := s.SourceFaults(); len(faults) != 1 || !strings.Contains(faults[0].Reason, filepath.Dir(index)) {
		t.Errorf("faults %+v, want one that names the mirror", faults)
	}
	writeFile(t, index, packagesFile)
	if err := s.retrySources(t.Context(), rolls.Debian13); err != nil || len(s.SourceFaults()) > 0 {
		t.Errorf("the mirror is back: %v, %v", s.SourceFaults(), err)
	}
}
