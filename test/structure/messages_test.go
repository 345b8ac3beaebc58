package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
)

// messageNames are the fields and methods that give a text for people.
var messageNames = []string{"Message", "ConfigMessage", "Detail", "Reason", "Reasons", "Next", "Why", "Cordoned", "Last", "Stays", "Blocked",
	"Failure", "Warning", "Warnings", "Unusable", "DiskWarning", "Summary", "Remedy", "Problem", "Want", "Error"}

// messageReaders are the files that may match on messages, and why.
var messageReaders = map[string]string{
	"fsm/model/storedtext.go":         "released formats store some facts only as sentences",
	"daemon/httpapi/problem.go":       "huma's errors have no types",
	"api/space.go":                    "released hosts tell only in words which disk is full",
	"api/imported.go":                 "the YAML parser's errors have no types",
	"internal/yamltree/syntax.go":     "the YAML parser's errors have no types",
	"rolls/hints.go":                  "text/template's errors have no types",
	"daemon/notify/webhook.go":        "net/http's error for a malformed answer has no type",
	"cluster/group.go":                "the contract of raft's StableStore is a text",
	"cluster/succession.go":           "the contract of raft's StableStore is a text",
	"hostops/images/apt.go":           "it reads what apt prints",
	"hostops/images/disk.go":          "it reads what the tools of a build print",
	"hostops/images/failure.go":       "it reads what the tools of a build print",
	"rolls/guest/jobs/output.go":      "it reads what scontrol prints",
	"internal/boltguard/boltguard.go": "bbolt's error for a short file has no type",
	"hostops/restic/locks.go":         "it reads what restic prints",
	"daemon/bugreport/findings.go":    "it redacts messages, and decides nothing else",
	"hostops/libvirt/driver.go":       "it reads libvirt's messages",
	"hostops/libvirt/guests.go":       "it reads the guest agent's messages",
}

func TestNoCodeDecidesByTheWordsOfAMessage(t *testing.T) {
	reads := map[string]bool{}
	for _, f := range parseTree(t) {
		if f.test || within(f.room, "test") || strings.HasSuffix(f.room, "test") {
			continue
		}
		for _, at := range messageMatches(f.ast) {
			if reads[f.path] = true; messageReaders[f.path] == "" {
				t.Errorf("%s:%d matches on a message: give the fact a type", f.path, f.fset.Position(at).Line)
			}
		}
	}
	for path := range messageReaders {
		if !reads[path] {
			t.Errorf("%s matches on no message any more: take it off the list", path)
		}
	}
}

func TestMatchesOnMessagesAreFound(t *testing.T) {
	for code, want := range map[string]int{
		`strings.HasPrefix(h.Cordoned, word)`:                           1,
		`strings.Contains(strings.ToLower(err.Error()), "full")`:        1,
		`for _, why := range p.Reasons { shape.MatchString(why) }`:      1,
		`what, _, _ := strings.Cut(p.Reasons[0], ":"); _ = what == "a"`: 1,
		`switch p.Detail { case "no room": }`:                           1,
		`_ = p.Detail == "" || a.Message != b.Message`:                  0,
		`strings.Cut(e.Message, "\n")`:                                  0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		if err != nil || len(messageMatches(f)) != want {
			t.Errorf("%s: want %d matches (%v)", code, want, err)
		}
	}
}

var (
	searches = regexp.MustCompile(`^(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|TrimPrefix|TrimSuffix|Index|LastIndex|Split|SplitSeq|EqualFold|Sscanf)$`)
	patterns = regexp.MustCompile(`^(MatchString|Find(All)?String.*)$`)
)

// messageMatches returns where a file compares a message with fixed words. It follows a message through the
// variables of a function, but not into other functions. Cutting at punctuation is layout, and allowed.
func messageMatches(f *ast.File) (found []token.Pos) {
	for _, d := range f.Decls {
		vars := variables{}
		check := func(text, with ast.Expr) {
			if vars.message(text) && vars.words(with) {
				found = append(found, with.Pos())
			}
		}
		ast.Inspect(d, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Field:
				for _, name := range n.Names {
					vars.set(name, nil)
				}
			case *ast.ValueSpec:
				if len(n.Values) == 0 {
					vars.set(n.Names[0], nil)
				}
			case *ast.AssignStmt:
				for i, to := range n.Lhs {
					vars.set(to, n.Rhs[min(i, len(n.Rhs)-1)])
				}
			case *ast.RangeStmt:
				vars.set(n.Value, n.X)
			case *ast.BinaryExpr:
				if n.Op == token.EQL || n.Op == token.NEQ {
					check(n.X, n.Y)
					check(n.Y, n.X)
				}
			case *ast.SwitchStmt:
				for _, c := range n.Body.List {
					for _, with := range c.(*ast.CaseClause).List {
						check(n.Tag, with)
					}
				}
			case *ast.CallExpr:
				switch fn, ok := n.Fun.(*ast.SelectorExpr); {
				case ok && len(n.Args) > 1 && searches.MatchString(fn.Sel.Name):
					check(n.Args[0], n.Args[1])
				case ok && patterns.MatchString(fn.Sel.Name) && slices.ContainsFunc(n.Args, vars.message):
					found = append(found, n.Pos())
				}
			}
			return true
		})
	}
	return found
}

// variables says of each variable of a function whether it holds a message.
type variables map[string]bool

func (v variables) set(to, from ast.Expr) {
	if id, ok := to.(*ast.Ident); ok {
		v[id.Name] = v.message(from)
	}
}

// message reports whether an expression is a message, or a part of one.
func (v variables) message(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.Ident:
		return v[e.Name]
	case *ast.SelectorExpr:
		return slices.Contains(messageNames, e.Sel.Name)
	case *ast.IndexExpr:
		return v.message(e.X)
	case *ast.SliceExpr:
		return v.message(e.X)
	case *ast.CallExpr:
		if fn, ok := e.Fun.(*ast.SelectorExpr); ok {
			pkg, _ := fn.X.(*ast.Ident)
			return fn.Sel.Name == "Error" || pkg != nil && pkg.Name == "strings" && len(e.Args) > 0 && v.message(e.Args[0])
		}
	}
	return false
}

// words reports whether an expression has fixed words: a literal with letters, or a name from outside the function.
func (v variables) words(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return strings.ContainsFunc(text, unicode.IsLetter)
	case *ast.Ident:
		_, local := v[e.Name]
		return !local && e.Name != "nil"
	case *ast.SelectorExpr:
		return !v.message(e) && v.words(e.X)
	case *ast.CallExpr:
		return v.words(e.Fun)
	case *ast.BinaryExpr:
		return v.words(e.X) || v.words(e.Y)
	}
	return false
}
