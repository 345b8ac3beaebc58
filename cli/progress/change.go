package progress

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// changeWaitMax is how long a command waits for nodes to take a change, unless it is told otherwise.
const changeWaitMax = 3 * time.Minute

const WaitLong = `On a cluster that runs, the command waits until the nodes have the change. It exits
with 1 and says why if a node fails or takes too long; the change stands, and the
hosts try again. A node that is stopped gets the change when it starts.`

// WaitFlags say how long a change is followed.
type WaitFlags struct {
	Wait    bool // also until workers have joined and left
	NoWait  bool
	WaitMax app.SpanValue
}

func (f *WaitFlags) Register(fl *pflag.FlagSet, waitMaxDefault string) {
	fl.BoolVar(&f.NoWait, "no-wait", false, "return at once, before the nodes have the change")
	fl.Var(&f.WaitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: "+waitMaxDefault+")")
}

func (f *WaitFlags) Check(set *pflag.FlagSet, dryRun bool) error {
	if wait, _ := set.GetBool("wait"); set.Changed("wait") && !wait {
		f.NoWait = true
	}
	switch {
	case f.Wait && dryRun:
		return CheckWait(set, f.Wait, dryRun)
	case f.NoWait && (f.Wait || set.Changed("wait-timeout")):
		return app.Usage("--no-wait excludes --wait and --wait-timeout", "Give one of them")
	}
	return nil
}

func Runs(r api.Reservation) bool {
	return r.State == api.StateProvisioning || r.State == api.StateReady || r.State == api.StateActive
}

// AwaitChange waits until the nodes have a change that was made. It returns an error if one that may run
// lacks it. accounts says that the change decides who may log in.
func AwaitChange(ctx context.Context, a *app.App, c *client.Client, f WaitFlags, r api.Reservation, accounts bool) (_ api.Reservation, err error) {
	if f.NoWait {
		return r, nil
	}
	began, waitMax := time.Now(), time.Duration(f.WaitMax)
	if f.Wait && !changed(r) {
		if r, err = awaitWorkers(ctx, a, c, r, waitMax); err != nil {
			return r, cmp.Or(stands(ctx, r), err)
		}
	} else if !f.Wait {
		waitMax = cmp.Or(waitMax, changeWaitMax)
	}
	if err := rolloutFailure(r); err != nil && f.Wait {
		return r, err
	}
	if len(NodesIn(r, api.ConfigUpdating)) > 0 {
		waiting, cancel := ctx, context.CancelFunc(func() {})
		if waitMax > 0 {
			waiting, cancel = context.WithDeadline(ctx, began.Add(waitMax))
		}
		defer cancel()
		view := &behindView{a: a, began: a.Now()}
		last, _, err := watchIn(waiting, a, c, r.ID, view, func(r api.Reservation) bool { return len(NodesIn(r, api.ConfigUpdating)) == 0 })
		if last.ID != "" {
			r = last
		}
		if err := stands(ctx, r); err != nil {
			return r, err
		}
		if err != nil && waiting.Err() == nil {
			a.Note("%s was changed, but whether its nodes have the change is not known", r.Name)
			return r, err
		}
	}
	return r, judgeNodes(a, r, accounts)
}

// changed: no worker is left to join, to leave or to be installed, or waiting for that is in vain.
func changed(r api.Reservation) bool {
	return r.Change == nil && !RollsOut(r) && r.State != api.StateProvisioning || !Runs(r) || len(NodesIn(r, api.ConfigFailed)) > 0
}

// awaitWorkers shows workers join and leave.
func awaitWorkers(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, waitMax time.Duration) (api.Reservation, error) {
	a.Note("changing %s (%s): %s", r.Name, r.ID, cmp.Or(ChangeText(a, r.Change), RolloutText(r.Rollout), "its nodes come up"))
	watch := &changeWatch{began: a.Now()}
	view := PartView{NewView(a, a.Stderr), func(r api.Reservation) api.Reservation { return watch.shown(r, a.Now()) }}
	r, err := WaitIn(ctx, a, c, r, waitMax, view, changed, "changed")
	if err != nil {
		return r, err
	}
	if len(NodesIn(r, api.ConfigFailed)) == 0 && rolloutFailure(r) == nil {
		fmt.Fprint(a.Stderr, watch.summary(r.Name, a.Now()))
	}
	return r, Outcome(r, true)
}

// stands returns the error for somebody who has ended the waiting with Ctrl-C, or nil.
func stands(ctx context.Context, r api.Reservation) error {
	if ctx.Err() == nil {
		return nil
	}
	return app.Interrupted("interrupted; the reservation "+r.Name+" goes on, and the change stands", "See which nodes have it: vcnctl show "+r.Name)
}

// judgeNodes says what there is to say of the nodes after a change, and returns an error if the change has not
// reached a node that may run. A node of a lost host may: that matters of the frontend, and for accounts.
func judgeNodes(a *app.App, r api.Reservation, accounts bool) error {
	var lack, later, notes []api.Node
	for _, n := range r.Nodes {
		switch {
		case !n.Behind() && n.State == "ready" && n.Message != "":
			notes = append(notes, n)
		case !n.Behind():
		case n.Config != api.ConfigDeferred, n.State == "lost" && (accounts || n.Role == api.RoleFrontend):
			lack = append(lack, n)
		default:
			later = append(later, n)
		}
	}
	for _, line := range ByReason(notes, func(n api.Node) string { return n.Message }) {
		a.Note("%s", line)
	}
	for _, line := range ByReason(later, func(n api.Node) string { return "gets the change when it is ready; " + n.ConfigMessage }) {
		a.Note("%s", a.InReaderZone(line))
	}
	if len(lack) == 0 {
		return nil
	}
	return &api.Problem{Status: 500, Code: api.CodeInternal,
		Detail:  fmt.Sprintf("the change of %s has not reached %d of its %d nodes", r.Name, len(lack), len(r.Nodes)),
		Reasons: ByReason(lack, func(n api.Node) string { return JoinTexts(n.ConfigMessage, n.DiskWarning) }),
		Next:    "The change stands, and the hosts try again by themselves. See how far they are: vcnctl show " + r.Name}
}

// CheckWait refuses what cannot be waited for.
func CheckWait(set *pflag.FlagSet, wait, dryRun bool) error {
	switch {
	case wait && dryRun:
		return app.Usage("--wait and --dry-run exclude each other", "A dry run books nothing that could be waited for")
	case set.Changed("wait-timeout") && !wait:
		return app.Usage("--wait-timeout is for --wait", "Add --wait, or leave it out")
	}
	return nil
}
