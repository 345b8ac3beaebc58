package images

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"vcn/rolls"
)

// always is what every tree has beside what rolls name.
var always = []string{"?essential", "?priority(required)", "apt"}

// pool is a private apt: the host's sources and keys, but its own lists, its
// own archives, and an empty system as the starting point.
type pool struct {
	dir   string // such as CacheDir/apt
	conf  string
	netns string // Config.FetchNetns
	// hostParts is the directory with the host's sources or their copy. It is empty if the pool has others.
	hostParts string
	stale     error // why the sources could not be read; if not nil, the lists are those of last time
}

func (p *pool) archives() string { return filepath.Join(p.dir, "archives") }

// newPool writes the private configuration. Of the host's, only the sources,
// keys, pins and the ways of fetching hold; its hooks would run on the host.
func newPool(ctx context.Context, dir, netns string) (*pool, error) {
	p := &pool{dir: dir, conf: filepath.Join(dir, "apt.conf"), netns: netns}
	for _, d := range []string{"archives/partial", "lists/partial", "empty"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	// apt keeps its locks beside this empty file, and makes its cache anew if that is written.
	status, err := os.OpenFile(filepath.Join(dir, "status"), os.O_CREATE, 0o644)
	if err == nil {
		err = status.Close()
	}
	if err != nil {
		return nil, err
	}
	dump, err := exec.CommandContext(ctx, "apt-config", "dump").Output()
	if err != nil {
		return nil, fmt.Errorf("read the host's apt configuration: %w", err)
	}
	conf := fetchOptions(string(dump)) + fmt.Sprintf(`
Dir::Etc::parts "%[1]s/empty"; Dir::Etc::main "/dev/null";
Dir::State "%[1]s"; Dir::State::lists "%[1]s/lists"; Dir::State::status "%[1]s/status";
Dir::Cache "%[1]s"; Dir::Cache::archives "%[1]s/archives";
Acquire::Languages "none"; Acquire::Retries "3";
APT::Update::Error-Mode "any";
APT::Install-Recommends "false"; APT::Sandbox::User "root"; APT::Get::Assume-Yes "true";
`, dir)
	return p, os.WriteFile(p.conf, []byte(conf), 0o644)
}

// configure adds lines to the private configuration.
func (p *pool) configure(lines string) error {
	conf, err := os.ReadFile(p.conf)
	if err != nil {
		return err
	}
	return os.WriteFile(p.conf, append(conf, lines...), 0o644)
}

var fetchOption = regexp.MustCompile(`^Acquire::(http|https|Check-|ForceIPv|Max-)[^ ]* ".+";$`)

// fetchOptions picks from apt-config's dump how to fetch: proxies, certificates,
// time checks.
func fetchOptions(dump string) string {
	var b strings.Builder
	for _, line := range strings.Split(dump, "\n") {
		if fetchOption.MatchString(line) {
			b.WriteString(line + "\n")
		}
	}
	return b.String()
}

func (p *pool) apt(ctx context.Context, tool string, args ...string) (string, error) {
	argv := append([]string{tool}, args...)
	if p.netns != "" {
		argv = append([]string{"nsenter", "--net=" + p.netns}, argv...)
	}
	cmd := command(ctx, argv...)
	cmd.Env = append(os.Environ(), "APT_CONFIG="+p.conf, "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive")
	cmd.WaitDelay = killWait
	var out limitedBuffer
	var tail tailBuffer
	cmd.Stdout, cmd.Stderr = &out, &tail
	if err := runLocked(cmd); err != nil {
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		return "", &aptError{command: tool + " " + args[0], err: err, reason: aptReason(out.String()), output: tail.String(), printed: out.String()}
	}
	return out.String(), nil
}

// update reads the sources' indexes. Without a network, those of last time do.
func (p *pool) update(ctx context.Context, progress func(string)) error {
	// The next command makes apt's binary cache anew, and only if an index has changed.
	_, err := p.apt(ctx, "apt-get", "update", "-q", "-o", "pkgCacheFile::Generate=false")
	if err == nil || ctx.Err() != nil {
		return err
	}
	if lists, _ := filepath.Glob(filepath.Join(p.dir, "lists", "*_Packages*")); len(lists) > 0 {
		p.stale = err
		progress("package sources cannot be read; going on with what is known of them")
		return nil
	}
	return fmt.Errorf("read package sources: %w", err)
}

// resolve returns the packages that an empty system would install to have these. It asks apt for the
// downloads into an empty directory, because a simulated installation takes three times as long.
func (p *pool) resolve(ctx context.Context, names []string) ([]Package, error) {
	ask := []string{"install", "-q", "--print-uris", "-o", "Dir::Cache::archives=" + filepath.Join(p.dir, "empty")}
	out, err := p.apt(ctx, "apt-get", slices.Concat(ask, always, names)...)
	if err != nil {
		return nil, err
	}
	ps := parseDownloads(out)
	if len(ps) == 0 {
		return nil, fmt.Errorf("%w: apt-get would install nothing", ErrBuild)
	}
	return ps, nil
}

var downloadLine = regexp.MustCompile(`(?m)^'.*' ([^ _]+)_([^ _]+)_([a-z0-9]+)\.deb [0-9]+`)

// parseDownloads returns the packages that apt-get --print-uris lists.
func parseDownloads(out string) []Package {
	var ps []Package
	for _, m := range downloadLine.FindAllStringSubmatch(out, -1) {
		ps = append(ps, Package{Name: m[1], Version: strings.ReplaceAll(m[2], "%3a", ":"), Arch: m[3]})
	}
	return ps
}

// describe adds digests and sizes from the signed indexes, and returns the index entries
// for a flat repository of exactly these packages.
func (p *pool) describe(ctx context.Context, ps []Package) (string, error) {
	args := []string{"show"}
	for _, q := range ps {
		args = append(args, q.Name+"="+q.Version)
	}
	out, err := p.apt(ctx, "apt-cache", args...)
	if err != nil {
		return "", err
	}
	return flatIndex(out, ps)
}

// flatIndex turns apt-cache's records into a Packages file whose files lie beside
// it, and fills in digest and size.
func flatIndex(records string, ps []Package) (string, error) {
	want := map[string]*Package{}
	for i := range ps {
		want[ps[i].Name+" "+ps[i].Version] = &ps[i]
	}
	var b strings.Builder
	for _, rec := range strings.Split(records, "\n\n") {
		f := recordFields(rec)
		q := want[f["Package"]+" "+f["Version"]]
		if q == nil || q.SHA256 != "" || f["SHA256"] == "" || f["Architecture"] != q.Arch {
			continue
		}
		q.SHA256 = f["SHA256"]
		if _, err := fmt.Sscan(f["Size"], &q.Size); err != nil {
			return "", fmt.Errorf("package %s: size %q: %w", q.Name, f["Size"], err)
		}
		for _, line := range strings.Split(strings.TrimSpace(rec), "\n") {
			if strings.HasPrefix(line, "Filename:") {
				line = "Filename: ./" + q.file()
			}
			b.WriteString(line + "\n")
		}
		b.WriteString("\n")
	}
	for _, q := range ps {
		if q.SHA256 == "" {
			return "", fmt.Errorf("%w: package %s %s: no record with a digest", ErrBuild, q.Name, q.Version)
		}
	}
	return b.String(), nil
}

// recordFields reads the one-line fields of a control record.
func recordFields(rec string) map[string]string {
	f := map[string]string{}
	for _, line := range strings.Split(rec, "\n") {
		if k, v, ok := strings.Cut(line, ": "); ok && !strings.HasPrefix(k, " ") {
			f[k] = strings.TrimSpace(v)
		}
	}
	return f
}

// fetch downloads what is missing and checks the digest of every file.
func (p *pool) fetch(ctx context.Context, names []string, ps []Package, progress func(string)) error {
	var missing int
	var bytes int64
	for _, q := range ps {
		if fi, err := os.Stat(filepath.Join(p.archives(), q.file())); err != nil || fi.Size() != q.Size {
			missing++
			bytes += q.Size
		}
	}
	if missing > 0 {
		progress(fmt.Sprintf("downloading %d packages, %d MB", missing, bytes/1e6))
		args := append([]string{"install", "-q", "--download-only"}, append(slices.Clone(always), names...)...)
		if _, err := p.apt(ctx, "apt-get", args...); err != nil {
			return fmt.Errorf("download packages: %w", err)
		}
	}
	for _, q := range ps {
		if err := ctx.Err(); err != nil {
			return err
		}
		name := filepath.Join(p.archives(), q.file())
		got, err := fileDigest(name)
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: package %s %s was not downloaded", ErrBuild, q.Name, q.Version)
		}
		if err != nil {
			return err
		}
		if got != q.SHA256 {
			_ = os.Remove(name) // so that the next build fetches it again
			return fmt.Errorf("package %s %s: %w", q.Name, q.Version, ErrCorrupt)
		}
	}
	return nil
}

