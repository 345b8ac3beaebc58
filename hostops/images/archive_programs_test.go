//go:build programs

package images

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/rolls"
)

// packagesFile is a small package source.
const packagesFile = `Package: base
Version: 1
Architecture: amd64
Priority: required
Essential: yes
Filename: base.deb
Size: 1
SHA256: 00
Description: what every system has

Package: apt
Version: 1
Architecture: amd64
Filename: apt.deb
Size: 1
SHA256: 00
Description: installs packages

Package: gfortran
Version: 4:12.2.0-3
Architecture: amd64
Provides: fortran-compiler
Installed-Size: 16
Filename: gfortran.deb
Size: 1
SHA256: 00
Description: GNU Fortran 95 compiler

Package: python3-numpy
Version: 1.24
Architecture: amd64
Installed-Size: 20
Filename: numpy.deb
Size: 1
SHA256: 00
Description: fast arrays (C++ and Fortran inside)

Package: f2j
Version: 1
Architecture: amd64
Filename: f2j.deb
Size: 1
SHA256: 00
Description: Fortran to Java compiler

Package: openmpi-bin
Version: 4
Architecture: amd64
Filename: openmpi.deb
Size: 1
SHA256: 00
Description: message passing

Package: openhpi
Version: 3
Architecture: amd64
Filename: openhpi.deb
Size: 1
SHA256: 00
Description: health of machines

Package: postfix
Version: 3
Architecture: amd64
Filename: postfix.deb
Size: 1
SHA256: 00
Description: mail server

Package: exim4
Version: 4
Architecture: amd64
Conflicts: postfix
Filename: exim4.deb
Size: 1
SHA256: 00
Description: mail server

Package: broken
Version: 4
Architecture: amd64
Depends: nowhere
Filename: broken.deb
Size: 1
SHA256: 00
Description: wants what is not there
`

// archive returns an archive of the given source alone, and the directory of its lists.
func archive(t *testing.T, source string) (*Archive, string) {
	t.Helper()
	dir := t.TempDir()
	a := newArchive(filepath.Join(dir, "cache"), origin{configured: []string{"deb [trusted=yes] http://127.0.0.1/repo ./"}})
	a.host = filepath.Join(dir, "lists")
	for _, d := range []string{a.host, filepath.Join(a.host, "partial"), a.cache} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	writeFile(t, filepath.Join(a.host, "127.0.0.1_repo_._Packages"), source)
	return a, a.host
}

func TestCheckSaysWhatIsWrongWithPackages(t *testing.T) {
	a, _ := archive(t, packagesFile)
	for name, tc := range map[string]struct {
		beside, extra []string
		blamed        []string
		says          string
	}{
		"all is well":           {nil, []string{"gfortran", "python3-numpy"}, nil, ""},
		"a letter is missing":   {nil, []string{"gfortan"}, []string{"gfortan"}, "no such package: gfortan: want perhaps gfortran"},
		"a part of a name":      {nil, []string{"numpy"}, []string{"numpy"}, "want perhaps python3-numpy"},
		"a part before a typo":  {nil, []string{"openmpi"}, []string{"openmpi"}, "want perhaps openmpi-bin or openhpi"},
		"two are wrong":         {nil, []string{"gfortan", "zzzzzzz"}, []string{"gfortan", "zzzzzzz"}, "gfortran"},
		"nothing is near":       {nil, []string{"zzzzzzz"}, []string{"zzzzzzz"}, "want a package that the hosts' package sources have"},
		"a virtual name":        {nil, []string{"fortran-compiler"}, []string{"fortran-compiler"}, "want one of the packages that provide it: gfortran"},
		"they conflict":         {nil, []string{"exim4", "postfix"}, []string{"exim4"}, "exim4 does not go with postfix"},
		"it conflicts with one": {[]string{"exim4"}, []string{"postfix"}, []string{"postfix"}, "exim4 does not go with postfix"},
		"it needs what is not":  {nil, []string{"broken"}, []string{"broken"}, "broken needs nowhere, which cannot be installed"},
	} {
		t.Run(name, func(t *testing.T) {
			for range 2 { // the second answer is a remembered one
				problems, err := a.Check(t.Context(), recipeOf(tc.beside, tc.extra...))
				if err != nil {
					t.Fatal(err)
				}
				var blamed []string
				for _, p := range problems {
					blamed = append(blamed, p.Name)
				}
				if !slices.Equal(blamed, tc.blamed) || len(problems) > 0 && !strings.Contains(problems[0].Detail+": want "+problems[0].Want, tc.says) {
					t.Errorf("got %+v, want %v blamed, with %q", problems, tc.blamed, tc.says)
				}
			}
		})
	}
}

