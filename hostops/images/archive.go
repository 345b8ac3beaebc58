package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/internal/limit"
	"vcn/internal/spelling"
	"vcn/rolls"
)

const (
	hostLists   = "/var/lib/apt/lists"
	checkedMax  = 256 // recipes whose check is remembered
	nearMax     = 3   // names offered for a wrong one
	providerMax = 8   // names offered for a virtual one
)

// ErrNoLists means that this host has no lists of packages yet. The text goes on from a sentence
// about the host.
var ErrNoLists = errors.New("it has no lists of packages; apt-get update on that host, or the first image that it builds, fetches them")

// Archive knows the packages that images of one system can have. It reads the lists that the last
// build fetched, or the host's own if those are newer. It fetches lists only if the host has other
// sources than the system. Many goroutines may use it.
type Archive struct {
	cache  string // Config.CacheDir
	origin origin
	host   string // the host's own lists; empty if they are of other sources

	turn    chan struct{} // holds whoever uses the fields below, and apt
	pool    *pool
	stamp   stamp
	names   string // all names, each between two newlines
	checked map[string]verdict
	sized   sized
	tried   time.Time // to fetch lists
	looked  bool      // for aliases in the host's sources
	suite   string    // a pattern for the beginning of the lists' names; empty for all
}

// stamp names one state of the lists.
type stamp struct {
	dir     string
	changed time.Time
}

func newArchive(cacheDir string, o origin) *Archive {
	a := &Archive{cache: cacheDir, origin: o, turn: make(chan struct{}, 1)}
	if o.hosts() {
		a.host = hostLists
	}
	return a
}

