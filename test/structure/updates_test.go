package structure

import (
	"go/ast"
	"slices"
	"testing"
)

func TestCommandsAndPagesReplaceAnObjectOnlyUnderACondition(t *testing.T) {
	replacing := []string{"ApplyProject", "SetProjectDefault", "SetPolicy", "SetPolicyAndLimits", "SetProfile", "SetWorkspaceKeys"}
	for _, f := range parseTree(t) {
		if f.test || !within(f.room, "cli") && f.room != "daemon/webui" {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			name := ""
			if call, ok := n.(*ast.CallExpr); ok {
				if method, ok := call.Fun.(*ast.SelectorExpr); ok {
					name = method.Sel.Name
				}
			}
			if slices.Contains(replacing, name) {
				t.Errorf("%s: call %s inside client.Update, after reading the object", f.fset.Position(n.Pos()), name)
			}
			return name != "Update" && name != "Updating"
		})
	}
}