func TestCheckFollowsNewLists(t *testing.T) {
	a, lists := archive(t, packagesFile)
	check := func(name string) int {
		t.Helper()
		problems, err := a.Check(t.Context(), recipeOf(nil, name))
		if err != nil {
			t.Fatal(err)
		}
		return len(problems)
	}
	if check("octave") == 0 {
		t.Fatal("octave passes before any source has it")
	}
	built := filepath.Join(a.cache, "apt", "lists") // a build fetched newer ones
	if err := os.MkdirAll(filepath.Join(built, "partial"), 0o755); err != nil {
		t.Fatal(err)
	}
	more := packagesFile + "\nPackage: octave\nVersion: 7\nArchitecture: amd64\nFilename: o.deb\nSize: 1\nSHA256: 00\nDescription: numbers\n"
	writeFile(t, filepath.Join(built, "127.0.0.1_repo_._Packages"), more)
	later := time.Now().Add(time.Hour)
	if err := os.Chtimes(built, later, later); err != nil {
		t.Fatal(err)
	}
	if check("octave") != 0 {
		t.Error("octave is unknown, although the lists of the last build have it")
	}
	if err := os.Chtimes(lists, later.Add(time.Hour), later.Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	if check("octave") == 0 {
		t.Error("octave passes, although the newest lists do not have it")
	}
}

func TestSearchFindsPackagesBestFirst(t *testing.T) {
	a, _ := archive(t, packagesFile)
	for words, want := range map[string]string{
		"fortran":          "gfortran f2j python3-numpy",
		"fortran compiler": "gfortran f2j",
		"Fortran arrays":   "python3-numpy",
		"c++":              "python3-numpy",
		"-o":               "",
		"mail server":      "exim4 postfix",
	} {
		found, err := a.Search(t.Context(), words, 10)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, f := range found {
			names = append(names, f.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%q: found %q, want %q", words, got, want)
		}
	}
	found, err := a.Search(t.Context(), "fortran", 1)
	want := Found{Name: "gfortran", Version: "4:12.2.0-3", Description: "GNU Fortran 95 compiler", SizeBytes: 16 << 10}
	if err != nil || len(found) != 1 || found[0] != want {
		t.Errorf("got %+v, %v, want %+v", found, err, want)
	}
}

func TestPackagesOfRAreFoundByTheNamesThatPeopleKnow(t *testing.T) {
	var source strings.Builder
	for _, name := range []string{"rar", "tar", "r-base", "r-bioc-deseq2", "deseq2-doc", "r-cran-vegan"} {
		source.WriteString("Package: " + name + "\nVersion: 1\nArchitecture: amd64\nFilename: x.deb\nSize: 1\nDescription: a package\n\n")
	}
	a, _ := archive(t, source.String())
	for words, want := range map[string]string{"R": "r-base", "r DESeq2": "r-bioc-deseq2", "r vegan": "r-cran-vegan"} {
		if found, err := a.Search(t.Context(), words, 1); err != nil || len(found) != 1 || found[0].Name != want {
			t.Errorf("%q finds %v first, want %s; error: %v", words, found, want, err)
		}
	}
	for name, want := range map[string]string{"deseq2": "r-bioc-deseq2", "r-vegan": "r-cran-vegan"} {
		if near := nearNames(name, a.names); len(near) == 0 || near[0] != want {
			t.Errorf("near %s are %v, want %s first", name, near, want)
		}
	}
}

func TestSizesCountWhatPackagesNeedOnce(t *testing.T) {
	const source = packagesFile + `
Package: mail
Version: 1
Architecture: amd64
Depends: base, postfix | exim4, common
Installed-Size: 100
Filename: mail.deb
Size: 1
SHA256: 00
Description: mail

Package: common
Version: 1
Architecture: amd64
Depends: fortran-compiler
Installed-Size: 10
Filename: common.deb
Size: 1
SHA256: 00
Description: what several need
`
	a, _ := archive(t, source)
	recipe := func(packages ...string) rolls.Recipe {
		return rolls.Recipe{Appliance: "worker", Extra: packages}
	}
	got, err := a.Sizes(t.Context(), []rolls.Recipe{recipe(), recipe("common"), recipe("mail", "common"), recipe("no-such-package", "python3-numpy")})
	if want := []int64{0, 26 << 10, 126 << 10, 20 << 10}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the sizes are %d, want %d: %v", got, want, err)
	}
}
