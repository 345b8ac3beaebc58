package images

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"vcn/rolls"
)

// A host's sources may call a release by an alias such as stable. That moves on to the next release, while the host
// and its images stay with theirs.

var (
	aliasSuite = regexp.MustCompile(`^(stable|oldstable|oldoldstable|testing)(-.+)?$`)
	sourceWord = regexp.MustCompile(`[^\s:]+`)
)

// namedSuite returns an index's suite with a codename in place of its alias, or "" if it is to stay. It stays if another
// entry has that suite already: then it is a vendor's "stable", or a "testing" that the operator has pinned.
func namedSuite(x index, all []index, codename string) string {
	m := aliasSuite.FindStringSubmatch(x.suite)
	if m == nil || !x.debianKey() {
		return ""
	}
	named := codename + m[2]
	for _, other := range all {
		if !other.debianKey() || other.suite != named {
			continue
		}
		if other.uri != x.uri || m[1] == "testing" {
			return ""
		}
	}
	return named
}

// namedSources returns all of this host's sources with a system's codename in place of aliases. They are in one text
// for each suffix of their files, which tells apt the format. Without an alias the result is nil.
func namedSources(ctx context.Context, s rolls.System) (map[string]string, error) {
	all, err := hostIndexes(ctx)
	if err != nil {
		return nil, err
	}
	var places []string
	entries, renamed := map[string]string{}, false
	for _, x := range all {
		if !slices.Contains(places, x.place) {
			places, entries[x.place] = append(places, x.place), entryAt(x.place)
		}
		if named := namedSuite(x, all, s.Codename()); named != "" {
			entries[x.place], renamed = replaceWord(entries[x.place], x.suite, named), true
		}
	}
	if !renamed {
		return nil, nil
	}
	texts := map[string]string{".list": "", ".sources": ""}
	for _, place := range places {
		suffix := ".list"
		if file, _ := splitPlace(place); hasStanzas(file) {
			suffix = ".sources"
		}
		texts[suffix] += entries[place] + "\n\n"
	}
	return texts, nil
}

func replaceWord(text, old, with string) string {
	return sourceWord.ReplaceAllStringFunc(text, func(word string) string {
		if word == old {
			return with
		}
		return word
	})
}

// useHostSources gives a pool the host's sources and pins. If the sources have an alias, it gets a copy without.
func (p *pool) useHostSources(ctx context.Context, s rolls.System) error {
	texts, err := namedSources(ctx, s)
	if err != nil || texts == nil {
		p.hostParts = hostSourceParts
		return err
	}
	p.hostParts = filepath.Join(p.dir, "host-sources")
	if err := os.MkdirAll(p.hostParts, 0o755); err != nil {
		return err
	}
	for suffix, text := range texts {
		if err := writeSourceFile(filepath.Join(p.hostParts, "host"+suffix), text); err != nil {
			return err
		}
	}
	return p.configure(fmt.Sprintf("Dir::Etc::sourcelist \"/dev/null\"; Dir::Etc::sourceparts %q;\n", p.hostParts))
}

// writeSourceFile writes only a changed text, because apt makes its cache anew after each write. It may have passwords.
func writeSourceFile(name, text string) error {
	if old, err := os.ReadFile(name); err == nil && string(old) == text {
		return nil
	}
	return os.WriteFile(name, []byte(text), 0o600)
}

// aliasLaterRelease returns a suite of a host whose Debian is later than all systems, with "stable" in place of its
// release. rolls.SourcesFor rewrites that for each system, also if it has never heard of the host's codename.
func aliasLaterRelease(suite, codename string) string {
	release, _, _ := strings.Cut(suite, "-")
	if slices.Contains([]string{codename, "testing", "unstable", "sid"}, release) {
		return "stable" + suite[len(release):]
	}
	return suite
}
