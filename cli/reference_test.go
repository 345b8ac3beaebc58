package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/cli/app"
)

const referenceFile = "../docs/reference/cli.md"

const referenceIntro = `# vcnctl

Written by ` + "`make update`" + `; do not edit.

This page describes each command of vcnctl. A command takes the flags in its own table, the [global flags](#global-flags),
and the [shared flags](#shared-flags) that its section names. ` + "`vcnctl COMMAND --help`" + ` prints all the flags of a command
in one list.

`

func TestReferenceIsFresh(t *testing.T) {
	want := reference(t)
	if *updateGolden {
		if err := os.WriteFile(referenceFile, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(referenceFile)
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("docs/reference/cli.md is stale (%v): make update", err)
	}
}

func TestEveryCommandHasTextAndExamples(t *testing.T) {
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		if c.Name() == "completion" || c.Name() == "help" {
			return // cobra's own
		}
		if c.Short == "" || c.Long == "" || c.Example == "" {
			t.Errorf("%s lacks a short or long text or examples", c.CommandPath())
		}
		if !strings.Contains(c.Example, c.CommandPath()) {
			t.Errorf("no example of %s uses it", c.CommandPath())
		}
		for _, s := range c.Commands() {
			walk(s)
		}
	}
	walk(rootCommand(&app.App{}))
}

func TestHelpListsEachCommandUnderATask(t *testing.T) {
	root := rootCommand(&app.App{})
	strictHelpers(root)
	help := root.UsageString()
	first, last := strings.Index(help, "Reserve and use a cluster:\n  reserve "), strings.Index(help, "Operate the site:\n")
	if !root.AllChildCommandsHaveGroup() || first < 0 || last < first {
		t.Errorf("want reserve first, the operator's commands last, and none without a task:\n%s", help)
	}
}

// reference returns docs/reference/cli.md: every command of the tree, with its text, flags and examples,
// in Markdown. cobra's own generator would bring a Markdown parser along for its manual pages.
func reference(t *testing.T) []byte {
	a := &app.App{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard, Getenv: func(string) string { return "" }, Now: time.Now, Zone: time.UTC}
	root := rootCommand(a)
	root.InitDefaultCompletionCmd() // which running the tree does by itself
	shared := sharedFlags(t, root)
	var b bytes.Buffer
	b.WriteString(referenceIntro)
	contents(&b, root)
	b.WriteString("\n## Global flags\n\nEvery command takes these flags.\n\n")
	flagTable(&b, flagRows(root.PersistentFlags()))
	section(&b, root, shared)
	shared.write(&b)
	return b.Bytes()
}

func commands(c *cobra.Command) []*cobra.Command {
	var out []*cobra.Command
	for _, s := range c.Commands() {
		if s.IsAvailableCommand() && s.Name() != "help" {
			out = append(out, s)
		}
	}
	slices.SortFunc(out, func(a, b *cobra.Command) int { return strings.Compare(a.Name(), b.Name()) })
	return out
}

func contents(b *bytes.Buffer, c *cobra.Command) {
	for _, s := range commands(c) {
		fmt.Fprintf(b, "- [%s](#%s): %s\n", s.CommandPath(), strings.ReplaceAll(s.CommandPath(), " ", "-"), s.Short)
		if s.Name() != "completion" {
			contents(b, s)
		}
	}
}

func section(b *bytes.Buffer, c *cobra.Command, shared flagIndex) {
	fmt.Fprintf(b, "\n## %s\n\n", c.CommandPath())
	text := c.Long
	if text == "" {
		text = c.Short
	}
	b.WriteString(strings.TrimSpace(text) + "\n")
	if c.Runnable() && (len(commands(c)) == 0 || c.HasParent() && c.HasAvailableLocalFlags()) {
		fmt.Fprintf(b, "\n```\n%s\n```\n", c.UseLine())
	}
	if c.HasParent() {
		own, links := shared.split(flagRows(c.LocalFlags()))
		if len(own) > 0 {
			b.WriteString("\n")
			flagTable(b, own)
		}
		if len(links) > 0 {
			fmt.Fprintf(b, "\nShared flags: %s.\n", strings.Join(links, ", "))
		}
	}
	if c.Example != "" {
		var plain []string
		for line := range strings.Lines(c.Example) {
			plain = append(plain, strings.TrimPrefix(strings.TrimRight(line, "\n"), "  "))
		}
		fmt.Fprintf(b, "\n```sh\n%s\n```\n", strings.Join(plain, "\n"))
	}
	if c.Name() == "completion" {
		fmt.Fprintf(b, "\n`%s bash|zsh|fish|powershell` writes the script; `--help` tells where to put it.\n", c.CommandPath())
		return
	}
	for _, s := range commands(c) {
		section(b, s, shared)
	}
}

// flagRow is a flag's row in a table. Two commands share a flag if their rows are equal.
type flagRow struct{ name, line string }

func flagTable(b *bytes.Buffer, rows []flagRow) {
	b.WriteString("| flag | |\n|---|---|\n")
	for _, row := range rows {
		b.WriteString(row.line)
	}
}

func flagRows(flags *pflag.FlagSet) (rows []flagRow) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		name := "`--" + f.Name
		if t, _ := pflag.UnquoteUsage(f); t != "" {
			name += " " + t
		}
		name += "`"
		if f.Shorthand != "" {
			name = "`-" + f.Shorthand + "`, " + name
		}
		usage := strings.ReplaceAll(f.Usage, "|", "\\|")
		if d := f.DefValue; d != "" && d != "0" && d != "false" && d != "[]" && !strings.Contains(usage, "(default") {
			usage += fmt.Sprintf(" (default %s)", d)
		}
		rows = append(rows, flagRow{f.Name, fmt.Sprintf("| %s | %s |\n", name, usage)})
	})
	return rows
}
