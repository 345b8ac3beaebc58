package app

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
)

// Exit codes, as docs/reference/cli.md states them.
const (
	ExitOK          = 0
	ExitError       = 1
	ExitUsage       = 2
	ExitNoFit       = 3
	ExitNotFound    = 4
	ExitUnavailable = 5
	ExitInterrupted = 130
)

// App is one run of the command.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	Version        string // of vcnctl

	// Tests set these; see cli.Main for what they are otherwise.
	Now       func() time.Time
	Zone      *time.Location
	PollEvery time.Duration // between looks at what has no long poll

	// ExpectsAbsentHosts says that a host which does not answer is not worth a note.
	ExpectsAbsentHosts bool
	BeatEvery          time.Duration     // between plain lines when nothing changes
	PatienceAfter      time.Duration     // silence before a request is said to be slow
	AtTerminal         func() bool       // somebody can be asked
	Direct             client.Dial       // connects to hosts where there is no proxy; nil: TCP
	Transport          http.RoundTripper // answers requests instead of the hosts; usually nil

	Flags   GlobalFlags
	running bool // a command's own code has begun: errors are no longer usage errors
	printed bool // the answer was written
	notedMu sync.Mutex
	noted   []string // what NoteOnce has written
	// staleNoted is the stale state that the last warning was about.
	staleNoted atomic.Pointer[client.Stale]

	// These are set with the access in use.
	Operator    bool   // the token is an operator's
	Session     bool   // the token is a person's session
	SystemRoots bool   // hosts are trusted as browsers trust them, too
	Project     string // counts where a request names none

	Appendix Appendix // nil for most commands
}

// Appendix is printed with a command's answer: the accounts, codes and links of a list of people.
type Appendix interface {
	// AddTo returns the answer for programs, with the appendix's fields.
	AddTo(answer any) any
	// Show writes the appendix for people.
	Show(a *App)
	// HasSecrets tells whether it holds something that no later command can show.
	HasSecrets() bool
}

// Run is what every command's RunE is made with.
func (a *App) Run(f func(ctx context.Context, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := a.Flags.check(); err != nil {
			return err
		}
		if f := cmd.Flags().Lookup("project"); f != nil && f.Changed { // some commands have a flag of their own
			a.Flags.Project, a.Flags.ProjectGiven = f.Value.String(), true
		}
		if err := a.checkFlags(cmd.Flags()); err != nil {
			return err
		}
		a.running = true
		if err := f(cmd.Context(), args); !errors.Is(err, errDryRunDone) {
			return err
		}
		return nil
	}
}

// checkFlags refuses repeated flags, and notes the firewall rules that cannot do what is probably meant.
func (a *App) checkFlags(set *pflag.FlagSet) (err error) {
	set.Visit(func(f *pflag.Flag) {
		if err == nil {
			err = CheckFlag(f)
		}
		if rules, ok := f.Value.(rulesValue); ok {
			for _, warning := range api.RuleWarnings(*rules.ListValue) {
				a.NoteOnce("--" + f.Name + ": " + warning)
			}
		}
	})
	return err
}
