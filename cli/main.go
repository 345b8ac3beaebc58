package cli

import (
	"context"
	"io"
	"time"

	"vcn/cli/app"
	"vcn/internal/version"
)

// Version is that of vcnctl. "make build" adds the commit.
var Version = version.Number

// Main runs one command and returns its exit code. args has no program name.
// Ending ctx interrupts the command.
func Main(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, getenv func(string) string) int {
	a := &app.App{
		Stdin: stdin, Stdout: stdout, Stderr: stderr, Getenv: getenv, Version: Version,
		Now: time.Now, Zone: app.ReaderZone(getenv), PollEvery: 2 * time.Second, BeatEvery: 15 * time.Second,
		PatienceAfter: 2 * time.Second,
	}
	a.AtTerminal = a.HasTerminal
	return run(ctx, a, args)
}

func run(ctx context.Context, a *app.App, args []string) int {
	root := rootCommand(a)
	root.SetArgs(args)
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	strictHelpers(root)
	return a.Exit(ctx, args, root.ExecuteContext(ctx))
}
