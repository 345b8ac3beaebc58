package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/proxy"
)

// SilentExit ends the command with a code and no message of its own: what there
// was to say has been said.
type SilentExit struct{ Code int }

func (e *SilentExit) Error() string { return fmt.Sprintf("exit code %d", e.Code) }

// Usage is a wrong command line.
func Usage(detail, next string, errs ...api.FieldError) error {
	return &api.Problem{Title: "Usage", Status: 400, Code: api.CodeInvalid, Detail: detail, Errors: errs, Next: next}
}

// asUsage makes a usage problem of what cobra says about a command line.
func asUsage(err error) error {
	var p *api.Problem
	if errors.As(err, &p) {
		return err
	}
	return Usage(strings.TrimSpace(err.Error()), "Try: vcnctl --help")
}

// FlagError makes a usage problem that names the flag.
func FlagError(cmd *cobra.Command, err error) error {
	next := "Try: " + cmd.CommandPath() + " --help"
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 { // the flag is of a command that was guessed
			return UnknownCommand(cmd, words)
		}
		return Usage(err.Error(), strings.TrimSpace(guessFlag(cmd, unknown.GetSpecifiedName())+"\n"+next))
	}
	var invalid *pflag.InvalidValueError
	if !errors.As(err, &invalid) {
		return Usage(err.Error(), next)
	}
	cause := errors.Unwrap(invalid)
	want := cmp.Or(wantOfType[invalid.GetFlag().Value.Type()], cause.Error())
	var f api.FieldError
	var p *api.Problem
	switch {
	case errors.As(cause, &p): // it is about more than the value
		return p
	case errors.As(cause, &f):
		want = f.Want
	}
	return Usage("invalid flag value", next,
		api.FieldError{Field: "--" + invalid.GetFlag().Name, Value: invalid.GetValue(), Want: want})
}

// exclusiveGroups is the annotation in which cobra keeps the groups of MarkFlagsMutuallyExclusive.
const exclusiveGroups = "cobra_annotation_mutually_exclusive"

// CheckExclusiveFlags refuses flags that exclude each other, before cobra does so in words that are hard to read.
func CheckExclusiveFlags(cmd *cobra.Command, _ []string) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		for _, other := range strings.Fields(strings.Join(f.Annotations[exclusiveGroups], " ")) {
			if err == nil && other != f.Name && cmd.Flags().Changed(other) {
				err = Usage("--"+f.Name+" and --"+other+" exclude each other", "Leave out one of them.")
			}
		}
	})
	return err
}

// wantOfType describes the valid values of each of pflag's types.
var wantOfType = map[string]string{
	"int":     "a whole number",
	"uint64":  "a whole number, 0 or more",
	"float64": "a number",
	"bool":    "true or false",
}

// ProblemOf makes every error a problem, and gives it a next step.
func (a *App) ProblemOf(err error) *api.Problem {
	var p *api.Problem
	var f api.FieldError
	switch {
	case errors.As(err, &p):
		c := *p
		p = &c
	case errors.As(err, &f):
		p = api.Invalid("invalid value", []api.FieldError{f})
	case errors.Is(err, client.ErrWrongCluster):
		p = &api.Problem{Status: 421, Code: api.CodeWrongCluster, Detail: err.Error()}
	case errors.Is(err, client.ErrUnavailable):
		p = &api.Problem{Status: 503, Code: api.CodeUnavailable, Detail: err.Error()}
		if through := new(proxy.Error); errors.As(err, &through) {
			p.Next = "To reach the hosts without the proxy, add their addresses to NO_PROXY."
		}
	default:
		p = &api.Problem{Status: 500, Code: api.CodeInternal, Detail: err.Error()}
	}
	p.Errors, p.Detail = api.Short(p.Errors), api.HideIn(p.Detail)
	if p.Next == "" {
		p.Next = nextSteps[p.Code]
	}
	if more := operatorSteps[p.Code]; a.Operator && more != "" && p.Limit == "" {
		p.Next = strings.TrimSpace(p.Next + "\n" + more)
	}
	return p
}

var nextSteps = map[api.Code]string{
	api.CodeUnauthorized: "Ask the operator for a new token, then: vcnctl context add NAME --replace --host HOST --token TOKEN",
	api.CodeForbidden:    "Use a token that may do this: vcnctl context list",
	api.CodeNotFound:     "See what there is: vcnctl list --all",
	api.CodeNoFit:        "Ask for less, for later, or for shorter: vcnctl when",
	api.CodeExpired:      "Ask again with: vcnctl when",
	api.CodeDataLoss:     "See what would be lost with --dry-run. To do it all the same, add: --allow-data-loss NAME",
	api.CodeForming:      "The cluster of hosts is still forming; look again with: vcnctl status",
	api.CodeNoLeader:     "Hosts are choosing a leader or are cut off; look again with: vcnctl status",
	api.CodeUnavailable:  "Check the addresses with: vcnctl context show. Give another host with --host.",
	api.CodeWrongCluster: "Use the token and the host of one cluster: vcnctl context add NAME --host HOST --token TOKEN",
}

// operatorSteps are for whom the hosts answer them: an operator's token.
var operatorSteps = map[api.Code]string{
	api.CodeNoFit:    "See what is free: vcnctl host list",
	api.CodeForming:  "See which hosts are there: vcnctl host list",
	api.CodeNoLeader: "See which hosts live: vcnctl host list",
}

