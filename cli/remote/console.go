package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
	"vcn/internal/tame"
)

func NodeConsoleCommand(a *app.App) *cobra.Command {
	var follow, interactive bool
	var lines int
	c := &cobra.Command{
		Use: "console CLUSTER NODE", Short: "Show what a node wrote to its console, or type there",
		Long: `Shows the last lines that a node wrote to its serial console: what its kernel and
its services say while it starts, also before it can be logged in to. With --follow
also what it writes from now on, through restarts, until the node is gone or Ctrl-C.

The text is the node's own. On a terminal colours and other control sequences are
left out of it; anywhere else it is as it was written.

With --interactive this terminal becomes the node's: what you type goes there, also
when its network or ssh does not work. Press Enter, and you are root. To leave, type
~. at the start of a line; ~? shows more. Several people may be there: all see the same,
and one of them types.`,
		Example: app.Examples("Why does it not come up?", "vcnctl node console mine compute-1", "Watch it start", "vcnctl node console mine compute-1 --follow",
			"All there is, to a file", "vcnctl node console mine compute-1 --lines 10000 > compute-1.log",
			"Repair what keeps ssh from working", "vcnctl node console mine compute-1 --interactive"),
		Args: app.ExactArgs(2, "a CLUSTER and a NODE"), ValidArgsFunction: a.CompleteNode(1),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if lines < 1 || lines > api.ConsoleLinesMax {
				return app.Usage("invalid flag value", "Try: vcnctl node console --help",
					api.FieldError{Field: "--lines", Value: strconv.Itoa(lines), Want: fmt.Sprintf("1 to %d", api.ConsoleLinesMax)})
			}
			if interactive {
				return consoleType(ctx, a, args[0], args[1])
			}
			return console(ctx, a, args[0], args[1], lines, follow)
		}),
	}
	c.Flags().BoolVarP(&follow, "follow", "F", false, "go on with what it writes")
	c.Flags().BoolVarP(&interactive, "interactive", "i", false, "type at the console; ~. at the start of a line leaves it")
	c.Flags().IntVar(&lines, "lines", api.ConsoleLinesDefault, fmt.Sprintf("how many lines, 1-%d", api.ConsoleLinesMax))
	c.MarkFlagsMutuallyExclusive("interactive", "follow")
	c.MarkFlagsMutuallyExclusive("interactive", "lines")
	return c
}

// consoleEvery is the shortest time between two requests for a console, however much
// the node writes.
const consoleEvery = 200 * time.Millisecond

func console(ctx context.Context, a *app.App, ref, node string, lines int, follow bool) error {
	return a.WithClient(ctx, func(c *client.Client) error {
		done := a.Patience("the console")
		part, err := c.Console(ctx, ref, node, lines)
		done()
		if err != nil {
			return err
		}
		shown := consoleText(a)
		if !follow {
			return a.Print(part, func() { io.WriteString(a.Stdout, shown(part.Text, true)) })
		}
		for {
			switch {
			case part.Text == "":
			case a.Flags.Output == app.OutputTable:
				io.WriteString(a.Stdout, shown(part.Text, false))
			default:
				a.PrintNext(part)
			}
			asked := time.Now()
			next, err := c.ConsoleAfter(ctx, ref, node, part.Position, app.PollWait)
			if why := gone(err); why != "" {
				a.Note("%s", why)
				return nil
			}
			if err != nil {
				return err
			}
			if !pause.For(ctx, consoleEvery-time.Since(asked)) {
				return context.Cause(ctx)
			}
			part = next
		}
	})
}

// gone says why the console can no longer be followed. It is empty while it can.
func gone(err error) string {
	var p *api.Problem
	if errors.As(err, &p) && (p.Code == api.CodeNotFound || p.Code == api.CodeConflict) {
		return app.OneLine(p.Detail)
	}
	return ""
}

// consoleText returns a filter for a guest's text. For a terminal the filter removes control
// sequences and ends the last line. For a file or a pipe it changes nothing.
func consoleText(a *app.App) func(text string, end bool) string {
	if _, ok := app.Terminal(a.Stdout); !ok {
		return func(text string, _ bool) string { return text }
	}
	var t tame.Filter
	return func(text string, end bool) string {
		text = t.Text(text)
		if end && text != "" && !strings.HasSuffix(text, "\n") {
			text += "\n"
		}
		return text
	}
}
