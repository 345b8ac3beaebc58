package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const (
	fileLinesMax = 500
	funcLinesMax = 75
	docLinesMax  = 40
)

// thirdPartyWalls says which rooms may import a module, and why only those.
var thirdPartyWalls = []struct {
	module string
	rooms  []string
	why    string
}{
	{"github.com/danielgtaylor/huma", []string{"daemon/httpapi"}, "the web framework may change without the rest noticing"},
	{"github.com/hashicorp/raft", []string{"cluster", "fsm"}, "only the cluster engine runs Raft; fsm needs its FSM types"},
	{"github.com/hashicorp/raft-boltdb", []string{"cluster"}, "only the cluster engine runs Raft"},
	{"github.com/hashicorp/raft-autopilot", []string{"cluster"}, "only the cluster engine runs Raft"},
	{"github.com/hashicorp/memberlist", []string{"cluster"}, "only the cluster engine gossips"},
	{"github.com/digitalocean/go-libvirt", []string{"hostops/libvirt", "daemon/bugreport"}, "one driver speaks to libvirt; a report knows the type of its errors"},
	{"github.com/vishvananda/netlink", []string{"hostops/netlink", "daemon/netboot/installer"}, "one driver makes links; a machine that installs itself has no driver yet"},
	{"github.com/google/nftables", []string{"hostops/netlink"}, "filters belong to links"},
	{"github.com/cilium/ebpf", []string{"hostops/netlink"}, "filters belong to links"},
	{"github.com/gostor/gotgt", []string{"hostops/iscsi"}, "what was measured wrong in it is overridden in one place"},
	{"github.com/miekg/dns", []string{"daemon/names", "test"}, "one room answers DNS"},
	{"github.com/insomniacslk/dhcp", []string{"daemon/netboot", "test"}, "one room answers DHCP"},
	{"github.com/pin/tftp", []string{"daemon/netboot"}, "one room sends loaders"},
	{"github.com/diskfs/go-diskfs", []string{"daemon/netboot/installer"}, "only a new machine divides its disk"},
	{"github.com/teambition/rrule-go", []string{"api"}, "what is wrong in it is kept from everybody in one place"},
	{"github.com/arran4/golang-ical", []string{"api/ical"}, "one room writes calendars"},
	{"github.com/coreos/go-oidc", []string{"daemon/provider"}, "one room speaks to the provider of logins"},
	{"github.com/zitadel/oidc", []string{"test/login"}, "it is the provider of tests, and must stay independent of the client"},
	{"github.com/pkg/sftp", []string{"daemon/httpapi"}, "one room reads what frontends say of their files"},
	{"mvdan.cc/sh", []string{"cli/runcheck", "cli/treecopy"}, "one room reads users' scripts, one their wildcards, and none runs them"},
	{"pault.ag/go/debian", []string{"internal/debversion"}, "the replicated state depends on the order of versions, malformed ones included"},
	{"github.com/hbollon/go-edlib", []string{"internal/spelling"}, "long words are cut before they are compared"},
	{"github.com/wneessen/go-mail", []string{"daemon/notify"}, "one package writes mail, and only the site's mail command sends it"},
	{"github.com/git-pkgs/gitignore", []string{"cli/treecopy"}, "one package decides which files a run sends and fetches"},
	{"github.com/KimMachineGun/automemlimit", []string{"daemon/process"}, "one package tunes the garbage collector"},
	{"github.com/spf13/cobra", []string{"cli", "daemon/vcnd"}, "commands are flags and their help"},
}

