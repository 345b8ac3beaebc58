package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
)

// followMax is how long a command waits for nodes to take a change, unless it is told otherwise.
const followMax = 3 * time.Minute

const followLong = `On a cluster that runs, the command waits until the nodes have the change. It exits
with 1 and says why if a node fails or takes too long; the change stands, and the
hosts try again. A node that is stopped gets the change when it starts.`

// followFlags say how long a change is followed.
type followFlags struct {
	wait    bool // also until workers have joined and left
	noWait  bool
	waitMax spanValue
}

func (f *followFlags) register(fl *pflag.FlagSet, waitMaxDefault string) {
	fl.BoolVar(&f.noWait, "no-wait", false, "return at once, before the nodes have the change")
	fl.Var(&f.waitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: "+waitMaxDefault+")")
}

func (f *followFlags) check(set *pflag.FlagSet, dryRun bool) error {
	if set.Changed("wait") && !f.wait {
		f.noWait = true
	}
	switch {
	case f.wait && dryRun:
		return checkWait(set, f.wait, dryRun)
	case f.noWait && (f.wait || set.Changed("wait-timeout")):
		return usage("--no-wait excludes --wait and --wait-timeout", "Give one of them")
	}
	return nil
}

// carryOut makes a change, and follows it. done ends the patience.
func (a *app) carryOut(ctx context.Context, c *client.Client, f changeFlags, ref string, ch api.Change, done func()) error {
	r, err := c.Change(ctx, ref, ch, f.allow)
	done()
	if err != nil {
		if ctx.Err() != nil {
			a.note("whether %s was changed is not known; see: vcnctl show %s", ref, ref)
		}
		return a.asFarAsItGoes(err, ref)
	}
	if err := a.changeCodes(ctx, c, r); err != nil {
		return err
	}
	if err := a.giveLinks(ctx, c, r.ID, r.Name); err != nil {
		return err
	}
	if runs(r) && r.End.Before(f.endBefore) {
		a.note("%s ends in %s now: %s", r.Name, span(r.End.Sub(a.now()).Round(time.Second)), r.Spec.Cut())
	}
	if r, err = a.followChange(ctx, c, f.followFlags, r, changesAccounts(ch)); err != nil {
		if a.givenList().codes() > 0 { // they are shown only this once
			return cmp.Or(a.print(r, func() {}), err)
		}
		return err
	}
	return a.print(r, func() {
		a.showChanged(r)
		a.showAccounts(r, ch.Users)
	})
}

func runs(r api.Reservation) bool {
	return r.State == api.StateProvisioning || r.State == api.StateReady || r.State == api.StateActive
}

// followChange waits until the nodes have a change that was made. It returns an error if one that may run
// lacks it. accounts says that the change decides who may log in.
func (a *app) followChange(ctx context.Context, c *client.Client, f followFlags, r api.Reservation, accounts bool) (_ api.Reservation, err error) {
	if f.noWait {
		return r, nil
	}
	began, waitMax := time.Now(), time.Duration(f.waitMax)
	if f.wait && !changed(r) {
		if r, err = a.followWorkers(ctx, c, r, waitMax); err != nil {
			return r, cmp.Or(stands(ctx, r), err)
		}
	} else if !f.wait {
		waitMax = cmp.Or(waitMax, followMax)
	}
	if err := rolloutFailure(r); err != nil && f.wait {
		return r, err
	}
	if len(nodesIn(r, api.ConfigUpdating)) > 0 {
		waiting, cancel := ctx, context.CancelFunc(func() {})
		if waitMax > 0 {
			waiting, cancel = context.WithDeadline(ctx, began.Add(waitMax))
		}
		defer cancel()
		view := &behindView{a: a, began: a.now()}
		last, _, err := a.followIn(waiting, c, r.ID, view, func(r api.Reservation) bool { return len(nodesIn(r, api.ConfigUpdating)) == 0 })
		if last.ID != "" {
			r = last
		}
		if err := stands(ctx, r); err != nil {
			return r, err
		}
		if err != nil && waiting.Err() == nil {
			a.note("%s was changed, but whether its nodes have the change is not known", r.Name)
			return r, err
		}
	}
	return r, a.judgeNodes(r, accounts)
}

