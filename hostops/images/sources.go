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

// hostTargets returns a line for each index of this host's sources: URI SUITE COMPONENT [KEY].
// apt prints an unknown value as its name, such as $(COMPONENT).
func hostTargets(ctx context.Context) (string, error) {
	// apt reads both of its formats, and says what it made of them. Without its lists,
	// which need not be there, it answers at once.
	out, err := exec.CommandContext(ctx, "apt-get", "indextargets", "--no-release-info", "-o", "Dir::State::lists=/nonexistent/",
		"--format", "$(REPO_URI) $(RELEASE) $(COMPONENT) $(SOURCESENTRY)", "Created-By: Packages").Output()
	if err != nil {
		return "", fmt.Errorf("list package sources: %w", err)
	}
	var targets strings.Builder
	for line := range strings.Lines(string(out)) {
		if f := strings.SplitN(strings.TrimSpace(line), " ", 4); len(f) == 4 {
			fmt.Fprintln(&targets, f[0], f[1], f[2], keyOf(f[3]))
		}
	}
	return targets.String(), nil
}

var (
	signedBy = regexp.MustCompile(`(?i)\bsigned-by[=:]\s*([^\s\]]+)`)
	comment  = regexp.MustCompile(`(?m)^#.*\n?`)
	stanza   = regexp.MustCompile(`(?m)(^.*\S.*\n?)+`)
)

// keyOf returns the key that an entry of the sources names, which apt does not print. The entry is
// FILE:N, where N counts the lines of a file in the old format, and the stanzas of one in the new.
func keyOf(entry string) string {
	colon := strings.LastIndex(entry, ":")
	file := entry[:max(colon, 0)]
	n, _ := strconv.Atoi(entry[colon+1:])
	text, _ := os.ReadFile(file) // apt has just read it
	entries := strings.Split(string(text), "\n")
	if filepath.Ext(file) == ".sources" {
		entries = stanza.FindAllString(comment.ReplaceAllString(string(text), ""), -1)
	}
	if n >= 1 && n <= len(entries) {
		if m := signedBy.FindStringSubmatch(entries[n-1]); m != nil {
			return m[1]
		}
	}
	return ""
}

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
