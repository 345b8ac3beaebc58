package images

import (
	"path/filepath"
	"slices"
	"testing"

	"vcn/rolls"
)

func TestSourcesAreThoseThatNodesCanUse(t *testing.T) {
	got := parseTargets(`http://deb.example.org/debian/ bookworm main $(SIGNED_BY)
http://deb.example.org/debian/ bookworm contrib $(SIGNED_BY)
http://deb.example.org/debian/ bookworm main $(SIGNED_BY)
http://deb.example.org/debian/ bookworm-updates main /usr/share/keyrings/debian-archive-keyring.gpg
https://download.example.com/linux/ bookworm stable /etc/apt/keyrings/other.asc
https://user:secret@apt.example.com/ bookworm main $(SIGNED_BY)
file:/srv/repository/ bookworm main $(SIGNED_BY)
https://flat.example.com/ ./ $(COMPONENT) $(SIGNED_BY)
`)
	want := []string{
		"deb http://deb.example.org/debian/ bookworm main contrib",
		"deb http://deb.example.org/debian/ bookworm-updates main",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestOtherSystemsUseOnlyMirrorsOfDebian(t *testing.T) {
	got := mirrors(`http://deb.example.org/debian/ bookworm main $(SIGNED_BY)
http://deb.example.org/debian/ bookworm-backports main $(SIGNED_BY)
file:/srv/security/ bookworm-security main /usr/share/keyrings/debian-archive-keyring.gpg
https://download.example.com/linux/ bookworm stable /etc/apt/keyrings/other.asc
http://archive.example.com/ubuntu/ noble main $(SIGNED_BY)
`)
	want := []string{"deb http://deb.example.org/debian/ bookworm main", "deb file:/srv/security/ bookworm-security main"}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestArchiveFetchesTheListsOfAnotherSystem(t *testing.T) {
	mirror := t.TempDir()
	writeFile(t, filepath.Join(mirror, "Packages"), packagesFile)
	as := NewArchives(Config{CacheDir: t.TempDir(), Sources: []string{"deb [trusted=yes] copy:" + mirror + " ./"}})
	problems, err := as.Check(t.Context(), recipeOf(nil, "gfortran", "gfortram").On(rolls.Debian13))
	if err != nil || len(problems) != 1 || problems[0].Want != "perhaps gfortran" {
		t.Errorf("problems %+v, %v; want gfortram alone", problems, err)
	}
}