// aptError is a tool of apt that failed.
type aptError struct {
	command string
	err     error
	reason  string // why packages cannot be installed, in plain words; may be empty
	output  string // the end of it
	printed string // its standard output
}

func (e *aptError) Error() string {
	if e.reason != "" {
		return fmt.Sprintf("%v: %s", ErrBuild, e.reason)
	}
	return fmt.Sprintf("%v: %s: %v\n%s", ErrBuild, e.command, e.err, e.output)
}

// Unwrap returns ErrBuild.
func (e *aptError) Unwrap() error { return ErrBuild }

// refusesPackages reports whether apt has failed because a package is unknown or cannot be installed.
func refusesPackages(err error) bool {
	var e *aptError
	return errors.As(err, &e) && (e.reason != "" || noPackage.MatchString(e.output))
}

// unmetLine is a line of apt's list of unmet dependencies, such as " a : Depends: b (>= 2) but
// it is not installable". Later lines of the same package have no name. What conflicts with
// a virtual package has no "but".
var unmetLine = regexp.MustCompile(`(?m)^ *(?:([a-z0-9][a-z0-9+.-]+)(?::[a-z0-9]+)? : )?(Pre-Depends|Depends|Conflicts|Breaks): ([a-z0-9][a-z0-9+.-]+)(?:[^\n]* but (.*))?`)

