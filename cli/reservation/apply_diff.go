package reservation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/volume"
)

// howToChange adds to a refusal for the sake of a taken name the command that makes
// that reservation what was asked for. Any other error stays as it is.
func howToChange(ctx context.Context, a *app.App, c *client.Client, spec api.Spec, err error) error {
	var p *api.Problem
	if !errors.As(err, &p) || p.Code != api.CodeConflict {
		return err
	}
	r, ok, failed := app.ReservationNamed(ctx, c, spec)
	if failed != nil || !ok || app.IsOver(r.State) {
		return err
	}
	ch, fixed := r.ChangeTo(spec)
	told := *p
	args := changeArgs(ch)
	switch {
	case len(args) == 0 && changesAccounts(ch):
		told.Next = "It has other accounts. To change them: vcnctl apply -f FILE, or vcnctl user --help. For another cluster choose another name."
	case len(args) == 0 && ch.Zone != nil:
		told.Next = "It has another time zone. To change that: vcnctl apply -f FILE. For another cluster choose another name."
	case len(args) == 0 && len(fixed) == 0:
		told.Next = "It is what you ask for already; see: vcnctl show " + r.Name
	case len(args) == 0:
		told.Next = "For another cluster choose another name."
	default:
		told.Next = "To change that one: vcnctl change " + r.Name + " " + strings.Join(args, " ") + "\n(with --dry-run it says what that would do). For another cluster choose another name."
	}
	for _, f := range fixed {
		told.Next += fmt.Sprintf("\nNo change can do this: %s: want %s", f.Field, f.Want)
	}
	return &told
}

// changesAccounts is true of a change that adds, changes or removes accounts. The flags of vcnctl
// change cannot say that.
func changesAccounts(ch api.Change) bool {
	return len(ch.Users)+len(ch.RemoveUsers) > 0 || ch.AllMembers != nil
}

// changeArgs are the flags of vcnctl change for a change. Addresses are left out, as
// they may be secrets.
func changeArgs(ch api.Change) []string {
	var out []string
	text := func(flag string, value *string) {
		if value != nil {
			out = append(out, "--"+flag+" "+*value)
		}
	}
	if ch.Title != nil {
		out = append(out, "--title TEXT")
	}
	text("start", ch.Start)
	text("end", ch.End)
	text("for", ch.For)
	counts := func(flag string, byGroup map[string]int) {
		var parts []string
		for _, g := range slices.Sorted(maps.Keys(byGroup)) {
			parts = append(parts, fmt.Sprintf("%s=%d", g, byGroup[g]))
		}
		if len(parts) > 0 {
			out = append(out, flag+" "+strings.Join(parts, ","))
		}
	}
	counts("--workers", ch.Workers)
	counts("--up-to", ch.UpTo)
	for _, g := range slices.Sorted(maps.Keys(ch.Shapes)) {
		out = append(out, "--shape "+g+":"+strings.Join(shapeArgs(ch.Shapes[g], "", "="), ","))
	}
	out = append(out, plugArgs(ch)...)
	if ch.Frontend != nil {
		out = append(out, shapeArgs(*ch.Frontend, "--frontend-", " ")...)
	}
	list := func(flag string, items *[]string) {
		if items != nil {
			out = append(out, flag+" "+cmp.Or(strings.Join(*items, ","), "''"))
		}
	}
	list("--rolls", ch.Rolls)
	list("--packages", ch.Packages)
	list("--expose", ch.Expose)
	list("--reach", ch.Reach)
	list("--reach-from", ch.ReachFrom)
	if ch.Home != nil {
		out = append(out, "--home "+ch.Home.String())
	}
	if ch.HomeQuota != nil {
		out = append(out, "--home-quota "+ch.HomeQuota.String())
	}
	out = slices.Concat(out, volume.ScheduleArgs("--home-snapshots", ch.HomeSnapshots), volume.ScheduleArgs("--home-backups", ch.HomeBackups))
	if e := ch.AtEnd; e != nil {
		out = append(out, "--at-end "+e.Action, "--grace "+e.Grace, "--warn "+strings.Join(e.Warn, ","))
		if e.ParkFor != "" {
			out = append(out, "--park-for "+e.ParkFor)
		}
		if e.KeepHomes != "" {
			out = append(out, "--keep-homes-as "+e.KeepHomes)
		}
	}
	if ch.Notify != nil {
		out = append(out, "--webhook URL --mail ADDRESS")
	}
	return out
}

// shapeArgs are the parts of a shape that are given.
func shapeArgs(n api.NodeShape, before, between string) []string {
	var out []string
	if n.CPUs > 0 {
		out = append(out, fmt.Sprintf("%scpus%s%d", before, between, n.CPUs))
	}
	if n.Memory > 0 {
		out = append(out, before+"memory"+between+n.Memory.String())
	}
	if n.Disk > 0 {
		out = append(out, before+"disk"+between+n.Disk.String())
	}
	if rates := n.Limits.String(); rates != "" && before != "" {
		out = append(out, before+"limits"+between+rates)
	} else if rates != "" {
		out = append(out, rates)
	}
	return out
}
