package structure

import (
	"go/ast"
	"slices"
	"testing"
)

// countingRooms count in calendar.Amounts, so that a new resource needs no new line in them.
var countingRooms = []string{"internal/calendar", "placement", "daemon/plan", "fsm", "fsm/model"}

// resourceFields name one resource each, in stored rows and in the API's types.
var resourceFields = []string{"CPUs", "MemoryBytes", "StorageBytes", "ReserveBytes"}

// converters are the files of countingRooms that may use resourceFields, and why.
var converters = map[string]string{
	"fsm/calendar_amounts.go":         "it converts stored rows",
	"daemon/plan/amounts.go":          "it converts the specification and the API's types",
	"fsm/model/amounts.go":            "it converts stored rows, with the rules of overhead and reserve that only memory has",
	"fsm/assignment.go":               "it tells the hypervisor a guest's size, and books nothing",
	"fsm/model/reservation_period.go": "it sums usage in stored fields, and books nothing",
	"fsm/reservation_period.go":       "it sums usage in stored fields, and books nothing",
}

func TestOnlyConvertersNameSingleResources(t *testing.T) {
	converts := map[string]bool{}
	for _, f := range parseTree(t) {
		if f.test || !slices.Contains(countingRooms, f.room) {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			field := usedField(n)
			if field == nil || !slices.Contains(resourceFields, field.Name) {
				return true
			}
			if converts[f.path] = true; converters[f.path] == "" {
				t.Errorf("%s:%d uses the field %s: count in calendar.Amounts, and convert in the room's amounts.go",
					f.path, f.fset.Position(field.Pos()).Line, field.Name)
			}
			return true
		})
	}
	for path := range converters {
		if !converts[path] {
			t.Errorf("%s names no resource any more: take it off the list of converters", path)
		}
	}
}

// usedField returns the field of a selector, or the key in a literal; nil for any other node.
func usedField(n ast.Node) *ast.Ident {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		return n.Sel
	case *ast.KeyValueExpr:
		key, _ := n.Key.(*ast.Ident)
		return key
	}
	return nil
}
