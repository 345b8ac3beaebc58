package rolls

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"vcn/internal/yamltree"
)

// A small archive can stand for much work, by compression, by aliases and by naming one file many times.
// These limits bound that work. They apply only to new rolls, because a stored roll must always open.
const (
	rollFileLimit    = yamltree.Limit(4 * RollFileBytesMax) // roll.yaml with its aliases expanded
	tarBytesMax      = RollBytesMax + 2<<20                 // with roll.yaml, the headers and the directories
	nameBytesMax     = 1024                                 // of a file
	usedBytesMax     = SeedBytesMax                         // of files, each counted as often as it is named
	templateBytesMax = 256 << 10                            // the same of the seed files that have actions
)

// origin has the limits that depend on where a roll comes from.
type origin struct {
	tarBytesMax  int64
	nameBytesMax int
	readYAML     func(text []byte) (any, error)
}

var (
	fromUser  = origin{tarBytesMax, nameBytesMax, func(text []byte) (any, error) { return yamltree.ReadYAML(text, rollFileLimit) }}
	fromStore = origin{math.MaxInt64, math.MaxInt, yamltree.ReadStored}
)

// checkUses bounds the files that roll.yaml names. Each use of a file copies it, and each use of a template parses it.
func (r *Roll) checkUses() error {
	used, templates := 0, 0
	for _, a := range r.Apply {
		for _, name := range slices.Concat(a.Scripts, a.FirstRun) {
			used += len(r.Files[name])
		}
		for _, f := range slices.Concat(a.Files, a.Seed) {
			used += len(r.Files[f.Source])
		}
	}
	if used > usedBytesMax {
		return fmt.Errorf("%w: the files that %s names have %d bytes, at most %d; a file counts each time that it is named",
			ErrTooLarge, rollFile, used, usedBytesMax)
	}
	for _, a := range r.Apply {
		for _, f := range a.Seed {
			if text := r.Files[f.Source]; hasAction(text) {
				templates += len(text)
			}
		}
	}
	if templates > templateBytesMax {
		return fmt.Errorf("%w: the seed files with {{ in them have %d bytes, at most %d; a file counts each time that it is named",
			ErrTooLarge, templates, templateBytesMax)
	}
	return nil
}

// hasAction reports whether a template has an action. The file may be in UTF-16.
func hasAction(file []byte) bool { return bytes.Contains(decodeText(file), []byte("{{")) }