// changed: no worker is left to join, to leave or to be installed, or waiting for that is in vain.
func changed(r api.Reservation) bool {
	return r.Change == nil && !rollsOut(r) && r.State != api.StateProvisioning || !runs(r) || len(nodesIn(r, api.ConfigFailed)) > 0
}

// followWorkers shows workers join and leave.
func (a *app) followWorkers(ctx context.Context, c *client.Client, r api.Reservation, waitMax time.Duration) (api.Reservation, error) {
	a.note("changing %s (%s): %s", r.Name, r.ID, cmp.Or(a.changeText(r.Change), rolloutText(r.Rollout), "its nodes come up"))
	watch := &changeWatch{began: a.now()}
	view := partView{a.newView(a.stderr), func(r api.Reservation) api.Reservation { return watch.shown(r, a.now()) }}
	r, err := a.waitIn(ctx, c, r, waitMax, view, changed, "changed")
	if err != nil {
		return r, err
	}
	if len(nodesIn(r, api.ConfigFailed)) == 0 && rolloutFailure(r) == nil {
		fmt.Fprint(a.stderr, watch.summary(r.Name, a.now()))
	}
	return r, outcome(r, true)
}

// stands returns the error for somebody who has ended the waiting with Ctrl-C, or nil.
func stands(ctx context.Context, r api.Reservation) error {
	if ctx.Err() == nil {
		return nil
	}
	return interrupted("interrupted; the reservation "+r.Name+" goes on, and the change stands", "See which nodes have it: vcnctl show "+r.Name)
}

func nodesIn(r api.Reservation, config string) []api.Node {
	return slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return n.Config != config })
}

// nodesWith names a few of the nodes of which something is true.
func nodesWith(r api.Reservation, is func(api.Node) bool) string {
	var names []string
	for _, n := range r.Nodes {
		if is(n) {
			names = append(names, n.Name)
		}
	}
	return someNodes(names)
}

// judgeNodes says what there is to say of the nodes after a change, and returns an error if the change has not
// reached a node that may run. A node of a lost host may: that matters of the frontend, and for accounts.
func (a *app) judgeNodes(r api.Reservation, accounts bool) error {
	if runs(r) && len(nodesIn(r, "")) == len(r.Nodes) {
		a.note("hosts of an older version do not say whether the nodes have the change")
		return nil
	}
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
	for _, line := range byReason(notes, func(n api.Node) string { return n.Message }) {
		a.note("%s", line)
	}
	for _, line := range byReason(later, func(n api.Node) string { return "gets the change when it is ready; " + n.ConfigMessage }) {
		a.note("%s", a.inReaderZone(line))
	}
	if len(lack) == 0 {
		return nil
	}
	return &api.Problem{Status: 500, Code: api.CodeInternal,
		Detail:  fmt.Sprintf("the change of %s has not reached %d of its %d nodes", r.Name, len(lack), len(r.Nodes)),
		Reasons: byReason(lack, func(n api.Node) string { return joinTexts(n.ConfigMessage, n.DiskWarning) }),
		Next:    "The change stands, and the hosts try again by themselves. See how far they are: vcnctl show " + r.Name}
}

// byReason returns a line for each reason, with the nodes that have it. It returns few lines, however many
// nodes there are.
func byReason(nodes []api.Node, reason func(api.Node) string) (lines []string) {
	var order []string
	names := map[string][]string{}
	for _, n := range nodes {
		why := reason(n)
		if names[why] = append(names[why], n.Name); len(names[why]) == 1 {
			order = append(order, why)
		}
	}
	for _, why := range order[:min(len(order), nodeLinesMax)] {
		lines = append(lines, oneLine(someNodes(names[why])+dash(why)))
	}
	if more := len(order) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more reasons", more))
	}
	return lines
}

// joinTexts joins the texts that are not empty.
func joinTexts(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(s string) bool { return s == "" }), "; ")
}

