package site

import (
	"context"
	"fmt"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
)

const (
	recoveryPoll = 500 * time.Millisecond
	// answersWait is how long --fix waits for hosts before it asks, and mergeWait how long for the merge.
	answersWait = 30 * time.Second
	mergeWait   = 6 * time.Minute
)

// fixRecovery shows what the merge of a restored state will do, allows it, and waits for it.
func fixRecovery(ctx context.Context, a *app.App, yes bool) error {
	plan, err := awaitRecovery(ctx, a, answersWait, func(r *api.Recovery) bool { return len(r.Awaited) == 0 })
	if err != nil {
		return err
	}
	done := []api.Finding{}
	if plan != nil {
		if err := confirmFix(ctx, a, yes, recoveryText(plan)+"Merge the restored state with what the hosts know?", "Nothing is merged"); err != nil {
			return err
		}
		if done, err = app.Ask(ctx, a, "the merge", func(c *client.Client) ([]api.Finding, error) { return c.Fix(ctx) }); err != nil {
			return err
		}
		a.Note("the merge is allowed; it goes on if you stop this command")
	}
	left, err := awaitRecovery(ctx, a, mergeWait, func(*api.Recovery) bool { return false })
	if err != nil {
		return err
	}
	if left != nil {
		return fmt.Errorf("the recovery has not ended within %s; vcnctl doctor says what it waits for", api.FormatDuration(mergeWait))
	}
	return a.Print(api.List[api.Finding]{Items: done}, func() {
		if yes && plan != nil {
			fmt.Fprint(a.Stdout, recoveryText(plan))
		}
		fmt.Fprintln(a.Stdout, "The recovery has ended. No data that exists now expires for seven days.")
	})
}

// awaitRecovery returns the recovery once it is far enough or the time is over, and nil once it has ended.
func awaitRecovery(ctx context.Context, a *app.App, wait time.Duration, enough func(*api.Recovery) bool) (*api.Recovery, error) {
	told := ""
	for deadline := time.Now().Add(wait); ; {
		s, err := app.Ask(ctx, a, "the status", func(c *client.Client) (api.Status, error) { return c.Status(ctx, client.StatusQuery{}) })
		if err != nil {
			return nil, err
		}
		r := s.Recovery
		if r == nil || enough(r) || time.Now().After(deadline) {
			return r, nil
		}
		if text := recoveryWait(r); text != told && text != "" {
			a.Note("%s", text)
			told = text
		}
		if !pause.For(ctx, recoveryPoll) {
			return nil, context.Cause(ctx)
		}
	}
}

func recoveryWait(r *api.Recovery) string {
	switch {
	case len(r.Causes) > 0:
		return app.Printable("waiting for hosts that cannot answer: " + strings.Join(r.Causes, "; "))
	case len(r.Awaited) > 0:
		return "waiting for the answer of " + strings.Join(r.Awaited, ", ")
	case r.Problem == "" && len(r.Absent) > 0:
		return "waiting until these hosts count as dead: " + strings.Join(r.Absent, ", ")
	}
	return r.Problem
}

// recoveryText says what differs from the restored state, and which hosts have not answered.
func recoveryText(r *api.Recovery) string {
	var b strings.Builder
	if lines := r.Lines(); len(lines) > 0 {
		fmt.Fprintf(&b, "This differs from the restored state:\n    %s\n", strings.Join(lines, "\n    "))
	}
	if len(r.Awaited) > 0 {
		fmt.Fprintf(&b, "These hosts have yet to answer, so more may differ: %s\n", strings.Join(r.Awaited, ", "))
	}
	if len(r.Absent) > 0 {
		fmt.Fprintf(&b, "The merge goes on without these hosts, which must be switched off: %s\n", strings.Join(r.Absent, ", "))
	}
	if len(r.Causes) > 0 {
		fmt.Fprintf(&b, "These hosts are up and cannot answer; nodes may still run on them:\n    %s\n", strings.Join(r.Causes, "\n    "))
	}
	return app.Printable(b.String())
}
