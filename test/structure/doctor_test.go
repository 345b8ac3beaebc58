package structure

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const doctorPage = "docs/howto/doctor.md"

var (
	boldText = regexp.MustCompile(`\*\*(.+?)\*\*`)
	twoWords = regexp.MustCompile(`[a-z]{2} [a-z]{2}`)
)

func TestEachKindOfFindingHasASection(t *testing.T) {
	page, kinds := readDocs(t)[filepath.Join("..", "..", doctorPage)], 0
	for _, f := range parseTree(t) {
		if f.room != "api" || f.test {
			continue
		}
		for n := range ast.Preorder(f.ast) {
			if v, ok := n.(*ast.ValueSpec); ok && strings.HasPrefix(v.Names[0].Name, "Finding") {
				kinds++
				if kind := literals(v); !slices.Contains(page.anchors, kind) {
					t.Errorf("%s has no section `%s`", doctorPage, kind)
				}
			}
		}
	}
	if kinds < 13 {
		t.Fatalf("found only %d kinds of findings: the search is broken", kinds)
	}
}

// The doctor prints no kinds, and some findings have none. So operators search the page for a finding's words.
func TestEachFindingIsQuoted(t *testing.T) {
	page, problems := readDocs(t)[filepath.Join("..", "..", doctorPage)], 0
	quotes := boldText.FindAllStringSubmatch(strings.Join(strings.Fields(page.text), " "), -1)
	for _, f := range parseTree(t) {
		if f.test || f.room != "daemon/doctor" && f.room != "daemon/httpapi" {
			continue
		}
		for n := range ast.Preorder(f.ast) {
			text := problemText(n)
			if !twoWords.MatchString(text) {
				continue // no finding, or one whose words are made elsewhere
			}
			problems++
			if !slices.ContainsFunc(quotes, func(q []string) bool { return strings.Contains(text, q[1]) }) {
				t.Errorf("%s: quote a part of %q in bold in %s, and say what to do", f.path, text, doctorPage)
			}
		}
	}
	if problems < 25 {
		t.Fatalf("found only %d findings: the search is broken", problems)
	}
}

// problemText returns the literal words that a node gives to the field Problem, directly, by WithProblem or by the doctor's helper about.
func problemText(n ast.Node) string {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		if types.ExprString(n.Key) == "Problem" {
			return literals(n.Value)
		}
	case *ast.AssignStmt:
		if strings.HasSuffix(types.ExprString(n.Lhs[0]), ".Problem") {
			return literals(n.Rhs[0])
		}
	case *ast.CallExpr:
		if name := types.ExprString(n.Fun); (name == "about" || strings.HasSuffix(name, ".WithProblem")) && len(n.Args) > 0 {
			return literals(n.Args[0])
		}
	}
	return ""
}

// literals returns the literals below a node, with an ellipsis between them.
func literals(root ast.Node) string {
	var parts []string
	for n := range ast.Preorder(root) {
		if lit, ok := n.(*ast.BasicLit); ok {
			parts = append(parts, strings.Trim(lit.Value, "\"`"))
		}
	}
	return strings.Join(parts, "…")
}