// nodeNotes returns all that a node has to say: its message, why it lacks a change, and which disks are full.
func nodeNotes(n api.Node) string {
	if !n.Until.IsZero() {
		n.DiskWarning = joinTexts(n.DiskWarning, "extra, until "+n.Until.UTC().Format(time.RFC3339))
	}
	if n.NotRenewed != "" {
		n.DiskWarning = joinTexts(n.DiskWarning, "not renewed: "+n.NotRenewed)
	} else if n.Outdated {
		n.DiskWarning = joinTexts(n.DiskWarning, "outdated software")
	}
	if !n.Behind() {
		return joinTexts(n.Message, n.DiskWarning)
	}
	if strings.HasSuffix(n.ConfigMessage, n.Message) {
		n.Message = ""
	}
	return joinTexts(n.Message, "lacks the latest change"+dash(n.ConfigMessage), n.DiskWarning)
}

// behindView says which nodes are awaited, once that takes a while, and then every few seconds.
type behindView struct {
	a     *app
	began time.Time
	said  time.Time
}

func (v *behindView) every() time.Duration                    { return v.a.patienceAfter }
func (v *behindView) update(r api.Reservation, now time.Time) { v.tick(r, now) }
func (v *behindView) close(api.Reservation, time.Time)        {}

func (v *behindView) tick(r api.Reservation, now time.Time) {
	awaited := nodesIn(r, api.ConfigUpdating)
	if len(awaited) == 0 || now.Sub(v.began) < v.a.patienceAfter || now.Sub(v.said) < 5*v.a.patienceAfter {
		return
	}
	v.said = now
	v.a.note("waiting for %d of %d nodes (%s): %s", len(awaited), len(r.Nodes), span(now.Sub(v.began)),
		byReason(awaited, func(n api.Node) string { return n.ConfigMessage })[0])
}

func (a *app) showChanged(r api.Reservation) {
	fmt.Fprintf(a.stdout, "Changed %s (%s): %s to %s, %s.\n", r.Name, r.ID, a.clockTime(r.Start), a.clockTime(r.End), r.State)
	switch updating := len(nodesIn(r, api.ConfigUpdating)); {
	case r.Change != nil, rollsOut(r):
		fmt.Fprintf(a.stdout, "Going on: %s\nFollow it with: vcnctl show %s\n", joinTexts(a.changeText(r.Change), rolloutText(r.Rollout)), r.Name)
	case r.Rollout != nil:
		fmt.Fprintf(a.stdout, "Left to do: %s\n", rolloutText(r.Rollout))
	case updating > 0:
		fmt.Fprintf(a.stdout, "Going on: %d of %d nodes have yet to take the change\nFollow it with: vcnctl show %s\n", updating, len(r.Nodes), r.Name)
	case runs(r) && len(nodesIn(r, api.ConfigCurrent)) == len(r.Nodes):
		fmt.Fprintln(a.stdout, "Every node has the change.")
	}
	if command := renewCommand(r.Rollout); command != "" {
		fmt.Fprintf(a.stdout, "Renew the frontend with: %s\n", command)
	}
}

// showAccounts prints what the owners of accounts need to log in.
func (a *app) showAccounts(r api.Reservation, users []api.User) {
	if len(users) == 0 {
		return
	}
	account := "ACCOUNT"
	if len(users) == 1 {
		account = users[0].Name
	}
	if r.Frontend == nil || !runs(r) {
		fmt.Fprintf(a.stdout, "To log in, once it runs: ssh %s@ADDRESS. Then vcnctl user list %s has the address and the host key.\n", account, r.Name)
		return
	}
	fmt.Fprintf(a.stdout, "To log in: ssh %s@%s\n", account, r.Frontend.Address)
	if fingerprint := api.KeyFingerprint(r.Frontend.HostKey); fingerprint != "" {
		fmt.Fprintf(a.stdout, "Host key:  %s\n", fingerprint)
	}
}

// noteBehind says which nodes lack the latest change.
func (a *app) noteBehind(r api.Reservation) {
	behind := slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return !n.Behind() })
	for _, line := range byReason(behind, func(n api.Node) string { return "lacks the latest change" + dash(n.ConfigMessage) }) {
		a.note("%s", a.inReaderZone(line))
	}
}
