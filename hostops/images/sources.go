package images

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// debianKeys is where the keys of Debian's own archives are, which every image has.
const debianKeys = "/usr/share/keyrings/debian-archive-"

// Sources returns this host's sources of packages, as lines of sources.list(5), for
// nodes to install from. It leaves out what a node could not use or must not see:
// files of this host, keys that images do not have, and addresses with a password.
func Sources(ctx context.Context) ([]string, error) {
	targets, err := hostTargets(ctx)
	return parseTargets(targets), err
}

// index is one component of a target, with the place of its entry in this host's sources.
type index struct {
	target
	component, place string
}

// hostIndexes returns the indexes of this host's sources. apt prints an unknown value as its name, such as $(COMPONENT).
func hostIndexes(ctx context.Context) (all []index, _ error) {
	// apt reads both of its formats, and says what it made of them. Without its lists,
	// which need not be there, it answers at once.
	out, err := exec.CommandContext(ctx, "apt-get", "indextargets", "--no-release-info", "-o", "Dir::State::lists=/nonexistent/",
		"--format", "$(REPO_URI) $(RELEASE) $(COMPONENT) $(SOURCESENTRY)", "Created-By: Packages").Output()
	if err != nil {
		return nil, fmt.Errorf("list package sources: %w", err)
	}
	for line := range strings.Lines(string(out)) {
		if f := strings.SplitN(strings.TrimSpace(line), " ", 4); len(f) == 4 {
			all = append(all, index{target{f[0], f[1], keyOf(f[3])}, f[2], f[3]})
		}
	}
	return all, nil
}

// hostTargets returns a line for each index of this host's sources: URI SUITE COMPONENT [KEY].
func hostTargets(ctx context.Context) (string, error) {
	all, err := hostIndexes(ctx)
	_, known := HostSystem()
	codename, debian := hostRelease()
	var targets strings.Builder
	for _, x := range all {
		if debian && !known {
			x.suite = aliasLaterRelease(x.suite, codename)
		}
		fmt.Fprintln(&targets, x.uri, x.suite, x.component, x.key)
	}
	return targets.String(), err
}

var (
	signedBy = regexp.MustCompile(`(?i)\bsigned-by[=:]\s*([^\s\]]+)`)
	comment  = regexp.MustCompile(`(?m)^#.*\n?`)
	stanza   = regexp.MustCompile(`(?m)(^.*\S.*\n?)+`)
)

// keyOf returns the key that an entry of the sources names, which apt does not print.
func keyOf(place string) string {
	if m := signedBy.FindStringSubmatch(entryAt(place)); m != nil {
		return m[1]
	}
	return ""
}

// entryAt returns the text of an entry of the sources. Its place is FILE:N, where N counts the lines of a file in the
// old format, and the stanzas of one in the new.
func entryAt(place string) string {
	file, n := splitPlace(place)
	text, _ := os.ReadFile(file) // apt has just read it
	entries := strings.Split(string(text), "\n")
	if hasStanzas(file) {
		entries = stanza.FindAllString(comment.ReplaceAllString(string(text), ""), -1)
	}
	if n < 1 || n > len(entries) {
		return ""
	}
	return entries[n-1]
}

func splitPlace(place string) (file string, n int) {
	colon := strings.LastIndex(place, ":")
	n, _ = strconv.Atoi(place[colon+1:])
	return place[:max(colon, 0)], n
}

func hasStanzas(file string) bool { return filepath.Ext(file) == ".sources" }

// target is one suite of a repository. Without a key apt takes those that the host trusts.
type target struct{ uri, suite, key string }

func (t target) debianKey() bool { return t.key == "" || strings.HasPrefix(t.key, debianKeys) }

// parseTargets returns the sources that nodes can use.
func parseTargets(targets string) []string {
	return foldTargets(targets, func(t target) bool {
		u, err := url.Parse(t.uri)
		return t.debianKey() && err == nil && u.User == nil && (u.Scheme == "http" || u.Scheme == "https")
	})
}

// foldTargets returns one line of sources.list(5) for each suite that is wanted.
func foldTargets(targets string, wanted func(target) bool) []string {
	var order []target
	components := map[target][]string{}
	for line := range strings.Lines(targets) {
		f := strings.Fields(line)
		if len(f) < 3 || strings.HasPrefix(f[2], "$(") {
			continue
		}
		t := target{uri: f[0], suite: f[1]}
		if len(f) > 3 {
			t.key = f[3]
		}
		if !wanted(t) {
			continue
		}
		t.key = ""
		if _, ok := components[t]; !ok {
			order = append(order, t)
		}
		if !slices.Contains(components[t], f[2]) {
			components[t] = append(components[t], f[2])
		}
	}
	lines := make([]string, 0, len(order))
	for _, t := range order {
		lines = append(lines, fmt.Sprintf("deb %s %s %s", t.uri, t.suite, strings.Join(components[t], " ")))
	}
	return lines
}
