package reservation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/volume"
)

const applyLong = `Makes a reservation what its specification says (-f, YAML or JSON, - for stdin):
books it if there is none of that name, or changes the one there is, as vcnctl
change does. Run twice, it changes nothing the second time. A start that says asap
leaves a slot where it is once provisioning has begun. If a reservation of that name
is ending, apply waits for its end first. The file may be what vcnctl show -o yaml prints.

The file is all there is to it: what it leaves out has its default. So a slot that
was extended meanwhile gets the file's length again. A roll without a version stays
at the version that the cluster has; apply says when there is a later one.

--dry-run prints the plan and changes nothing. The plan is also shown before anything
is changed, on stderr. What deletes disks (LOSES_DATA) is only done with
--allow-data-loss and the reservation's name. What no change can do, such as
another data volume at /home, is refused as a whole.

With --users, the people of a list have accounts beside those of the specification.
Whoever has left the list loses the account or the code; the home stays. With --links,
people get personal links, and need no key. With --codes, new people without a key get
one-time codes. Without --users, accounts that came from a list stay.

` + progress.WaitLong + `

With --wait it shows the progress until the cluster can be used, or the change is
done; Ctrl-C then ends the waiting, and nothing else.`

// endingWaitMax is how long apply waits for the end of a reservation that has the name, unless
// --wait-timeout says otherwise. An end takes seconds, but a host that is away holds it up.
const endingWaitMax = 5 * time.Minute

// applyPlan is what a dry run answers to programs.
type applyPlan struct {
	Action  string          `json:"action"` // reserve, change or nothing
	Reserve *api.Plan       `json:"reserve,omitempty"`
	Change  *api.ChangePlan `json:"change,omitempty"`
}

func ApplyCommand(a *app.App) *cobra.Command {
	spec := specFlags{applied: true}
	var how changeFlags
	c := &cobra.Command{
		Use: "apply -f FILE", Short: "Reserve what a specification says, or change it to that", Long: applyLong,
		Example: app.Examples(
			"What would it do?", "vcnctl apply -f spec.yaml --dry-run",
			"Do it, and wait until it is done", "vcnctl apply -f spec.yaml --wait",
			"Workers that leave have an hour for their jobs", "vcnctl apply -f spec.yaml --deadline 1h"),
		Args: app.ExactArgs(0, "no arguments: the name is the specification's"),
	}
	fl := c.Flags()
	fl.StringVarP(&spec.file, "file", "f", "", "specification, YAML or JSON; - for stdin")
	listFlag(fl, &spec.people, &spec.layout)
	fl.BoolVar(&spec.links, "links", false, "with --users: "+linksFlagText)
	fl.BoolVar(&spec.codes, "codes", false, "with --users: "+codesFlagText)
	fl.StringVar(&spec.given.Project, "project", "", "project that pays (default: the specification's, or the token's)")
	fl.StringVar(&spec.slot.Zone, "zone", "", "IANA time zone of times without an offset (default: the specification's, TZ, or this machine's)")
	app.LengthVar(fl, &how.deadline, "deadline", "", "stop workers that leave after this long even if jobs run on them; never if that is not known (default: wait for ever)")
	how.registerHow(fl)
	c.RunE = a.Run(func(ctx context.Context, _ []string) error { return apply(ctx, a, spec, how, fl) })
	app.GroupFlags(c, app.CommonFlags("file", "project", "zone", "wait", "dry-run"),
		app.FlagGroup{Title: "Accounts", Flags: []string{"users", "links", "codes", "column", "header"}},
		changingGroup)
	return c
}

func apply(ctx context.Context, a *app.App, f specFlags, how changeFlags, set *pflag.FlagSet) error {
	if err := how.WaitFlags.Check(set, how.dryRun); err != nil {
		return err
	}
	if f.file == "" {
		return app.Usage("there is no specification", "Give one with --file; without one use vcnctl reserve or vcnctl change")
	}
	if f.codes && f.people == "" {
		return app.Usage("--codes is for the people of a list", "Give the list with --users")
	}
	spec, err := specOf(ctx, a, f, nil, set, "vcnctl apply")
	if err != nil {
		return err
	}
	if len(spec.Each) > 0 {
		return app.Usage("clusters for several people cannot be applied", "Book them with vcnctl reserve; run again, it adds those who are new")
	}
	if spec.Slot.Repeat != "" {
		return app.Usage("a series cannot be applied", "Book it with vcnctl reserve, and change it with vcnctl series change")
	}
	tellPeople(a, how.dryRun)
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	done := a.Patience("the plan")
	defer done()
	r, ok, err := app.ReservationNamed(ctx, c, spec)
	if ok && r.State == api.StateEnding {
		done()
		a.Note("%s is ending; waiting for its end", r.Name)
		r, err = progress.WaitUntil(ctx, a, c, r, cmp.Or(time.Duration(how.WaitMax), endingWaitMax), func(r api.Reservation) bool { return r.State != api.StateEnding }, "over")
		ok = app.HoldsName(r) // it is parked now
	}
	switch {
	case err != nil:
		return err
	case ok:
		return client.Update(ctx, func(ctx context.Context) error { return applyTo(ctx, a, c, r.ID, spec, how, done) })
	case !how.dryRun:
		done()
		return book(ctx, a, reserveFlags{wait: how.Wait, waitMax: how.WaitMax}, spec.Name, func(ctx context.Context, c *client.Client, key string) (api.Reservation, error) {
			return c.Reserve(ctx, spec.DefaultsExceptSizes(), key)
		})
	}
	plan, err := c.DryRun(ctx, spec.DefaultsExceptSizes())
	done()
	if err != nil {
		return err
	}
	return a.Print(applyPlan{Action: "reserve", Reserve: &plan}, func() { showPlan(a, spec.Name, plan) })
}