// aptReason says in plain words what apt's list of unmet dependencies means. A conflict is a
// reason; that something cannot be installed often only follows from it.
func aptReason(out string) string {
	_, list, ok := strings.Cut(out, "The following packages have unmet dependencies:")
	if !ok {
		return ""
	}
	var conflicts, missing []string
	rivals := map[string]string{} // by the virtual package that only one of them can be
	name := ""
	for _, m := range unmetLine.FindAllStringSubmatch(list, -1) {
		if m[1] != "" {
			name = m[1]
		}
		switch {
		case m[2] == "Conflicts" && m[4] == "" && rivals[m[3]] == "":
			rivals[m[3]] = name
		case m[2] == "Conflicts" && m[4] == "":
			conflicts = append(conflicts, fmt.Sprintf("%s does not go with %s, as both are a %s", rivals[m[3]], name, m[3]))
		case m[2] == "Conflicts" || m[2] == "Breaks":
			conflicts = append(conflicts, name+" does not go with "+m[3])
		case strings.HasPrefix(m[4], "it is not"):
			missing = append(missing, name+" needs "+m[3]+", which cannot be installed")
		default:
			missing = append(missing, name+" needs another version of "+m[3])
		}
	}
	if len(conflicts) > 0 {
		missing = conflicts
	}
	const few = 3
	return strings.Join(missing[:min(len(missing), few)], ", and ")
}

var (
	noPackage = regexp.MustCompile(`(?:Unable to locate package|Package '?)\s*([a-z0-9][a-z0-9+.-]+)'?`)
	badScript = regexp.MustCompile(`error processing (?:package|archive) ([a-z0-9][a-z0-9+.-]+)`)
)

// blame adds to an error of apt or dpkg which roll asked for the package.
func blame(err error, r rolls.Recipe) error {
	if err == nil || !errors.Is(err, ErrBuild) {
		return err
	}
	for _, re := range []*regexp.Regexp{badScript, noPackage} {
		m := re.FindStringSubmatch(err.Error())
		if m == nil {
			continue
		}
		for _, e := range r.Packages() {
			switch {
			case e.Name != m[1]:
			case e.Roll == nil:
				return fmt.Errorf("package %s, which the reservation asks for: %w", m[1], err)
			case re == noPackage:
				return fmt.Errorf("roll %s: package %s is not in the sources of %s: %w", e.Roll.ID(), m[1], r.System, err)
			default:
				return fmt.Errorf("roll %s: package %s: %w", e.Roll.ID(), m[1], err)
			}
		}
		return fmt.Errorf("package %s, which the rolls' packages need: %w", m[1], err)
	}
	return err
}