// ours says what rooms of ours a room may import: a longer prefix wins. Rooms
// that are not named may import anything of ours.
var ours = map[string][]string{
	"api":                        {"api", "internal"},
	"internal":                   {"internal/lazyregexp"},
	"internal/claims":            {"internal/limit"},
	"placement":                  {"internal"},
	"cluster":                    {"cluster", "internal"},
	"fsm":                        {"api", "fsm/model", "internal"},
	"fsm/model":                  {"api", "internal"},
	"rolls":                      {"rolls", "internal"},
	"rolls/guest":                {"rolls/guest", "rolls/guestapi", "internal/hostlist", "internal/jobqueue", "internal/lazyregexp"}, // each change of what it imports changes all images
	"rolls/guestapi":             {},
	"rolls/vcnguest":             {"rolls/guest"},
	"hostops":                    {"hostops", "rolls", "internal"},
	"cli":                        {"api", "cli", "internal"},
	"cli/access":                 {"api", "cli/app", "internal"},
	"cli/app":                    {"api", "cli/proxy", "internal"},
	"cli/envfile":                {"api", "internal"},
	"cli/monitor":                {"api", "cli/app", "cli/progress", "internal"},
	"cli/ownership":              {"api", "cli/app", "internal"},
	"cli/progress":               {"api", "cli/app", "internal"},
	"cli/project":                {"api", "cli/app", "internal"},
	"cli/remote":                 {"api", "cli/app", "cli/progress", "cli/treecopy", "rolls/guestapi", "internal"},
	"cli/reservation":            {"api", "cli/app", "cli/access", "cli/ownership", "cli/progress", "cli/project", "cli/envfile", "cli/remote", "cli/runcheck", "cli/software", "cli/treecopy", "cli/volume", "internal"},
	"cli/runcheck":               {"api", "internal"},
	"cli/simcmd":                 {"api", "cli/app", "cli/simulate", "internal"},
	"cli/site":                   {"api", "cli/app", "cli/access", "cli/reservation", "internal"},
	"cli/software":               {"api", "cli/app", "cli/rolldir", "internal"},
	"cli/treecopy":               {"api", "rolls/guestapi", "internal"},
	"cli/volume":                 {"api", "cli/app", "cli/ownership", "cli/progress", "internal"},
	"cli/rolldir":                {"api", "rolls", "internal"},                                       // it checks what hosts will read
	"cli/simulate":               {"api", "fsm", "placement", "rolls", "daemon/control", "internal"}, // it plays what decides on the hosts
	"cli/simulate/swf":           {"internal/lazyregexp"},
	"cli/vcnctl":                 {"cli"},
	"daemon/agent":               {"api", "fsm/model", "hostops", "rolls", "internal"},
	"daemon/autoscale":           {"api", "fsm", "placement", "rolls/guestapi", "daemon/plan", "internal"},
	"daemon/control":             {"api", "fsm", "placement", "rolls", "cluster/pki", "daemon/autoscale", "daemon/rights", "daemon/notice", "daemon/patch", "daemon/people", "daemon/plan", "daemon/recovery", "daemon/refusal", "daemon/revocation", "internal"},
	"daemon/control/controltest": {"api", "fsm", "rolls", "cluster/pki", "daemon/audit", "daemon/control", "daemon/plan", "daemon/recovery", "internal"},
	"daemon/recovery":            {"api", "fsm", "rolls", "internal"},
	"daemon/patch":               {"api", "fsm", "rolls/guestapi", "daemon/plan", "internal"},
	"daemon/people":              {"api", "fsm", "cluster/pki", "daemon/notice", "daemon/refusal", "internal"},
	"daemon/refusal":             {"api", "fsm"},
	"daemon/plan":                {"api", "fsm", "placement", "rolls", "internal"},
	"daemon/doctor":              {"api", "fsm", "internal"},
	"daemon/httpapi":             {"api", "fsm", "daemon/appproxy", "daemon/bugreport", "daemon/doctor", "daemon/rights", "daemon/notice", "daemon/httpapi", "daemon/people", "daemon/search", "rolls/guestapi", "internal"},
	"daemon/httpapi/diskstore":   {"api", "fsm", "hostops"},
	"daemon/httpapi/agentclient": {"api", "fsm", "internal"},
	"daemon/httpapi/present":     {"api", "fsm", "daemon/rights", "daemon/notice", "rolls/guestapi", "internal"},
	"daemon/search":              {"api", "fsm", "internal"},
	"daemon/notice":              {"api", "fsm", "internal"},
	"daemon/rights":              {"api", "fsm", "internal"},
	"daemon/names":               {},
	"daemon/netboot":             {"api", "hostops/images", "daemon/config", "daemon/process", "internal"},
	"daemon/netboot/installer":   {"daemon/netboot/wire"},
	"daemon/netboot/wire":        {},
	"daemon/notify":              {"internal"},
	"daemon/provider":            {"api", "fsm"},
	"daemon/webui":               {"api", "internal"}, // it is a client of the API

	"daemon/admission":   {"cluster", "hostops", "daemon/certificate", "daemon/config", "daemon/identity", "internal"},
	"daemon/advert":      {"cluster"},
	"daemon/appproxy":    {"api"},
	"daemon/audit":       {"api", "fsm", "internal"},
	"daemon/revocation":  {"api", "fsm"},
	"daemon/bootstrap":   {"api", "cluster", "fsm", "daemon/certificate", "daemon/config", "daemon/control", "daemon/httpapi", "daemon/identity", "internal"},
	"daemon/bugreport":   {"api"},
	"daemon/certificate": {"cluster/pki", "daemon/identity", "internal"},
	"daemon/config":      {"api", "fsm", "hostops", "daemon/doctor", "daemon/notify"},
	"daemon/dev":         {"api", "hostops", "daemon", "internal"}, // it runs a whole host
	"daemon/hostcheck":   {"api", "fsm", "hostops", "internal"},
	"daemon/identity":    {"cluster", "fsm", "daemon/config", "internal"},
	"daemon/machine":     {"api", "fsm", "hostops", "rolls", "daemon/config", "daemon/identity", "daemon/target", "internal"},
	"daemon/process":     {},
	"daemon/rescue":      {"api", "cluster", "fsm", "daemon/agent", "daemon/config", "daemon/control", "daemon/identity", "daemon/snapshots", "internal"},
	"daemon/sharedstore": {"api", "fsm", "hostops", "daemon/agent", "internal"},
	"daemon/snapshots":   {"api", "fsm", "hostops", "internal"},
	"daemon/setup":       {"api", "hostops", "daemon/bootstrap", "daemon/config", "daemon/identity", "daemon/machine", "internal"},
	"daemon/target":      {"api", "hostops", "daemon/admission", "daemon/config", "daemon/process", "internal"},
	"daemon/transfer":    {"hostops", "daemon/agent", "internal/hostroute"},
	"daemon/webcert":     {"daemon/config", "internal"},
	"daemon/vcnd":        {"api", "daemon", "internal"},

	// It plays what decides, on hosts that are fakes: no driver, no Raft, no network, no process.
	"test/world": {"api", "daemon/agent", "daemon/audit", "daemon/autoscale", "daemon/control", "daemon/doctor", "daemon/plan", "cluster/pki", "fsm", "hostops/fake", "hostops", "rolls", "internal"},
}

