package app

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/wording"
)

// Output forms.
const (
	OutputTable = "table"
	OutputJSON  = "json"
	OutputYAML  = "yaml"
)

// GlobalFlags are those that every command takes.
type GlobalFlags struct {
	Context string
	Config  string
	Hosts   []string
	Token   string
	Project string
	Output  string

	SystemRoots  bool
	ProjectGiven bool // also if it is empty
}

func (g *GlobalFlags) check() error {
	if !slices.Contains([]string{OutputTable, OutputJSON, OutputYAML}, g.Output) {
		value := g.Output
		g.Output = OutputTable
		return Usage("invalid flag value", "", api.FieldError{Field: "--output", Value: value, Want: "table, json or yaml"})
	}
	return nil
}

// Examples makes cobra's example text of pairs of comment and command.
func Examples(pairs ...string) string {
	var b strings.Builder
	for i := 0; i+1 < len(pairs); i += 2 {
		if i > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "  # %s\n  %s", pairs[i], pairs[i+1])
	}
	return b.String()
}

// Group is a command that only has sub-commands.
func Group(use, short, long, example string, subs ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example,
		Args: func(cmd *cobra.Command, args []string) error { return UnknownCommand(cmd, args) },
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(subs...)
	return c
}

// ExactArgs wants n arguments and says what they are.
func ExactArgs(n int, what string) cobra.PositionalArgs { return argsBetween(n, n, what) }

// MinArgs wants n arguments or more.
func MinArgs(n int, what string) cobra.PositionalArgs { return argsBetween(n, math.MaxInt, what) }

// MaxArgs wants up to n arguments.
func MaxArgs(n int, what string) cobra.PositionalArgs { return argsBetween(0, n, what) }

func argsBetween(least, most int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return Usage(wrongCount(cmd, what, args), "Try: "+cmd.CommandPath()+" --help")
		}
		return nil
	}
}

func wrongCount(cmd *cobra.Command, what string, args []string) string {
	return fmt.Sprintf("%s wants %s, and got %s", cmd.CommandPath(), what, wording.Count(len(args), "argument"))
}
