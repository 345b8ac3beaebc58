package rolls

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/internal/lazyregexp"
)

// SourcesMax bounds the sources of one roll.
const SourcesMax = 8

// Source is a signed repository of Debian packages.
type Source struct {
	URL string `json:"url"`
	// Suites has the suite for each system that gets the source. That of a flat repository ends in "/".
	Suites     map[string]string `json:"suites"`
	Components []string          `json:"components,omitempty"`
	Key        string            `json:"key"` // a file of the roll with the public OpenPGP keys that may sign it
}

// On returns address, suite and components as sources.list(5) has them, or "" if the system does not get the source.
func (s Source) On(system System) string {
	suite := s.Suites[system.String()]
	if suite == "" {
		return ""
	}
	return strings.Join(append([]string{s.URL, suite}, s.Components...), " ")
}

// RecipeSource is a source of one of a recipe's rolls, on the recipe's system.
type RecipeSource struct {
	Source
	Roll *Roll
	Line string // see Source.On
}

// Sources returns the sources that the recipe's rolls name for its system, in order.
func (r Recipe) Sources() (out []RecipeSource) {
	for _, roll := range r.Rolls {
		for _, s := range roll.Sources {
			if line := s.On(r.System); line != "" {
				out = append(out, RecipeSource{s, roll, line})
			}
		}
	}
	return out
}

// KeyFile returns the source's key, and a name for it by which apt knows its form. One key has one name,
// because apt refuses two files of keys for a source that two rolls name.
func (s RecipeSource) KeyFile() (name string, content []byte) {
	content = s.Roll.Files[s.Key]
	return fmt.Sprintf("vcn-%.8x%s", sha256.Sum256(content), keySuffix(content)), content
}

// keySuffix returns the suffix for a file of public keys, or "" if the content is something else.
func keySuffix(b []byte) string {
	switch {
	case bytes.Contains(b, []byte("PRIVATE KEY BLOCK-----")):
		return ""
	case bytes.Contains(b, []byte("-----BEGIN PGP PUBLIC KEY BLOCK-----")):
		return ".asc"
	case len(b) > 0 && (b[0]&0xfc == 0x98 || b[0] == 0xc6): // a packet of type 6, in the old or the new form (RFC 9580, 4.2)
		return ".gpg"
	}
	return ""
}

// None of these can leave its place in a line of sources.list(5).
var (
	reSourceURL = lazyregexp.New(`^https?://[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?(/[A-Za-z0-9._~:%+/-]{0,500})?$`)
	reSuite     = lazyregexp.New(`^[A-Za-z0-9._+/-]{1,100}$`)
)

func (c *checker) sources() {
	if n := len(c.roll.Sources); n > SourcesMax {
		c.bad("sources", fmt.Sprint(n), fmt.Sprintf("at most %d entries", SourcesMax))
		return
	}
	for i, s := range c.roll.Sources {
		at := fmt.Sprintf("sources[%d].", i)
		if !reSourceURL.MatchString(s.URL) {
			shown := s.URL[strings.LastIndexByte(s.URL, '@')+1:] // without a password
			c.bad(at+"url", shown, "http:// or https://, a host and a path; no password, because every node gets the address")
		}
		if key, ok := c.roll.Files[s.Key]; !ok {
			c.bad(at+"key", s.Key, c.roll.wantFile(s.Key)+"; a source must be signed")
		} else if keySuffix(key) == "" {
			c.bad(at+"key", s.Key, "a public OpenPGP key, as gpg --export writes it")
		}
		c.suites(at, s)
		c.length(at+"components", len(s.Components))
		for j, name := range s.Components {
			if !reSuite.MatchString(name) {
				c.bad(fmt.Sprintf("%scomponents[%d]", at, j), name, "one word, such as main")
			}
		}
	}
}

func (c *checker) suites(at string, s Source) {
	if len(s.Suites) == 0 {
		c.bad(at+"suites", "", "a suite for each system, such as {debian-13: trixie}")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Suites)) {
		suite := s.Suites[name]
		switch system, err := ParseSystem(name); {
		case err != nil || name == "":
			c.bad(at+"suites", name, wantSystem())
		case !c.roll.WorksOn(system):
			c.bad(at+"suites", name, "a system that is in systems")
		case !reSuite.MatchString(suite):
			c.bad(at+"suites."+name, suite, "one word, such as "+system.Codename())
		case strings.HasSuffix(suite, "/") != (len(s.Components) == 0):
			c.bad(at+"suites."+name, suite, `a suite with components such as [main], or a directory such as "./" without any`)
		}
	}
}