// inTests may also be imported by a room's tests.
var inTests = []string{"hostops", "fsm", "rolls", "daemon/config", "daemon/control", "daemon/httpapi", "daemon/bootstrap", "daemon/hostcheck", "daemon/identity", "test/allocs", "test/browser", "test/ceph", "test/cloudimage", "test/crashfs", "test/lab", "test/realslurm", "test/refsite", "test/seed", "test/tutorial", "test/debian", "cluster/pki", "internal", "api"}

type file struct {
	path, room string
	test       bool
	ast        *ast.File
	fset       *token.FileSet
	lines      int
}

// parsed reads all Go files, once for all tests.
var parsed = sync.OnceValues(func() ([]file, error) {
	root := filepath.Join("..", "..")
	var files []file
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		if d.IsDir() && path != root && (strings.HasPrefix(name, ".") && name != ".." || name == "testdata" || name == "build") {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(name, ".go") {
			return nil
		}
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, path, src, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		files = append(files, file{
			path: rel, room: filepath.ToSlash(filepath.Dir(rel)), test: strings.HasSuffix(name, "_test.go"),
			ast: f, fset: fset, lines: strings.Count(string(src), "\n"),
		})
		return nil
	})
	return files, err
})

func parseTree(t *testing.T) []file {
	t.Helper()
	files, err := parsed()
	if err != nil {
		t.Fatalf("read the tree: %v", err)
	}
	if len(files) < 50 {
		t.Fatalf("read only %d Go files: the walk is broken", len(files))
	}
	return files
}

// within tells whether a path is a room or lies in it.
func within(path, room string) bool { return path == room || strings.HasPrefix(path, room+"/") }

func imports(f file) []string {
	var out []string
	for _, im := range f.ast.Imports {
		p, err := strconv.Unquote(im.Path.Value)
		if err == nil {
			out = append(out, p)
		}
	}
	return out
}

