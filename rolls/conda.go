package rolls

import (
	"fmt"
	"strings"

	"vcn/internal/lazyregexp"
)

// Conda says where the roll conda gets its program and its packages.
type Conda struct {
	Micromamba string // URL
	SHA256     string // of the file at that URL
	Channels   []CondaChannel
}

// CondaChannel is the URL of a channel, without a slash at its end.
type CondaChannel string

// Name returns the last part of the URL, by which an environment.yml names the channel.
func (c CondaChannel) Name() string { return string(c[strings.LastIndexByte(string(c), '/')+1:]) }

// Server returns the URL without the name.
func (c CondaChannel) Server() string { return strings.TrimSuffix(string(c), "/"+c.Name()) }

// reCondaWord matches what a shell's read and a quoted text of YAML both take as it is.
var reCondaWord = lazyregexp.New(`^[\w.:/+~%=?&-]*$`)

func (c Conda) check() error {
	words := []string{c.Micromamba, c.SHA256}
	for _, channel := range c.Channels {
		words = append(words, string(channel))
	}
	for _, word := range words {
		if !reCondaWord.MatchString(word) {
			return fmt.Errorf("%w: site.conda: %q: want URLs, and a digest", ErrCluster, word)
		}
	}
	return nil
}
