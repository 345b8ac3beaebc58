package reference

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/rolls"
)

// The parts of docs/software.md that are written here stand between these lines.
const (
	partBegin = "<!-- %s: written by make update -->\n"
	partEnd   = "<!-- end -->\n"
)

func TestSoftwarePageIsFresh(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join("..", "..", "docs", "software.md")
	committed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	page := string(committed)
	for name, text := range map[string]string{"rolls": rollTable(t, catalog), "sizes": sizeTable(t, catalog), "htcondor": exampleRoll(t, catalog, "htcondor")} {
		before, rest, ok := strings.Cut(page, fmt.Sprintf(partBegin, name))
		_, after, closed := strings.Cut(rest, partEnd)
		if !ok || !closed {
			t.Fatalf("docs/software.md has no part %q", name)
		}
		page = before + fmt.Sprintf(partBegin, name) + text + partEnd + after
	}
	keepFresh(t, file, page)
}

// keepFresh compares a file with what it should hold. With -update it writes that.
func keepFresh(t *testing.T, file, page string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if committed, err := os.ReadFile(file); err != nil || string(committed) != page {
		t.Errorf("docs/%s is stale: make update", filepath.Base(file))
	}
}

// rollTable lists the newest version of each built-in roll, with its packages.
func rollTable(t *testing.T, catalog *rolls.Catalog) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("| roll | what it brings | packages on every node | more on the frontend | more on workers |\n|---|---|---|---|---|\n")
	for _, name := range catalog.Names() {
		r, err := catalog.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		row := []string{"[`" + name + "`](builtin-rolls.md#" + name + ")", r.Description}
		for _, appliance := range []string{"*", rolls.ApplianceFrontend, rolls.ApplianceWorker} {
			packages := slices.Sorted(slices.Values(r.Apply[appliance].Packages))
			if name == "base" {
				packages = nil // Debian itself
			}
			row = append(row, strings.Join(packages, ", "))
		}
		fmt.Fprintf(&b, "| %s |\n", strings.Join(row, " | "))
	}
	return b.String()
}

// sizeTable says what each built-in roll adds to images and boots.
func sizeTable(t *testing.T, catalog *rolls.Catalog) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("| roll | frontend's image | worker's image | frontend's boot | worker's boot |\n|---|---|---|---|---|\n")
	for _, name := range catalog.Names() {
		r, err := catalog.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		frontend, ok := rolls.MeasuredCost(r.ID(), rolls.ApplianceFrontend)
		worker, _ := rolls.MeasuredCost(r.ID(), rolls.ApplianceWorker)
		if ok {
			fmt.Fprintf(&b, "| `%s` | %s | %s | %d s | %d s |\n", name, mib(frontend.Bytes), mib(worker.Bytes), frontend.BootSeconds, worker.BootSeconds)
		}
	}
	return b.String()
}

func mib(bytes int64) string {
	if bytes == 0 {
		return "0"
	}
	return fmt.Sprintf("%d MiB", bytes>>20)
}

// exampleRoll shows the files of a roll in testdata, which has to work with the built-in ones.
func exampleRoll(t *testing.T, catalog *rolls.Catalog, name string) string {
	t.Helper()
	r, err := rolls.Load(os.DirFS("testdata"), name)
	if err != nil {
		t.Fatal(err)
	}
	all := []*rolls.Roll{r}
	all = append(all, catalog.Rolls()...)
	with, err := rolls.NewCatalog(all...)
	if err != nil {
		t.Fatal(err)
	}
	for _, appliance := range []string{rolls.ApplianceFrontend, rolls.ApplianceWorker} {
		if _, err := with.Resolve([]string{name, "openmpi", "python", "modules"}, appliance); err != nil {
			t.Error(err)
		}
	}
	var b strings.Builder
	files := []string{"roll.yaml"}
	for f := range r.Files {
		if f != "roll.yaml" {
			files = append(files, f)
		}
	}
	slices.Sort(files[1:])
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join("testdata", name, f))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "\n`%s`:\n\n```\n%s```\n", f, text)
	}
	return b.String() + "\n"
}