func TestThirdPartyModulesStayBehindTheirWalls(t *testing.T) {
	for _, f := range parseTree(t) {
		for _, im := range imports(f) {
			for _, w := range thirdPartyWalls {
				if im != w.module && !strings.HasPrefix(im, w.module+"/") {
					continue
				}
				if !slices.ContainsFunc(w.rooms, func(r string) bool { return within(f.room, r) }) {
					t.Errorf("%s imports %s: only %v may: %s", f.path, im, w.rooms, w.why)
				}
			}
		}
	}
}

func TestRoomsImportOnlyWhatTheTableSays(t *testing.T) {
	for _, f := range parseTree(t) {
		rule := ""
		for room := range ours {
			if within(f.room, room) && len(room) > len(rule) {
				rule = room
			}
		}
		if rule == "" {
			continue
		}
		for _, im := range imports(f) {
			rel, ok := strings.CutPrefix(im, "vcn/")
			if !ok || within(rel, rule) {
				continue
			}
			allowed := ours[rule]
			if f.test {
				allowed = append(slices.Clone(allowed), inTests...)
			}
			if !slices.ContainsFunc(allowed, func(r string) bool { return within(rel, r) }) {
				t.Errorf("%s imports vcn/%s: room %s may import only %v of ours", f.path, rel, rule, allowed)
			}
		}
	}
}

// layers has the top-level directories from the lowest to the highest.
var layers = []string{"internal", "api", "rolls", "placement", "cluster", "fsm", "hostops", "daemon", "cli", "test"}

// No line in the table of rooms excuses an import that runs upward. Only tests may use the helpers under test.
func TestNoDependencyBetweenTopDirectoriesRunsUpward(t *testing.T) {
	layerOf := func(room string) int {
		top, _, _ := strings.Cut(room, "/")
		return slices.Index(layers, top)
	}
	for _, f := range parseTree(t) {
		for _, im := range imports(f) {
			room, isOurs := strings.CutPrefix(im, "vcn/")
			isTestHelper := f.test && within(room, "test")
			if isOurs && !isTestHelper && layerOf(room) > layerOf(f.room) {
				t.Errorf("%s imports %s: a directory may import only those before it in %v", f.path, im, layers)
			}
		}
	}
}

// The top level of daemon may import every room. A new room below it must state its walls.
func TestEveryRoomOfTheDaemonHasWalls(t *testing.T) {
	for _, f := range parseTree(t) {
		parts := strings.Split(f.room, "/")
		if len(parts) != 2 || parts[0] != "daemon" || filepath.Base(f.path) != "doc.go" {
			continue
		}
		if _, ok := ours[f.room]; !ok {
			t.Errorf("%s is not in the table of what rooms may import", f.room)
		}
	}
}

func TestEveryPackageHasADoc(t *testing.T) {
	documented := map[string]bool{}
	for _, f := range parseTree(t) {
		documented[f.room] = documented[f.room] || filepath.Base(f.path) == "doc.go" && f.ast.Doc != nil
	}
	for room, ok := range documented {
		if !ok {
			t.Errorf("%s has no doc.go with a package comment", room)
		}
	}
}

// What does not fit into a short doc.go is a decision: it belongs to docs/design, under a
// heading that can be searched.
func TestEveryDocIsShort(t *testing.T) {
	for _, f := range parseTree(t) {
		if filepath.Base(f.path) == "doc.go" && f.lines > docLinesMax {
			t.Errorf("%s has %d lines, want at most %d: move its decisions to docs/design", f.path, f.lines, docLinesMax)
		}
	}
}

func TestFilesAndFunctionsStaySmall(t *testing.T) {
	for _, f := range parseTree(t) {
		if f.lines > fileLinesMax {
			t.Errorf("%s has %d lines, want at most %d: is there more than one room in it?", f.path, f.lines, fileLinesMax)
		}
		for _, d := range f.ast.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || fn.Body == nil || f.test {
				continue
			}
			n := f.fset.Position(fn.End()).Line - f.fset.Position(fn.Pos()).Line + 1
			if n > funcLinesMax {
				t.Errorf("%s: function %s has %d lines, want at most %d", f.path, fn.Name.Name, n, funcLinesMax)
			}
		}
	}
}

func TestNoTestIsSkipped(t *testing.T) {
	for _, f := range parseTree(t) {
		if !f.test {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if ok && slices.Contains([]string{"Skip", "Skipf", "SkipNow"}, sel.Sel.Name) {
				t.Errorf("%s: a test is skipped: what a test needs, make test installs", f.fset.Position(sel.Pos()))
			}
			return true
		})
	}
}
