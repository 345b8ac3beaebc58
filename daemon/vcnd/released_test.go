package main

import (
	"strings"
	"testing"

	"vcn/internal/kept"
)

// The pinned document has the commands of the last release, with the kind of value of each flag. Units and scripts
// that were written for that release still run.
func TestReleasedCommandsAndFlagsAreStillThere(t *testing.T) {
	kept.Each(t, func(t *testing.T, _ string, released []byte) {
		for line := range strings.Lines(string(released)) {
			path, flag, _ := strings.Cut(strings.TrimSpace(line), " -")
			name, kind, _ := strings.Cut(flag, " ")
			cmd, rest, err := root().Find(strings.Fields(path)[1:])
			if err != nil || len(rest) > 0 {
				t.Errorf("%q is gone", path)
				continue
			}
			f := cmd.Flag(strings.TrimPrefix(name, "-"))
			if len(name) == 1 {
				f = cmd.LocalFlags().ShorthandLookup(name)
			}
			if name != "" && (f == nil || f.Value.Type() != kind) {
				t.Errorf("%q is gone or takes another kind of value", strings.TrimSpace(line))
			}
		}
	})
}
