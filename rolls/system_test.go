package rolls

import (
	"slices"
	"strings"
	"testing"
)

func TestPackagesAndDigestFollowTheSystem(t *testing.T) {
	r := mustLoad(t, `{name: db, version: "1", description: d, apply: {"*": {packages: [sql], packagesOn: {debian-12: [pg-15], debian-13: [pg-17]}}}}`, nil)
	digests := map[string]bool{}
	for system, want := range map[System]string{Debian12: "pg-15 sql", Debian13: "pg-17 sql"} {
		recipe := Recipe{Appliance: ApplianceWorker, Rolls: []*Roll{r}}.On(system)
		var got []string
		for _, e := range recipe.Packages() {
			got = append(got, e.Name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("packages on %s: %v, want %s", system, got, want)
		}
		digests[recipe.Digest()] = true
	}
	if len(digests) != 2 {
		t.Error("both systems have one recipe")
	}
}

func TestRollsNameOnlyKnownSystems(t *testing.T) {
	for body, field := range map[string]string{
		`systems: [rocky-9], apply: {"*": {}}`:                                     "systems[0]",
		`apply: {"*": {packagesOn: {trixie: [make]}}}`:                             "apply.*.packagesOn",
		`systems: [debian-13], apply: {"*": {packagesOn: {debian-12: [make]}}}`:    "apply.*.packagesOn",
		`apply: {worker: {packagesOn: {debian-13: [make, Not A Package's Name]}}}`: "apply.worker.packagesOn.debian-13[1]",
	} {
		_, err := Load(dir(`{name: x, version: "1", description: d, `+body+`}`, nil), "r")
		if faults := Faults(err); len(faults) != 1 || faults[0].Field != field {
			t.Errorf("%s: %v, want a fault of %s", body, err, field)
		}
	}
}

func TestRollWorksWhereAllThatItRequiresWork(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	c = c.With(simple("graphs", "1", "ganglia"))
	for ref, want := range map[string][]System{"slurm": Systems(), "slurm@1.2": {Debian12}, "graphs": {Debian12}} {
		r, err := c.Get(ref)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.SystemsOf(r); !slices.Equal(got, want) {
			t.Errorf("%s works on %v, want %v", ref, got, want)
		}
	}
}

func TestSourcesAreRewrittenForTheSystem(t *testing.T) {
	for name, tc := range map[string]struct{ lines, want []string }{
		"another release": {
			[]string{"deb http://m/debian bookworm main", "deb [arch=amd64 signed-by=/k.gpg] http://m/s bookworm-security main contrib", "deb http://own/ ./"},
			[]string{"deb http://m/debian trixie main", "deb [arch=amd64 signed-by=/k.gpg] http://m/s trixie-security main contrib", "deb http://own/ ./"}},
		"lines of its own": {
			[]string{"deb http://old/ bookworm main", "deb http://new/ trixie main"},
			[]string{"deb http://new/ trixie main"}},
		"an alias": {[]string{"deb http://m/ stable main", "deb http://m/ bookworm main"}, []string{"deb http://m/ trixie main"}},
		"an alias beside another suite": {
			[]string{"deb http://m/ stable main", "deb http://s/ trixie-security main"},
			[]string{"deb http://m/ trixie main", "deb http://s/ trixie-security main"}},
		"a later release": {
			[]string{"deb http://m/ forky main", "deb http://s/ testing-security main"},
			[]string{"deb http://m/ trixie main", "deb http://s/ trixie-security main"}},
		"later ones beside its own": {
			[]string{"deb http://m/ trixie main", "deb http://m/ sid main", "deb http://m/ forky-backports main"},
			[]string{"deb http://m/ trixie main"}},
		"a site's own testing": {
			[]string{"deb http://m/ trixie main", "deb [signed-by=/k.gpg] http://own/ testing main", "deb [trusted=yes] http://own/ unstable main"},
			[]string{"deb http://m/ trixie main", "deb [signed-by=/k.gpg] http://own/ testing main", "deb [trusted=yes] http://own/ unstable main"}},
		"not Debian's": {[]string{"deb http://m/bookworm nodistro main"}, []string{"deb http://m/bookworm nodistro main"}},
	} {
		if got := SourcesFor(tc.lines, Debian13); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}
