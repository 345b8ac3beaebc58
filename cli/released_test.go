package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/cli/app"
	"vcn/internal/kept"
)

// commandLines lists every command and every flag that a script may use:
//
//	vcnctl reserve
//	vcnctl reserve --workers string
func commandLines(c *cobra.Command) []string {
	lines := []string{c.CommandPath()}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		lines = append(lines, c.CommandPath()+" --"+f.Name+" "+f.Value.Type())
		if f.Shorthand != "" {
			lines = append(lines, c.CommandPath()+" -"+f.Shorthand+" "+f.Value.Type())
		}
	})
	for _, s := range c.Commands() {
		lines = append(lines, commandLines(s)...)
	}
	return lines
}

// The pinned document has the commands and flags of the last release. Scripts that were written for it still run.
func TestReleasedCommandsAndFlagsAreStillThere(t *testing.T) {
	now := commandLines(rootCommand(&app.App{}))
	kept.Each(t, func(t *testing.T, _ string, released []byte) {
		for line := range strings.Lines(string(released)) {
			if line = strings.TrimSpace(line); !slices.Contains(now, line) {
				t.Errorf("%q is gone or takes another kind of value", line)
			}
		}
	})
}
