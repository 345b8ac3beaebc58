package structure

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"
	"testing"
)

// A caller's project is a default, and gives no right: a person may have several projects, or none.
// Rights are asked of Caller.May, and only the guard hands them out.
func TestRightsAreNotReadFromACallersFields(t *testing.T) {
	const guard = "daemon/httpapi/auth_guard.go"
	for _, f := range parseTree(t) {
		if f.test || !within(f.room, "daemon") {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.BinaryExpr:
				x, y := types.ExprString(n.X), types.ExprString(n.Y)
				if (n.Op == token.EQL || n.Op == token.NEQ) && (isCallersProject(x) && isNoProject(y) || isCallersProject(y) && isNoProject(x)) {
					t.Errorf("%s: %s tells nothing of rights: ask May(action, caller.Site)", f.fset.Position(n.Pos()), types.ExprString(n))
				}
			case *ast.Ident:
				if n.Name == "Grants" && f.path != guard {
					t.Errorf("%s: only %s may touch a caller's grants", f.fset.Position(n.Pos()), guard)
				}
			}
			return true
		})
	}
}

func isCallersProject(expr string) bool {
	return expr == "who.Project" || expr == "callerOf(ctx).Project" || strings.HasSuffix(expr, ".Token.Project")
}

func isNoProject(expr string) bool { return expr == `""` || expr == "caller.Site" }