// applyTo changes a reservation to what a specification says.
func applyTo(ctx context.Context, a *app.App, c *client.Client, id string, spec api.Spec, how changeFlags, done func()) error {
	r, _, err := c.Reservation(ctx, id, 0, 0)
	if err != nil {
		return err
	}
	spec.Users = keepListed(a, r, spec.Users)
	ch, fixed := r.ChangeTo(spec)
	if len(fixed) > 0 {
		p := api.Invalid(fmt.Sprintf("%s cannot become what the specification says", r.Name), fixed)
		p.Next = "Nothing was changed. Correct that, or reserve another cluster under another name."
		return p
	}
	if err := removeUnnamedLimits(ctx, a, c, &ch, r.Spec, spec); err != nil {
		return err
	}
	if reflect.ValueOf(ch).IsZero() {
		plan, _ := c.PlanChange(ctx, r.ID, ch, "") // only for the note: the answer holds without it
		done()
		tellNewerRolls(a, plan)
		switch codes := len(givenList(a).wanted())+len(givenList(a).left) > 0; {
		case codes && how.dryRun:
			return a.Print(applyPlan{Action: "change", Change: &plan}, func() { fmt.Fprintln(a.Stdout, "Only codes would change. Nothing was changed.") })
		case codes:
			return changeOnlyCodes(ctx, a, c, r, r)
		case how.dryRun:
			return a.Print(applyPlan{Action: "nothing"}, func() { showChangePlan(a, api.ChangePlan{Name: r.Name}) })
		}
		if err := settleList(ctx, a, c, r.ID, r.Name); err != nil {
			return err
		}
		r, err := progress.AwaitChange(ctx, a, c, how.WaitFlags, r, false) // an earlier change may be under way
		if err != nil {
			return err
		}
		return a.Print(r, func() { fmt.Fprintf(a.Stdout, "%s is as the specification says. Nothing was changed.\n", r.Name) })
	}
	if how.deadline != "" {
		ch.Deadline = &how.deadline
	}
	if errs := ch.Validate(); len(errs) > 0 {
		for i, e := range errs {
			errs[i].Field = flagOfChangeField(e.Field)
		}
		return app.UsageIf("invalid change", errs)
	}
	plan, err := c.PlanChange(ctx, r.ID, ch, how.allow)
	if err != nil {
		return asFarAsItGoes(a, err, r.Name)
	}
	tellNewerRolls(a, plan)
	volume.WarnOfSurplus(ctx, a, c, r, ch)
	if how.dryRun {
		done()
		return a.Print(applyPlan{Action: "change", Change: &plan}, func() { showChangePlan(a, plan) })
	}
	if a.Flags.Output == app.OutputTable {
		fmt.Fprint(a.Stderr, changeTable(a, plan))
	}
	how.endBefore = r.End
	return carryOut(ctx, a, c, how, r.ID, ch, done)
}

// removeUnnamedLimits makes a change remove the limits that a specification leaves out. Those that the
// operator's policy names stay.
func removeUnnamedLimits(ctx context.Context, a *app.App, c *client.Client, ch *api.Change, now, spec api.Spec) error {
	has, wanted := now.NodeLimits(), spec.NodeLimits()
	policy := sync.OnceValues(func() (api.Policy, error) { return c.Policy(ctx) })
	for _, group := range slices.Sorted(maps.Keys(has)) {
		if wanted[group] == nil || *has[group] == (api.NodeLimits{}) {
			continue
		}
		site, err := policy()
		if err != nil {
			return err
		}
		unnamed := has[group].Without(wanted[group].Names()...)
		removed := unnamed.Without(site.Limits.Names()...).Names()
		removeLimits(ch, group, removed)
		if stay := unnamed.Without(removed...); stay.Or(site.Limits) != site.Limits {
			a.Note("%s keeps %s, because the operator's policy limits these rates; name them to change them", group, stay)
		}
	}
	return nil
}

// tellNewerRolls names the later versions of rolls that a reservation does not get by itself.
func tellNewerRolls(a *app.App, p api.ChangePlan) {
	for _, id := range p.NewerRolls {
		a.Note("%s keeps an earlier version than %s; to take that one, write %[2]s under rolls", app.OneLine(p.Name), app.OneLine(id))
	}
}
