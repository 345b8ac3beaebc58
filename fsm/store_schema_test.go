package fsm

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"testing"
)

// declaredTables returns the values of this package's constants of the type table[…].
func declaredTables(t *testing.T) (names []string) {
	for _, file := range sources(t, ".") {
		src, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(src) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok {
				continue
			}
			generic, ok := spec.Type.(*ast.IndexExpr)
			if !ok {
				continue
			}
			if of, ok := generic.X.(*ast.Ident); !ok || of.Name != "table" {
				continue
			}
			for _, value := range spec.Values {
				text, ok := value.(*ast.BasicLit)
				if !ok {
					t.Fatalf("%s: the name of %s is no literal", file, spec.Names[0])
				}
				name, _ := strconv.Unquote(text.Value)
				names = append(names, name)
			}
		}
	}
	return names
}

func TestEveryTableIsRegistered(t *testing.T) {
	declared := declaredTables(t)
	for _, name := range declared {
		if !slices.ContainsFunc(tables, func(o *tableInfo) bool { return o.name == name }) {
			t.Errorf("table %s is not registered: call registerTable beside its name", name)
		}
	}
	if len(declared) != len(tables) {
		t.Errorf("%d tables are registered, and constants name %d: %v", len(tables), len(declared), declared)
	}
}

// TestTablesTakeTheNextPlaceAndFormat keeps the tables of each snapshot format at the beginning of the next.
func TestTablesTakeTheNextPlaceAndFormat(t *testing.T) {
	place, format := 0, snapshotFormatMin
	for _, o := range tables {
		if o.derived {
			if o.place != 0 || o.since != 0 {
				t.Errorf("table %s is derived, and has place %d since format %d", o.name, o.place, o.since)
			}
			continue
		}
		if o.place != place+1 || o.since != format && o.since != format+1 {
			t.Fatalf("table %s has place %d since format %d: want place %d, and format %d or %d", o.name, o.place, o.since, place+1, format, format+1)
		}
		place, format = o.place, o.since
	}
}

// TestReleasedSnapshotFormatsKeepTheirTables has a line for each format that a release writes.
func TestReleasedSnapshotFormatsKeepTheirTables(t *testing.T) {
	var want []string
	for i, added := range [][]string{
		{"state", "meta", "hosts", "reports", "objects", "touched", "reservations", "volumes", "leases", "images", "rolls", "tokens", "keys", "events", "series", "holds"},
		{"datavolumes"},
		{"addedrolls"},
		{"forgotten"},
		{"projects", "people", "members", "sessions", "invitations", "ledger", "keyring", "hostpins", "approvals", "links", "mailcounts", "addresses", "transfers", "bars", "refusals"},
		{"projectnames", "personreviews", "prices"},
		{"peerbars", "uids", "gonehomes", "personbars", "imageupdates", "inventories", "jobrecords"},
	} {
		want = append(want, added...)
		var got []string
		for _, o := range tablesOf(snapshotFormatMin + i) {
			got = append(got, o.name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("snapshot format %d has the tables %v, want %v: a new table needs a new format", snapshotFormatMin+i, got, want)
		}
	}
}