// enter waits for the caller's turn, and reads the names anew if the lists have changed.
func (a *Archive) enter(ctx context.Context) (leave func(), err error) {
	select {
	case a.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	leave = func() { <-a.turn }
	if err := os.MkdirAll(a.dir(), 0o755); err != nil {
		leave()
		return nil, err
	}
	unlock, err := lockDir(ctx, a.dir(), func() {}) // daemons of one machine may share the cache
	if err != nil {
		leave()
		return nil, err
	}
	leave = func() { unlock(); <-a.turn }
	if err := a.follow(ctx); err != nil {
		leave()
		return nil, err
	}
	return leave, nil
}

// dir is where apt's files are for this.
func (a *Archive) dir() string { return a.origin.dirIn(a.cache, "names") }

// newest returns the directory of lists that was changed last. A directory's time changes when
// an update replaces, adds or removes a list in it.
func (a *Archive) newest() (stamp, error) {
	var best stamp
	for _, dir := range []string{filepath.Join(a.origin.dirIn(a.cache, "apt"), "lists"), cmp.Or(a.host, filepath.Join(a.fetched(), "lists"))} {
		if lists, _ := filepath.Glob(filepath.Join(dir, a.suite+"*_Packages*")); len(lists) == 0 {
			continue
		}
		if fi, err := os.Stat(dir); err == nil && fi.ModTime().After(best.changed) {
			best = stamp{dir, fi.ModTime()}
		}
	}
	if best.dir == "" {
		return best, ErrNoLists
	}
	return best, nil
}

// findAliases gives up the lists that were fetched under an alias of the release: the host's, and those of old builds.
func (a *Archive) findAliases(ctx context.Context) error {
	if a.looked || !a.origin.hosts() {
		return nil
	}
	named, err := namedSources(ctx, a.origin.system)
	if a.looked = err == nil; named != nil {
		a.host, a.suite = "", "*_dists_"+a.origin.system.Codename()
	}
	return err
}

// follow reads the names anew if the lists have changed.
func (a *Archive) follow(ctx context.Context) error {
	if err := a.findAliases(ctx); err != nil {
		return err
	}
	if err := a.fetch(ctx); err != nil {
		return err
	}
	now, err := a.newest()
	if err != nil || now == a.stamp {
		return err
	}
	a.stamp = stamp{}
	if a.pool, err = a.origin.pool(ctx, a.dir()); err != nil {
		return err
	}
	dir, err := a.plain(ctx, now.dir)
	if err != nil {
		return fmt.Errorf("read lists of packages: %w", err)
	}
	// One of apt's two cache files is enough.
	conf := fmt.Sprintf("Dir::State::lists %q; Dir::Cache::srcpkgcache \"\";\n", dir)
	a.pool.netns = "" // nothing is fetched with it
	if err := a.pool.configure(conf); err != nil {
		return err
	}
	out, err := a.pool.apt(ctx, "apt-cache", "pkgnames")
	if err != nil {
		return fmt.Errorf("read names of packages: %w", err)
	}
	a.stamp, a.names, a.checked, a.sized = now, "\n"+out, map[string]verdict{}, sized{}
	return nil
}

// verdict is what apt says of a recipe's packages.
type verdict struct {
	problems []rolls.PackageProblem
	bytes    int64 // on a disk, with all that they need; 0 if there are problems
}

// Check returns what is wrong with the packages of a recipe: names that no source has,
// or packages that cannot be installed beside the others. An error means that this host cannot
// tell.
func (a *Archive) Check(ctx context.Context, r rolls.Recipe) ([]rolls.PackageProblem, error) {
	v, err := a.judge(ctx, r)
	return v.problems, err
}

// Installed returns how many bytes all packages of a recipe's image take, or 0 if they cannot be
// installed. After Check it costs nothing.
func (a *Archive) Installed(ctx context.Context, r rolls.Recipe) (int64, error) {
	v, err := a.judge(ctx, r)
	return v.bytes, err
}

func (a *Archive) judge(ctx context.Context, r rolls.Recipe) (v verdict, err error) {
	defer limit.Yield(ctx)()
	leave, err := a.enter(ctx)
	if err != nil {
		return v, err
	}
	defer leave()
	for _, name := range r.Extra {
		if !a.has(name) {
			v.problems = append(v.problems, a.unknown(ctx, name))
		}
	}
	if len(v.problems) > 0 {
		return v, nil
	}
	var names []string
	for _, e := range r.Packages() {
		names = append(names, e.Name)
	}
	// The rolls are in the key because problems name them, and a project's roll is its secret.
	key := fmt.Sprint(names, r.Extra, r.Names())
	if v, ok := a.checked[key]; ok {
		return v, nil
	}
	// With --print-uris apt works out what it would install, and stops there. A simulation
	// would also find an order, which takes three times as long.
	out, err := a.pool.apt(ctx, "apt-get", append(append([]string{"install", "--print-uris"}, always...), names...)...)
	var t *aptError
	switch {
	case errors.As(err, &t) && t.reason != "":
		v.problems = []rolls.PackageProblem{misfit(r, t.reason)}
	case refusesPackages(err):
		v.problems = a.unknownOfRolls(ctx, r, t.output)
	}
	if err != nil && len(v.problems) == 0 {
		return v, err
	}
	if len(a.checked) >= checkedMax {
		clear(a.checked)
	}
	v.bytes = spaceNeeded(out)
	a.checked[key] = v
	return v, nil
}

var spaceLine = regexp.MustCompile(`After this operation, ([0-9.,]+) ([kMGT]?)B of additional`)

// spaceNeeded returns the bytes that apt-get install says it would take, or 0. Its units are decimal.
func spaceNeeded(out string) int64 {
	m := spaceLine.FindStringSubmatch(out)
	if m == nil {
		return 0
	}
	n, _ := strconv.ParseFloat(strings.ReplaceAll(m[1], ",", ""), 64)
	return int64(n * map[string]float64{"": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12}[m[2]])
}

func (a *Archive) has(name string) bool { return strings.Contains(a.names, "\n"+name+"\n") }

// unknownOfRolls returns the packages of rolls that apt's output refuses. A roll may name what only
// one other package provides, so the list of names cannot tell.
func (a *Archive) unknownOfRolls(ctx context.Context, r rolls.Recipe, output string) (problems []rolls.PackageProblem) {
	refused := noPackage.FindAllStringSubmatch(output, -1)
	for _, e := range r.Packages() {
		if slices.ContainsFunc(refused, func(m []string) bool { return m[1] == e.Name }) {
			q := a.unknown(ctx, e.Name)
			if q.Roll = e.Roll; e.Roll != nil {
				q.Detail += fmt.Sprintf("; the roll %s needs it, and the sources of %s lack it", e.Roll.ID(), r.System)
			}
			problems = append(problems, q)
		}
	}
	return problems
}

// misfit blames a reason of apt's on the extra package that it names, or else on that of the last roll.
func misfit(r rolls.Recipe, reason string) rolls.PackageProblem {
	q := rolls.PackageProblem{Detail: "the packages cannot be installed together: " + reason, Want: "packages that go together"}
	words := strings.FieldsFunc(reason, func(c rune) bool { return c == ' ' || c == ',' })
	if i := slices.IndexFunc(r.Extra, func(n string) bool { return slices.Contains(words, n) }); i >= 0 {
		q.Name = r.Extra[i]
		return q
	}
	for _, e := range r.Packages() {
		if slices.Contains(words, e.Name) && slices.Index(r.Rolls, e.Roll) > slices.Index(r.Rolls, q.Roll) {
			q.Name, q.Roll = e.Name, e.Roll
		}
	}
	return q
}

var providerLine = regexp.MustCompile(`(?m)^([a-z0-9][a-z0-9+.-]+) [^ ]+ \(`)

// unknown says what is there instead of a name that no package has.
func (a *Archive) unknown(ctx context.Context, name string) rolls.PackageProblem {
	q := rolls.PackageProblem{Name: name, Detail: "no such package: " + name, Want: "a package that the hosts' package sources have"}
	if near := nearNames(name, a.names); len(near) > 0 {
		q.Want = "perhaps " + strings.Join(near, " or ")
	}
	out, err := a.pool.apt(ctx, "apt-cache", "showpkg", name)
	if err != nil {
		return q
	}
	_, after, _ := strings.Cut(out, "Reverse Provides:")
	var all []string
	for _, m := range providerLine.FindAllStringSubmatch(after, -1) {
		all = append(all, m[1])
	}
	slices.Sort(all)
	if all = slices.Compact(all); len(all) > 0 {
		q.Want = "one of the packages that provide it: " + strings.Join(all[:min(len(all), providerMax)], ", ")
	}
	return q
}

// nearNames returns up to nearMax names that look like the wanted one: those of which it is a part,
// as numpy is of python3-numpy, then those that differ in a letter. If there are none, it returns
// those that contain it; else those that differ in two letters. Short names differ in a letter
// from many that have nothing to do with them.
func nearNames(name, names string) []string {
	var near, holding, far []string
	for n := range strings.SplitSeq(names, "\n") {
		letters := 3
		if d := len(n) - len(name); d >= -2 && d <= 2 {
			letters = spelling.Distance(name, n)
		}
		switch {
		case letters <= 1 && len(name) > 4 || isPart(name, n) || isModule(name, n) || isNumbered(name, n):
			near = append(near, n)
		case len(name) > 2 && strings.Contains(n, name):
			holding = append(holding, n)
		case letters <= 2 && len(name) > letters+1:
			far = append(far, n)
		}
	}
	rank := func(n string) int {
		switch {
		case isModule(name, n), isNumbered(name, n):
			return 0
		case isPart(name, n):
			return 1
		}
		return 2
	}
	for _, ns := range [][]string{near, holding, far} {
		if len(ns) > 0 {
			slices.SortFunc(ns, func(x, y string) int { return cmp.Or(rank(x)-rank(y), len(x)-len(y), strings.Compare(x, y)) })
			return ns[:min(len(ns), nearMax)]
		}
	}
	return nil
}

var reRPackage = regexp.MustCompile(`^r-(?:cran|bioc)-(.+)`)

// isModule says whether Debian gives this name to the Python module, the R package or the C library
// that others call name.
func isModule(name, n string) bool {
	if module, ok := strings.CutPrefix(n, "python3-"); ok {
		return module == strings.TrimPrefix(name, "python-")
	}
	if ofR := reRPackage.FindStringSubmatch(n); ofR != nil {
		return ofR[1] == strings.TrimPrefix(name, "r-")
	}
	return n == "lib"+name+"-dev"
}

// isNumbered says whether n is the name with a version at its end, as python3 is python.
func isNumbered(name, n string) bool {
	version, ok := strings.CutPrefix(n, name)
	return ok && version != "" && strings.Trim(version, "0123456789.") == ""
}

// isPart says whether a name begins or ends with a part, and a hyphen between.
func isPart(part, name string) bool {
	return strings.HasPrefix(name, part+"-") || strings.HasSuffix(name, "-"+part)
}

// Found is a package that a search has found.
type Found struct {
	Name, Version, Description string
	SizeBytes                  int64 // on a disk
}

// Search returns up to n packages whose name or description has all the words, best first.
func (a *Archive) Search(ctx context.Context, words string, n int) ([]Found, error) {
	defer limit.Yield(ctx)()
	leave, err := a.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	args := []string{"search", "--"}
	for w := range strings.FieldsSeq(words) {
		args = append(args, regexp.QuoteMeta(w)) // apt-cache reads patterns
	}
	out, err := a.pool.apt(ctx, "apt-cache", args...)
	if err != nil {
		return nil, fmt.Errorf("search packages: %w", err)
	}
	if out == "" {
		return nil, nil
	}
	var names []string
	for line := range strings.Lines(out) {
		name, _, _ := strings.Cut(line, " - ")
		names = append(names, strings.TrimSpace(name))
	}
	ranks := make(map[string]int, len(names)) // one letter finds nearly all packages
	for _, name := range names {
		ranks[name] = rankOf(name, strings.ToLower(words))
	}
	slices.SortFunc(names, func(x, y string) int { return cmp.Or(ranks[x]-ranks[y], len(x)-len(y), strings.Compare(x, y)) })
	names = names[:min(len(names), n)]
	records, err := a.pool.apt(ctx, "apt-cache", append([]string{"show", "--no-all-versions"}, names...)...)
	if err != nil {
		return nil, fmt.Errorf("describe packages: %w", err)
	}
	found := map[string]Found{}
	for rec := range strings.SplitSeq(records, "\n\n") {
		f := recordFields(rec)
		kib, _ := strconv.ParseInt(f["Installed-Size"], 10, 64) // some have none
		found[f["Package"]] = Found{Name: f["Package"], Version: f["Version"], Description: f["Description"], SizeBytes: kib << 10}
	}
	all := make([]Found, 0, len(names))
	for _, n := range names {
		if f, ok := found[n]; ok {
			all = append(all, f)
		}
	}
	return all, nil
}

// rankOf returns 0 for a name that is the words, else 1 more than the number of words that the name
// does not contain. A single letter counts only between hyphens, as in r-base.
func rankOf(name, words string) int {
	if name == words {
		return 0
	}
	rank := 1
	for w := range strings.FieldsSeq(words) {
		if len(w) == 1 {
			w = "-" + w + "-"
		}
		if !strings.Contains("-"+name+"-", w) {
			rank++
		}
	}
	return rank
}

// plain returns a directory of the same lists without compression. Some machines, such as those
// made of container images, keep lists compressed, and apt is then five times as slow.
func (a *Archive) plain(ctx context.Context, dir string) (string, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*_Packages.*"))
	if err != nil || len(files) == 0 {
		return dir, err
	}
	to := filepath.Join(a.pool.dir, "lists")
	if err := os.RemoveAll(to); err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Join(to, "partial"), 0o755); err != nil {
		return "", err
	}
	all, err := filepath.Glob(filepath.Join(dir, "*_*"))
	if err != nil {
		return "", err
	}
	for _, f := range all {
		if !strings.Contains(f, "_Packages") && !strings.HasSuffix(f, "Release") {
			continue
		}
		text, err := a.pool.apt(ctx, "/usr/lib/apt/apt-helper", "cat-file", f)
		if err != nil {
			return "", err
		}
		name := filepath.Base(f)
		if i := strings.Index(name, "_Packages"); i >= 0 {
			name = name[:i+len("_Packages")]
		}
		if err := os.WriteFile(filepath.Join(to, name), []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	return to, nil
}