// exitCode is the exit code of a problem.
func exitCode(p *api.Problem) int {
	switch p.Code {
	case api.CodeInvalid, api.CodeTooLarge:
		return ExitUsage
	case api.CodeNoFit:
		return ExitNoFit
	case api.CodeNotFound:
		return ExitNotFound
	case api.CodeForming, api.CodeNoLeader, api.CodeUnavailable:
		return ExitUnavailable
	case api.CodeInterrupted:
		return ExitInterrupted
	}
	return ExitError
}

// fail tells the error and returns its exit code.
func (a *App) fail(ctx context.Context, err error) int {
	var exit *SilentExit
	if errors.As(err, &exit) {
		return exit.Code
	}
	p := a.ProblemOf(err)
	if ctx.Err() != nil && p.Code != api.CodeInterrupted {
		p = Interrupted("interrupted", "")
	}
	if b, err := Encode(a.Flags.Output, p); err == nil && b != nil {
		fmt.Fprintf(a.Stderr, "%s", b)
		return exitCode(p)
	}
	fmt.Fprintln(a.Stderr, "vcnctl: "+Printable(a.problemText(p)))
	return exitCode(p)
}

// problemText is the problem for people, its times in their zone: what is
// wrong, what would fit, and what to do.
func (a *App) problemText(p *api.Problem) string {
	reader := a.Reader()
	var b strings.Builder
	b.WriteString(reader.Headline(p))
	for _, line := range reader.Faults(p) {
		b.WriteString("\n  " + line)
	}
	if p.Until != "" {
		b.WriteString("\nThe longest possible end: " + a.Zoned(p.Until))
	}
	for i, line := range a.offersText(p.Nearest) {
		if i == 0 {
			b.WriteString("\nWhat would fit (nothing is held):")
		}
		b.WriteString("\n  " + line)
	}
	if p.Next != "" {
		b.WriteString("\n" + reader.Advice(p))
	}
	return b.String()
}

// Interrupted returns the problem of a command that was told to stop.
func Interrupted(detail, next string) *api.Problem {
	return &api.Problem{Status: 499, Code: api.CodeInterrupted, Detail: detail, Next: next}
}

// UsageIf is a usage problem if there are errors; they are sorted by flag.
func UsageIf(detail string, errs []api.FieldError) error {
	if len(errs) == 0 {
		return nil
	}
	slices.SortFunc(errs, func(a, b api.FieldError) int { return strings.Compare(a.Field, b.Field) })
	return Usage(detail, "Nothing was changed.", errs...)
}

// FlagErrors returns the mistakes in a request as mistakes in flags.
func FlagErrors(wrong []api.FieldError) error {
	if len(wrong) == 0 {
		return nil
	}
	for i := range wrong {
		wrong[i].Field = "--" + wrong[i].Field
	}
	return Usage("invalid flag value", "", wrong...)
}

// Exit tells the error of the command line args, and returns the exit code.
func (a *App) Exit(ctx context.Context, args []string, err error) int {
	if err == nil {
		return ExitOK
	}
	if a.Appendix != nil && a.Appendix.HasSecrets() && !a.printed { // they are valid although the command failed
		err = cmp.Or(a.Print(struct{}{}, func() {}), err)
	}
	if !a.running {
		err = asUsage(err)
		// A wrong flag may stand before the one that asks for a form.
		if form := wantedForm(args); form != "" {
			a.Flags.Output = form
		}
	}
	return a.fail(ctx, err)
}

// wantedForm looks for -o json or -o yaml in a command line that could not be
// read; it is empty if neither is there.
func wantedForm(args []string) string {
	for i, arg := range args {
		value, found := "", true
		switch {
		case arg == "--":
			return ""
		case arg == "-o" || arg == "--output":
			if i+1 < len(args) {
				value = args[i+1]
			}
		case strings.HasPrefix(arg, "--output="):
			value = strings.TrimPrefix(arg, "--output=")
		case strings.HasPrefix(arg, "-o"):
			value = strings.TrimPrefix(strings.TrimPrefix(arg, "-o"), "=")
		default:
			found = false
		}
		if found && (value == OutputJSON || value == OutputYAML) {
			return value
		}
	}
	return ""
}

// offersText is offers as lines of an error, in the reader's zone.
func (a *App) offersText(items []api.Offer) []string {
	var lines []string
	for _, o := range items {
		var slots []string
		for _, p := range o.Parts {
			slots = append(slots, a.ClockTime(p.Start)+" to "+a.ClockTime(p.End))
		}
		if len(slots) == 0 {
			slots = []string{o.Summary}
		}
		lines = append(lines, fmt.Sprintf("%s: %s, %s of %s", o.Kind, strings.Join(slots, " and "), wording.Count(o.Workers, "worker"), ShapeText(o.Shape, o.Devices)))
	}
	return lines
}

func IsNotFound(err error) bool {
	p, ok := errors.AsType[*api.Problem](err)
	return ok && p.Code == api.CodeNotFound
}

func NotFound(detail, next string) error {
	return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: detail, Next: next}
}

func Conflict(detail, next string, reasons ...string) error {
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: detail, Reasons: reasons, Next: next}
}

func IsUnavailable(err error) bool {
	var p *api.Problem
	if errors.As(err, &p) {
		return exitCode(p) == ExitUnavailable
	}
	return errors.Is(err, client.ErrUnavailable)
}
