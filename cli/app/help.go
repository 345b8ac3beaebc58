package app

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// FlagGroup is a heading in the help of a command with many flags.
type FlagGroup struct {
	Title string
	Flags []string
}

// CommonFlags returns the group of the flags that most uses of a command need.
func CommonFlags(flags ...string) FlagGroup { return FlagGroup{"Common flags", flags} }

// GroupFlags makes a command's help show its flags in groups. The first group stands before the description, so that
// it is on the first screen. A flag is shown in the first group that names it. Names that the command lacks are
// skipped, because commands share groups.
func GroupFlags(c *cobra.Command, first FlagGroup, others ...FlagGroup) {
	c.SetHelpFunc(func(c *cobra.Command, _ []string) {
		h := groupedHelp{w: c.OutOrStdout(), own: c.LocalFlags(), shown: map[string]bool{}}
		if fd, ok := Terminal(h.w); ok {
			h.width, _ = ScreenSize(fd)
		}
		fmt.Fprintf(h.w, "%s\n\nUsage:\n  %s\n", c.Short, c.UseLine())
		h.printGroup(first)
		fmt.Fprintf(h.w, "\n%s\n\nExamples:\n%s\n", strings.TrimSpace(c.Long), c.Example)
		for _, g := range others {
			h.printGroup(g)
		}
		rest := FlagGroup{Title: "Other flags"}
		h.own.VisitAll(func(f *pflag.Flag) { rest.Flags = append(rest.Flags, f.Name) })
		h.printGroup(rest)
		h.printFlags("Global Flags", c.InheritedFlags())
	})
}

type groupedHelp struct {
	w     io.Writer
	width int // 0: lines are not wrapped
	own   *pflag.FlagSet
	shown map[string]bool
}

func (h groupedHelp) printGroup(g FlagGroup) {
	set := pflag.NewFlagSet(g.Title, pflag.ContinueOnError)
	set.SortFlags = false
	for _, name := range g.Flags {
		if f := h.own.Lookup(name); f != nil && !h.shown[name] {
			set.AddFlag(f)
			h.shown[name] = true
		}
	}
	h.printFlags(g.Title, set)
}

func (h groupedHelp) printFlags(title string, set *pflag.FlagSet) {
	if set.HasAvailableFlags() {
		fmt.Fprintf(h.w, "\n%s:\n%s", title, set.FlagUsagesWrapped(h.width))
	}
}
