package reservation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
)

func showChangePlan(a *app.App, p api.ChangePlan) {
	if len(p.Fields) == 0 {
		fmt.Fprintf(a.Stdout, "Nothing of %s would change.\n", app.OneLine(p.Name))
		return
	}
	fmt.Fprint(a.Stdout, changeTable(a, p))
	fmt.Fprintf(a.Stdout, "\nSlot: %s to %s. Nothing was changed.\n", a.ClockTime(p.Start), a.ClockTime(p.End))
	showCostChange(a, p.Cost)
	if p.LosesData {
		fmt.Fprintf(a.Stdout, "It LOSES DATA. To do it all the same, add: --allow-data-loss %s\n", app.OneLine(p.Name))
	}
}

// changeTable is a plan field by field.
func changeTable(a *app.App, p api.ChangePlan) string {
	rows := make([][]string, len(p.Fields))
	for i, c := range p.Fields {
		how := c.How
		if how == api.HowLosesData {
			how = strings.ToUpper(how)
		}
		rows[i] = []string{c.Field, a.Zoned(c.From), a.Zoned(c.To), how, c.Note}
	}
	return app.RenderTable([]string{"FIELD", "FROM", "TO", "HOW", "NOTE"}, rows)
}

// carryOut makes a change, and follows it. done ends the patience.
func carryOut(ctx context.Context, a *app.App, c *client.Client, f changeFlags, ref string, ch api.Change, done func()) error {
	r, err := c.Change(ctx, ref, ch, f.allow)
	done()
	if err != nil {
		if ctx.Err() != nil {
			a.Note("whether %s was changed is not known; see: vcnctl show %s", ref, ref)
		}
		return asFarAsItGoes(a, err, ref)
	}
	if err := changeCodes(ctx, a, c, r); err != nil {
		return err
	}
	if err := settleList(ctx, a, c, r.ID, r.Name); err != nil {
		return err
	}
	if progress.Runs(r) && r.End.Before(f.endBefore) {
		a.Note("%s ends in %s now: %s", r.Name, wording.Elapsed(r.End.Sub(a.Now()).Round(time.Second)), r.Cut())
	}
	if r, err = progress.AwaitChange(ctx, a, c, f.WaitFlags, r, changesAccounts(ch)); err != nil {
		if givenList(a).codes() > 0 { // they are shown only this once
			return cmp.Or(a.Print(r, func() {}), err)
		}
		return err
	}
	return a.Print(r, func() {
		showChanged(a, r)
		showRules(a, r, ch.Reach != nil || ch.ReachFrom != nil)
		showAccounts(a, r, ch.Users)
	})
}

func showChanged(a *app.App, r api.Reservation) {
	fmt.Fprintf(a.Stdout, "Changed %s (%s): %s to %s, %s.\n", r.Name, r.ID, a.ClockTime(r.Start), a.ClockTime(r.End), r.State)
	switch updating := len(progress.NodesIn(r, api.ConfigUpdating)); {
	case r.Change != nil, progress.RollsOut(r):
		fmt.Fprintf(a.Stdout, "In progress: %s\nFollow it with: vcnctl show %s\n", progress.JoinTexts(progress.ChangeText(a, r.Change), progress.RolloutText(r.Rollout)), r.Name)
	case r.Rollout != nil:
		fmt.Fprintf(a.Stdout, "Left to do: %s\n", progress.RolloutText(r.Rollout))
	case updating > 0:
		fmt.Fprintf(a.Stdout, "In progress: %d of %d nodes have yet to take the change\nFollow it with: vcnctl show %s\n", updating, len(r.Nodes), r.Name)
	case wording.NextSize(r) != "":
	case progress.Runs(r) && len(progress.NodesIn(r, api.ConfigCurrent)) == len(r.Nodes):
		fmt.Fprintln(a.Stdout, "Every node has the change.")
	}
	if text := nextSizeText(r); text != "" {
		fmt.Fprintf(a.Stdout, "Pending: %s\n", text)
	}
	if command := progress.RenewCommand(r.Rollout); command != "" {
		fmt.Fprintf(a.Stdout, "Renew the frontend with: %s\n", command)
	}
}

// nextSizeText says which size the frontend waits for, and how to have it now.
func nextSizeText(r api.Reservation) string {
	if text := wording.NextSize(r); text != "" {
		return text + "; to restart it now: " + wording.RestartFrontend(r.Name)
	}
	return ""
}

// showAccounts prints what the owners of accounts need to log in.
func showAccounts(a *app.App, r api.Reservation, users []api.User) {
	if len(users) == 0 {
		return
	}
	account := "ACCOUNT"
	if len(users) == 1 && userNamed(r.Spec.Users, users[0].Name) >= 0 { // else a warning has told its name
		account = users[0].Name
	}
	if r.Frontend == nil || !progress.Runs(r) {
		fmt.Fprintf(a.Stdout, "To log in, once it runs: ssh %s@ADDRESS. Then vcnctl user list %s has the address and the host key.\n", account, r.Name)
		return
	}
	fmt.Fprintf(a.Stdout, "To log in: %s\n", strings.Join(wording.LoginCommand(r, account), " "))
	if fingerprint := api.KeyFingerprint(r.Frontend.HostKey); fingerprint != "" {
		fmt.Fprintf(a.Stdout, "Host key:  %s\n", fingerprint)
	}
}

// noteBehind says which nodes lack the latest change.
func noteBehind(a *app.App, r api.Reservation) {
	behind := slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return !n.Behind() })
	for _, line := range progress.ByReason(behind, func(n api.Node) string { return "lacks the latest change" + app.Dash(n.ConfigMessage) }) {
		a.Note("%s", a.InReaderZone(line))
	}
}

func showCostChange(a *app.App, c *api.Cost) {
	if c != nil {
		fmt.Fprint(a.Stdout, "Compared with now: ")
		showCost(a, c)
	}
}
