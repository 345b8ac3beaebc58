//go:build programs

package images

import (
	"errors"
	"fmt"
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

func useDebian(t *testing.T, codename string) {
	old := osRelease
	t.Cleanup(func() { osRelease = old })
	osRelease = filepath.Join(t.TempDir(), "os-release")
	writeFile(t, osRelease, "VERSION_CODENAME="+codename+"\nID=debian\n")
}

func TestAHostWithALaterDebianGivesImagesAndNodesTheirOwnRelease(t *testing.T) {
	for _, c := range []struct{ codename, suite string }{{"forky", "forky"}, {"forky", "testing"}, {"unheard", "unheard"}} {
		useDebian(t, c.codename)
		useSources(t, map[string]string{"a.list": fmt.Sprintf("deb http://m.example.org/ %s main\ndeb http://s.example.org/ %[1]s-security main\n", c.suite)})
		want := []string{"deb http://m.example.org/ trixie main", "deb http://s.example.org/ trixie-security main"}
		if got, err := Mirrors(t.Context(), rolls.Debian13); err != nil || !slices.Equal(got, want) {
			t.Errorf("%v: images get %q, %v", c, got, err)
		}
		lines, err := Sources(t.Context())
		if got := rolls.SourcesFor(lines, rolls.Debian13); err != nil || !slices.Equal(got, want) {
			t.Errorf("%v: nodes get %q, %v", c, got, err)
		}
	}
}

// mirrorWith makes a repository in which each suite has one package, and returns its address.
func mirrorWith(t *testing.T, packages map[string]string) string {
	dir := t.TempDir()
	for suite, name := range packages {
		index := filepath.Join(dir, "dists", suite, "main", "binary-amd64")
		if err := os.MkdirAll(index, 0o755); err != nil {
			t.Fatal(err)
		}
		writeFile(t, filepath.Join(index, "Packages"), "Package: "+name+"\nVersion: 1\nArchitecture: all\nFilename: a.deb\nSize: 1\nDescription: d\n")
	}
	return "copy:" + dir
}

func TestAHostWhoseSourcesSayStableStaysWithItsRelease(t *testing.T) {
	useDebian(t, "trixie")
	debian := mirrorWith(t, map[string]string{"stable": "later", "trixie": "right", "stable-security": "later-fix", "trixie-security": "right-fix"})
	vendor := mirrorWith(t, map[string]string{"stable": "vendors"})
	for name, files := range map[string]map[string]string{
		"lines": {"a.list": fmt.Sprintf("deb [trusted=yes] %s stable main\ndeb [trusted=yes] %[1]s stable-security main\n", debian),
			"b.list": "deb [trusted=yes signed-by=/etc/apt/keyrings/v.asc] " + vendor + " stable main\n"},
		"stanzas": {"a.sources": "Types: deb\nURIs: " + debian + "\nSuites: stable stable-security\nComponents: main\nTrusted: yes\n\n" +
			"Types: deb\nURIs: " + vendor + "\nSuites: stable\nComponents: main\nTrusted: yes\nSigned-By: /etc/apt/keyrings/v.asc\n"},
		"a vendor without a key": {"a.list": fmt.Sprintf("deb [trusted=yes] %s trixie main\ndeb [trusted=yes] %[1]s stable-security main\n", debian),
			"b.list": "deb [trusted=yes] " + vendor + " stable main\n"},
	} {
		useSources(t, files)
		a := NewArchives(Config{CacheDir: t.TempDir()})[rolls.Debian13]
		leave, err := a.enter(t.Context())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		leave()
		if got := slices.Sorted(strings.FieldsSeq(a.names)); !slices.Equal(got, []string{"right", "right-fix", "vendors"}) {
			t.Errorf("%s: images can have %q", name, got)
		}
	}
}
