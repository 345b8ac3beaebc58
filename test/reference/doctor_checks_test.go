package reference

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// The comment of a function describes the findings that the function makes:
//
//	// Findings of the kind peer:
//	//   - "the site has … of its … voters", "other words": What these findings mean.
//
// The quoted words are part of the finding's problem, and an ellipsis stands for a value in it. An item has no quoted
// words if the finding only passes on a text from elsewhere.
var (
	findingList = regexp.MustCompile(`(?m)^Findings of the kind (\w+):\n((?:  .*\n)+)`)
	findingItem = regexp.MustCompile(`^(?:"(.+?)": )?(.+)$`)
	formatVerb  = regexp.MustCompile(`%[.\d]*[a-z]`)
	valueRun    = regexp.MustCompile(`…([ /(]*…\)?)+`) // such as PROJECT/NAME
	twoWords    = regexp.MustCompile(`[a-z]{2} [a-z]{2}`)
)

// description is one item of such a list.
type description struct {
	kind, meaning string
	quotes        []string
}

// function is what the source of one function says about findings.
type function struct {
	dir, name, position string
	described           []description
	kinds               []string // the kinds that it gives to findings
	problems            []string // the literal texts that it gives to findings
	calls               []string
}

// doctorSource is what the tests need to know about the source of the daemon.
type doctorSource struct {
	kinds     map[string]string // by the name of the constant, such as api.FindingPeer
	functions []function
	literals  []string
}

var parseDoctorSource = sync.OnceValues(func() (*doctorSource, error) {
	s, fset := &doctorSource{kinds: map[string]string{}}, token.NewFileSet()
	for _, dir := range []string{"api", "daemon", "fsm"} { // api comes first, because it declares the kinds
		err := filepath.WalkDir(filepath.Join("..", "..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			file, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
			if err == nil {
				s.addFile(fset, file)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return s, nil
})

func readDoctorSource(t *testing.T) *doctorSource {
	t.Helper()
	s, err := parseDoctorSource()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *doctorSource) addFile(fset *token.FileSet, file *ast.File) {
	s.literals = append(s.literals, literals(file))
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.ValueSpec:
			if name := n.Names[0].Name; file.Name.Name == "api" && strings.HasPrefix(name, "Finding") {
				s.kinds["api."+name] = literals(n)
			}
		case *ast.FuncDecl:
			at := fset.Position(n.Pos())
			f := s.readFunction(n)
			f.dir, f.position = filepath.Dir(at.Filename), at.String()
			if file.Name.Name == "doctor" || len(f.kinds) > 0 || len(f.described) > 0 {
				s.functions = append(s.functions, f)
			}
		}
	}
}

func (s *doctorSource) readFunction(decl *ast.FuncDecl) function {
	f := function{name: decl.Name.Name, described: descriptions(decl.Doc.Text())}
	// A function that describes findings and returns only a string words their problems for its caller.
	results := decl.Type.Results
	returnsProblem := len(f.described) > 0 && results.NumFields() == 1 && types.ExprString(results.List[0].Type) == "string"
	addProblem := func(value ast.Node) {
		if text := literals(value); twoWords.MatchString(text) {
			f.problems = append(f.problems, text)
		}
	}
	set := func(target, value ast.Expr) {
		if kind, ok := s.kinds[types.ExprString(value)]; ok {
			f.kinds = append(f.kinds, kind)
		} else if strings.EqualFold(lastName(target), "problem") {
			addProblem(value)
		}
	}
	for n := range ast.Preorder(decl) {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			set(n.Key, n.Value)
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				set(n.Lhs[i], value)
			}
		case *ast.CallExpr:
			f.calls = append(f.calls, lastName(n.Fun))
			if slices.Contains([]string{"WithProblem", "about", "bad"}, lastName(n.Fun)) && len(n.Args) > 0 {
				addProblem(n.Args[0])
			}
		case *ast.ReturnStmt:
			if returnsProblem {
				addProblem(n)
			}
		}
	}
	return f
}

// descriptions returns the items of the lists of findings in a comment.
func descriptions(comment string) (out []description) {
	for _, list := range findingList.FindAllStringSubmatch(comment, -1) {
		for _, item := range strings.Split("\n"+list[2], "\n  - ")[1:] {
			m := findingItem.FindStringSubmatch(strings.Join(strings.Fields(item), " "))
			d := description{kind: list[1], meaning: m[2]}
			if m[1] != "" {
				d.quotes = strings.Split(m[1], `", "`)
			}
			out = append(out, d)
		}
	}
	return out
}

// lastName returns the name of an identifier, or of the field or method that a selector names.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// literals returns the string literals below a node. An ellipsis stands for the values between and within them.
func literals(root ast.Node) string {
	var parts []string
	for n := range ast.Preorder(root) {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			text, _ := strconv.Unquote(lit.Value) // the parser has accepted it
			parts = append(parts, formatVerb.ReplaceAllString(text, "…"))
		}
	}
	return valueRun.ReplaceAllString(strings.Join(parts, "…"), "…")
}

// describes reports whether the comment of a function, or of a function that it calls, describes a kind.
func (s *doctorSource) describes(f function, kind string) bool {
	return slices.ContainsFunc(s.functions, func(g function) bool {
		related := g.position == f.position || g.dir == f.dir && slices.Contains(f.calls, g.name)
		return related && slices.ContainsFunc(g.described, func(d description) bool { return d.kind == kind })
	})
}

func (f function) quotes() (quotes []string) {
	for _, d := range f.described {
		quotes = append(quotes, d.quotes...)
	}
	return quotes
}

// Operators search the page for the words of a finding, so each finding must be quoted there.
func TestEachFindingIsQuoted(t *testing.T) {
	s, problems := readDoctorSource(t), 0
	for _, f := range s.functions {
		for _, kind := range f.kinds {
			if !s.describes(f, kind) {
				t.Errorf("%s: the comment of %s needs a list that begins with \"Findings of the kind %s:\"", f.position, f.name, kind)
			}
		}
		for _, problem := range f.problems {
			problems++
			if !slices.ContainsFunc(f.quotes(), func(quote string) bool { return strings.Contains(problem, quote) }) {
				t.Errorf("%s: quote a part of %q in the comment of %s, and say what the finding means", f.position, problem, f.name)
			}
		}
	}
	if problems < 80 {
		t.Fatalf("found only %d findings: the search is broken", problems)
	}
}

func TestQuotedFindingsExist(t *testing.T) {
	s := readDoctorSource(t)
	for _, f := range s.functions {
		for _, quote := range f.quotes() {
			if !slices.ContainsFunc(s.literals, func(text string) bool { return strings.Contains(text, quote) }) {
				t.Errorf("%s: the comment of %s quotes %q, but no message has these words", f.position, f.name, quote)
			}
		}
	}
}
