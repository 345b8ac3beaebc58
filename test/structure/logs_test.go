package structure

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// keysOfEachLine are set by the handler, and by the loggers that the daemon hands out.
var keysOfEachLine = []string{`"time"`, `"level"`, `"msg"`, `"host"`, `"component"`}

// Readers of JSON keep only one value of a key.
func TestNoLineOfTheLogHasAKeyTwice(t *testing.T) {
	calls := 0
	for _, f := range parseTree(t) {
		if f.test || within(f.room, "test") {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			attributes, seen := logAttributes(n, f.room), slices.Clone(keysOfEachLine)
			calls += min(len(attributes), 1)
			for pair := range slices.Chunk(attributes, 2) {
				key := types.ExprString(pair[0])
				if slices.Contains(seen, key) {
					t.Errorf("%s:%d logs the key %s, which the line has already; another host is a \"peer\"", f.path, f.fset.Position(n.Pos()).Line, key)
				}
				seen = append(seen, key)
			}
			return true
		})
	}
	if calls < 100 {
		t.Errorf("only %d calls were found", calls)
	}
}

// logAttributes returns the keys and values of a call of a logger.
func logAttributes(n ast.Node, room string) []ast.Expr {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return nil
	}
	name := strings.ToLower(types.ExprString(call.Fun))
	for _, level := range []string{"debug", "info", "warn", "error"} {
		if strings.HasSuffix(name, "log."+level) {
			return call.Args[1:]
		}
	}
	handsOut := room == "daemon" || room == "daemon/machine"
	if strings.HasSuffix(name, "log.with") && !handsOut {
		return call.Args
	}
	return nil
}
