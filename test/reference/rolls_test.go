package reference

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"vcn/rolls"
)

const rollsIntro = `# Built-in rolls

<!-- written by make update, from each roll.yaml -->

This page lists the packages, services and files that each built-in roll adds to each kind of node.
[The guide to software](../howto/software.md) shows how to choose rolls for a cluster.
[The reference of rolls](rolls.md) explains the parts that the tables name.
`

func TestPageOfBuiltinRollsIsFresh(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.WriteString(rollsIntro)
	for _, name := range catalog.Names() {
		r, err := catalog.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		describeRoll(&b, r)
	}
	keepFresh(t, filepath.Join("..", "..", "docs", "reference", "builtin-rolls.md"), b.String())
}

func describeRoll(b *strings.Builder, r *rolls.Roll) {
	fmt.Fprintf(b, "\n## %s\n\nVersion %s: %s.\n\n| nodes | part | content |\n|---|---|---|\n", r.Name, r.Version, r.Description)
	nodes := "all"
	row := func(part string, items []string) {
		if len(items) > 0 {
			fmt.Fprintf(b, "| %s | %s | `%s` |\n", nodes, part, strings.ReplaceAll(strings.Join(items, "`, `"), "|", `\|`))
		}
	}
	row("works only on", r.Systems)
	row("requires", r.Requires)
	row("conflicts with", r.Conflicts)
	nodes = rolls.ApplianceFrontend
	for _, a := range r.Apps {
		row("web application", []string{a.Name})
	}
	for _, name := range r.Appliances() {
		a := r.Apply[name]
		alike := slices.DeleteFunc(r.Appliances(), func(other string) bool { return !reflect.DeepEqual(r.Apply[other], a) })
		if alike[0] != name {
			continue
		}
		nodes = strings.Replace(strings.Join(alike, ", "), rolls.AnyAppliance, "all", 1)
		row("packages", a.Packages)
		for _, s := range rolls.Systems() {
			row("packages on "+s.String(), a.PackagesOn[s.String()])
		}
		row("services", a.Enable)
		row("masked services", a.Disable)
		row("files of the image", pathsOf(a.Files, false))
		var abilities []string
		for _, ability := range a.Abilities {
			abilities = append(abilities, string(ability))
		}
		row("abilities", abilities)
		row("files of the seed", pathsOf(a.Seed, false))
		row("live files", pathsOf(a.Seed, true))
		row("scripts of the image", a.Scripts)
		row("scripts of the first boot", a.FirstRun)
		row("kept when it is renewed", a.Keep)
		row("ready when", a.Ready)
		row("after a change", a.Reload)
	}
}

func pathsOf(files []rolls.FileSpec, live bool) (paths []string) {
	for _, f := range files {
		if f.Live == live {
			paths = append(paths, f.Path)
		}
	}
	return paths
}
