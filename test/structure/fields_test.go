package structure

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// fieldHomes lists exported fields of fsm that only some files may read or assign. They are exported
// because they are stored. Tests may use them, and so may literals that make a new row.
var fieldHomes = []struct {
	field   string
	files   []string
	instead string
}{
	{"Node.Storage", []string{"fsm/model/location.go"}, "Node.Location, Node.Seat or Node.Sit"},
	{"Seat.Storage", []string{"fsm/model/location.go"}, "Seat.Location"},
	{"Disk.Host", []string{"fsm/model/location.go", "fsm/model/disk_json.go"}, "Disk.Location"},
	{"Host.Cordons", serviceFiles, "Host.AllCordons, or a question such as Host.TakesNewWork"},
	{"Host.Staying", serviceFiles, "Host.LeavesAlone"},
	{"Host.SaidOff", serviceFiles, "Host.KnownOff"},
	{"Host.Cordoned", singleCordonFiles, "Host.IsCordoned or Host.WhyCordoned"},
	{"Host.CordonedBy", singleCordonFiles, "Host.AllCordons"},
	{"Host.CordonedAt", singleCordonFiles, "Host.AllCordons"},
	{"Host.CordonCause", singleCordonFiles, "Host.CordonOf"},
	{"Host.Drained", singleCordonFiles, "Host.MustBeEmpty"},
	{"Host.DrainRate", singleCordonFiles, "Host.Drain"},
	{"Reboot.KeepsDrain", singleCordonFiles, "Host.DrainsOnlyForReboot"},
}

var (
	serviceFiles      = []string{"fsm/model/host_service.go", "fsm/model/host_single_cordon.go"}
	singleCordonFiles = append([]string{"fsm/host_single_cordon.go"}, serviceFiles...)
)

// lifeFields lists the fields that only named transitions assign, by the file that has these.
var lifeFields = map[string]string{
	"fsm/model/node_transition.go": `Node.State Node.Since Node.Message Node.Generation Node.Joining Node.Stalls
		Node.Leaving Node.LeaveBy Node.LeaveDue Node.LeaveIndex Node.LeftIndex Node.Fenced Node.Loan
		Node.Renewal Node.Renewed Node.Queued Node.Successor Node.Unrenewed
		Node.NextSize Node.FormerSize Node.Resizes
		Node.Evict Node.Migration Node.Cold Node.Rehosted Node.Stays Migration.Switched
		Node.Power Power.Off Power.Restarts Power.Cut Power.Last Power.Index Power.BackBy`,
	"fsm/reservation_state.go": "Reservation.State",
}

const (
	fsmPath    = "vcn/fsm/model"
	moduleRoot = "../.."
)

func TestStoredFieldsAreUsedOnlyInTheirFiles(t *testing.T) {
	used, assigned := fsmFieldUses(t)
	for home, fields := range lifeFields {
		for field := range strings.FieldsSeq(fields) {
			if len(assigned[field]) == 0 {
				t.Errorf("no file assigns %s: the list or the search is wrong", field)
			}
			for _, at := range assigned[field] {
				if at.Filename != home {
					t.Errorf("%s assigns %s: call a transition of %s", at, field, home)
				}
			}
		}
	}
	for _, home := range fieldHomes {
		if len(used[home.field]) == 0 {
			t.Errorf("no file uses fsm.%s: the list or the search is wrong", home.field)
		}
		for _, at := range used[home.field] {
			if !slices.Contains(home.files, at.Filename) {
				t.Errorf("%s uses fsm.%s, which only %v may: use %s", at, home.field, home.files, home.instead)
			}
		}
	}
}

// listed is what "go list" says of a package.
type listed struct {
	ImportPath, Export     string
	GoFiles, Imports, Deps []string
}

func goList(t *testing.T, args ...string) (all []listed) {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-json=ImportPath,Export,GoFiles,Imports,Deps"}, args...)...)
	list.Dir, list.Stderr = moduleRoot, os.Stderr
	out, err := list.Output()
	for dec := json.NewDecoder(bytes.NewReader(out)); err == nil && dec.More(); {
		all = append(all, listed{})
		err = dec.Decode(&all[len(all)-1])
	}
	if err != nil {
		t.Fatalf("list packages: %v", err)
	}
	return all
}

