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
	"vcn/api/option"
	"vcn/cli/app"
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
	return len(ch.Users)+len(ch.AddUsers)+len(ch.EditUsers)+len(ch.RemoveUsers) > 0 || ch.AllMembers != nil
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
		ch.Title = nil // a shell would take it apart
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
		out = append(out, "--shape "+g+":"+strings.Join(shapeArgs(ch.Shapes[g]), ","))
	}
	out = slices.Concat(out, plugArgs(ch), optionArgs(ch))
	if ch.Notify != nil {
		out = append(out, "--webhook URL --mail ADDRESS")
	}
	return out
}

// optionArgs are the flags for the options of the table that a change has.
func optionArgs(ch api.Change) (out []string) {
	next := api.Spec{Frontend: *cmp.Or(ch.Frontend, &api.NodeShape{}), HomeSnapshots: ch.HomeSnapshots, HomeBackups: ch.HomeBackups, AtEnd: ch.AtEnd}
	for _, o := range option.All() {
		if o.Value == nil {
			continue
		}
		isOwnField := o.Value.FromChange(&next, ch)
		if words := o.Value.Words(next); len(words) > 0 {
			out = append(out, "--"+o.Flag+valueArg(o, words))
		} else if isOwnField {
			out = append(out, "--"+o.Flag+zeroArg(o))
		}
	}
	return out
}

// valueArg returns what follows an option's flag to give it a value.
func valueArg(o option.Option, words []string) string {
	if _, isSwitch := o.Value.(option.Field[bool]); isSwitch {
		return ""
	}
	return " " + strings.Join(words, ",")
}

// zeroArg returns what follows an option's flag to empty it.
func zeroArg(o option.Option) string {
	if o.Syntax == option.Rules {
		return " " + app.ProjectRules
	}
	switch o.Value.(type) {
	case option.Field[bool]:
		return "=false"
	case option.Field[int], option.Field[api.Quantity]:
		return " 0"
	}
	return " ''"
}

// shapeArgs are the parts of a shape that are given, as --shape takes them.
func shapeArgs(n api.NodeShape) []string {
	var out []string
	if n.CPUs > 0 {
		out = append(out, fmt.Sprintf("cpus=%d", n.CPUs))
	}
	if n.Memory > 0 {
		out = append(out, "memory="+n.Memory.String())
	}
	if n.Disk > 0 {
		out = append(out, "disk="+n.Disk.String())
	}
	if rates := n.Limits.String(); rates != "" {
		out = append(out, rates)
	}
	return out
}
