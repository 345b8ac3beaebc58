package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// The words that begin the lines after the key.
const (
	wordCA         = "ca"
	wordReplacedCA = "replaced-ca"
)

var caLine = lazyregexp.New(`^(` + wordCA + `|` + wordReplacedCA + `) ([0-9a-f]{64})$`)

// KeyFile is what the operator keeps for a restore. Its first line is the key. Each further line has the fingerprint
// of a CA, by which a new machine knows the site's snapshots. A file from before release 0.6 has only the key.
type KeyFile struct {
	Key         *Key
	CAs         []string // one for each site that uses the key
	ReplacedCAs []string // a thief may have their keys
}

// ParseKeyFile reads what KeyFile.Text or Key.Text has returned.
func ParseKeyFile(text []byte) (KeyFile, error) {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	key, err := parseKeyLine(lines[0])
	if err != nil {
		return KeyFile{}, err
	}
	f := KeyFile{Key: key}
	for i, line := range lines[1:] {
		switch words := strings.Fields(line); {
		case len(words) == 0:
		case !caLine.MatchString(strings.Join(words, " ")): // the line is not repeated: it may be a key
			return KeyFile{}, fmt.Errorf("line %d: want %s or %s, and a fingerprint of 64 hexadecimal digits", i+2, wordCA, wordReplacedCA)
		case words[0] == wordCA:
			f.CAs = append(f.CAs, words[1])
		default:
			f.ReplacedCAs = append(f.ReplacedCAs, words[1])
		}
	}
	return f, nil
}

// Text returns the content of the file.
func (f KeyFile) Text() []byte {
	text := f.Key.Text()
	for _, fingerprint := range f.CAs {
		text = fmt.Appendf(text, "%s %s\n", wordCA, fingerprint)
	}
	for _, fingerprint := range f.ReplacedCAs {
		text = fmt.Appendf(text, "%s %s\n", wordReplacedCA, fingerprint)
	}
	return text
}

// NamesCA reports whether the file names any CA.
func (f KeyFile) NamesCA() bool { return len(f.CAs)+len(f.ReplacedCAs) > 0 }

// WithCA returns the file with a site's present CA and those that it has replaced. The CAs of other sites stay.
func (f KeyFile) WithCA(ca api.CA) KeyFile {
	return KeyFile{Key: f.Key,
		CAs:         merge(f.CAs, []string{ca.Fingerprint}, ca.ReplacedFingerprints),
		ReplacedCAs: merge(f.ReplacedCAs, ca.ReplacedFingerprints, []string{ca.Fingerprint})}
}

// merge returns the sorted union of old and added, without removed.
func merge(old, added, removed []string) []string {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(old, added))))
	return slices.DeleteFunc(all, func(s string) bool { return slices.Contains(removed, s) })
}