// checkedFirst imports the packages that were checked already, and all others as they were compiled.
type checkedFirst struct {
	checked  map[string]*types.Package
	compiled types.Importer
}

func (c checkedFirst) Import(path string) (*types.Package, error) {
	if p, ok := c.checked[path]; ok {
		return p, nil
	}
	return c.compiled.Import(path)
}

// fsmFieldUses returns where fields of fsm's structs are selected and assigned, by "Type.Field". A name does not say
// whose field it is, so it checks the types of fsm and of all packages that depend on fsm. It has only
// their other imports compiled.
func fsmFieldUses(t *testing.T) (used, assigned map[string][]token.Position) {
	t.Helper()
	// With -deps a package comes after those that it imports.
	users := slices.DeleteFunc(goList(t, "-deps", "./..."), func(p listed) bool { return p.ImportPath != fsmPath && !slices.Contains(p.Deps, fsmPath) })
	exports := map[string]string{}
	for _, p := range users {
		for _, path := range p.Imports {
			exports[path] = ""
		}
	}
	for _, p := range users {
		delete(exports, p.ImportPath)
	}
	for _, p := range goList(t, append([]string{"-export"}, slices.Sorted(maps.Keys(exports))...)...) {
		exports[p.ImportPath] = p.Export
	}
	fset, used, assigned := token.NewFileSet(), map[string][]token.Position{}, map[string][]token.Position{}
	imported := checkedFirst{map[string]*types.Package{}, importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	checker := types.Config{Importer: imported}
	for _, p := range users {
		var files []*ast.File
		for _, name := range p.GoFiles {
			name = strings.TrimPrefix(p.ImportPath, "vcn/") + "/" + name
			src, err := os.ReadFile(filepath.Join(moduleRoot, name))
			if err != nil {
				t.Fatal(err)
			}
			f, err := parser.ParseFile(fset, name, src, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		info := &types.Info{Selections: map[*ast.SelectorExpr]*types.Selection{}}
		checked, err := checker.Check(p.ImportPath, fset, files, info)
		if err != nil {
			t.Fatalf("check the types of %s: %v", p.ImportPath, err)
		}
		imported.checked[p.ImportPath] = checked
		targets := assignedIn(files)
		for expr, s := range info.Selections {
			if name, ok := fsmField(s); ok {
				used[name] = append(used[name], fset.Position(expr.Sel.Pos()))
				if targets[expr] {
					assigned[name] = append(assigned[name], fset.Position(expr.Sel.Pos()))
				}
			}
		}
	}
	return used, assigned
}

// assignedIn returns the expressions that statements assign, as a whole or in an element.
func assignedIn(files []*ast.File) map[ast.Expr]bool {
	targets := map[ast.Expr]bool{}
	for _, f := range files {
		for n := range ast.Preorder(f) {
			switch n := n.(type) {
			case *ast.AssignStmt:
				for _, x := range n.Lhs {
					targets[x] = true
				}
			case *ast.IncDecStmt:
				targets[n.X] = true
			case *ast.IndexExpr:
				targets[n.X] = targets[n]
			}
		}
	}
	return targets
}

// fsmField names a selected field of fsm after the struct that declares it, also if that is embedded.
func fsmField(s *types.Selection) (string, bool) {
	if s.Kind() != types.FieldVal || s.Obj().Pkg().Path() != fsmPath {
		return "", false
	}
	var owner types.Type
	next := s.Recv()
	for _, i := range s.Index() {
		owner = next
		if p, ok := owner.Underlying().(*types.Pointer); ok {
			owner = p.Elem()
		}
		next = owner.Underlying().(*types.Struct).Field(i).Type()
	}
	named, ok := types.Unalias(owner).(*types.Named)
	if !ok {
		return "", false
	}
	return named.Obj().Name() + "." + s.Obj().Name(), true
}
