package reservation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/option"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/volume"
)

const changeLong = `Changes a reservation: its slot, its workers, their shape, its data volumes, its
rolls, its name, its end. All of it is changed, or nothing. What is left out stays.

--dry-run prints the plan, field by field: in_place (nothing restarts), rolling
(one node after another), replace (nodes are made anew) or LOSES_DATA (disks are
deleted). The last is only done with --allow-data-loss and the reservation's
name. If a longer slot does not fit, it says what blocks it and how long it
could be.

Other rolls or packages lose no home and no job. When the images are built, the
workers are drained and get new disks, one after the other. The frontend follows
with vcnctl node reinstall NAME frontend.

A frontend that runs gets other cores and memory at its next restart, which jobs
outlast. The change books the room, and restarts nothing.

Workers that leave are drained in the scheduler first. One that still runs jobs
is waited for, for ever or until --deadline; one whose jobs are not known is
never stopped. A worker shuts down as at any power-off: its jobs get SIGTERM.

A data volume that is given back is free once all nodes have unmounted it. While a
program uses it, it stays, and the command names the program.

` + progress.WaitLong + `
--wait also waits until workers have joined, left and got their new disks. Ctrl-C
ends the waiting, not the change.`

// changeFlags are those of change and of its short forms.
type changeFlags struct {
	given           api.Spec // the values of the options of the table
	slot            SlotFlags
	extend, shorten string
	ofSeries        bool // the change is for several dates; its --start and --end are times of day
	workers, upTo   []string
	remove          []string
	deadline        string
	shapes          []string
	rename          string
	plug            plugFlags
	allow           string
	dryRun          bool
	progress.WaitFlags
	endBefore        time.Time // of the slot, where the change may shorten it
	grow, shrinkOnly bool      // the short forms go in one direction
}

var changingGroup = app.FlagGroup{Title: "How it is changed", Flags: []string{"allow-data-loss", "deadline", "no-wait", "wait-timeout"}}

func ChangeCommand(a *app.App) *cobra.Command {
	var f changeFlags
	c := &cobra.Command{
		Use: "change NAME", Short: "Change a reservation", Long: changeLong,
		Example: app.Examples(
			"What would it do?", "vcnctl change mine --for 12h --workers 8 --dry-run",
			"Two hours more", "vcnctl change mine --extend 2h",
			"Move it, before it begins", "vcnctl change mine --start 2030-12-02T09:00",
			"Without these two workers, once their jobs are done, but in an hour at the latest", "vcnctl change mine --remove compute-3,compute-7 --deadline 1h --wait",
			"Up to 20 workers while jobs wait, and none else", "vcnctl change mine --workers 0 --up-to 20",
			"Larger workers", "vcnctl change mine --shape compute:cpus=8,memory=16GiB",
			"A larger frontend, from its next restart on", "vcnctl change mine --frontend-cpus 4 --frontend-memory 8GiB",
			"Faster disks, while they run", "vcnctl change mine --limits iops=5000,diskRate=200MiB",
			"Another group of workers", "vcnctl change mine --add-group bigmem:count=2,memory=64GiB --wait",
			"One data volume comes, another one goes", "vcnctl change mine --add-volume results:/data --remove-volume input",
			"Open a port to the public", "vcnctl change mine --expose 443",
			"Close it for an exam", "vcnctl change mine --reach none --reach-from 198.51.100.0/24",
			"Larger homes, and at most 5 GiB for each person", "vcnctl change mine --home 100GiB --home-quota 5GiB",
			"A backup of the homes each day, and one after the end", "vcnctl change mine --home-backups 1d --home-backups-keep 30",
			"Other rolls", "vcnctl change mine --rolls slurm,openmpi",
			"Other packages", "vcnctl change mine --packages gfortran,python3-numpy --dry-run",
			"Keep the disks at the end", "vcnctl change mine --at-end park --park-for 60d"),
		Args: app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	f.registerSlot(fl)
	f.registerLeaving(fl)
	f.registerOptions(fl)
	f.registerHow(fl)
	fl.StringVar(&f.rename, "rename", "", changeHelpOf("rename"))
	groupFlags(c, app.CommonFlags("extend", "for", "workers", "cpus", "memory", "rolls", "packages", "expose", "wait", "dry-run"), changingGroup)
	c.RunE = a.Run(func(ctx context.Context, args []string) error { return change(ctx, a, f, args[0], fl) })
	return c
}

func (f *changeFlags) registerSlot(fl *pflag.FlagSet) {
	fl.StringVar(&f.slot.Start, "start", "", changeHelpOf("start"))
	fl.StringVar(&f.slot.End, "end", "", changeHelpOf("end"))
	fl.StringVar(&f.slot.Zone, "zone", "", "IANA time zone of times without an offset (default: TZ, or this machine's)")
	f.registerLength(fl)
}

func (f *changeFlags) registerLength(fl *pflag.FlagSet) {
	app.LengthVar(fl, &f.slot.Length, "for", "", changeHelpOf("for"))
	app.LengthVar(fl, &f.extend, "extend", "", changeHelpOf("extend"))
	app.LengthVar(fl, &f.shorten, "shorten", "", changeHelpOf("shorten"))
}

func (f *changeFlags) registerWorkers(fl *pflag.FlagSet) {
	fl.StringSliceVar(&f.workers, "workers", nil, changeHelpOf("workers"))
}

func (f *changeFlags) registerLeaving(fl *pflag.FlagSet) {
	fl.StringSliceVar(&f.remove, "remove", nil, changeHelpOf("remove"))
	app.LengthVar(fl, &f.deadline, "deadline", "", "stop workers that leave or get new disks after this long even if jobs run on them; never if that is not known (default: wait for ever)")
}

// registerOptions makes the flags that change a cluster, apart from its name and its slot.
func (f *changeFlags) registerOptions(fl *pflag.FlagSet) {
	f.registerWorkers(fl)
	fl.StringSliceVar(&f.upTo, "up-to", nil, changeHelpOf("up-to"))
	fl.StringArrayVar(&f.shapes, "shape", nil, changeHelpOf("shape"))
	f.plug.register(fl)
	addOptionFlags(fl, &f.given, changeHelpOf)
}

// workerShape returns what --cpus and its like say.
func (f changeFlags) workerShape() api.NodeShape { return option.FirstGroup(&f.given).NodeShape }

func (f *changeFlags) registerHow(fl *pflag.FlagSet) {
	fl.BoolVar(&f.dryRun, "dry-run", false, "say what would be done, field by field, and change nothing")
	fl.StringVar(&f.allow, "allow-data-loss", "", "the reservation's name: confirm the losses of data that --dry-run lists")
	fl.BoolVar(&f.Wait, "wait", false, "also wait until workers have joined and left, with progress")
	f.WaitFlags.Register(fl, "3m, and with --wait as long as it takes")
}

// check refuses what can be seen to be wrong without asking. A size of 0 would
// silently mean that it stays.
func (f *changeFlags) check(set *pflag.FlagSet) error {
	if err := app.RefuseEmpty(set, "a length such as 1d, or never", "home-snapshots", "home-backups"); err != nil {
		return err
	}
	if err := f.WaitFlags.Check(set, f.dryRun); err != nil {
		return err
	}
	var lengths []string
	for _, name := range []string{"end", "for", "extend", "shorten"} {
		if set.Changed(name) {
			lengths = append(lengths, "--"+name)
		}
	}
	if len(lengths) > 1 {
		return app.Usage(strings.Join(lengths, " and ")+" exclude each other", "Give one of them")
	}
	if !slices.ContainsFunc(optionsIn(set), func(o option.Option) bool { return o.ChangeHelp != "" }) {
		return app.Usage("nothing is to be changed", "Say what: --extend 2h, --workers 8, …")
	}
	var errs []api.FieldError
	worker, frontend := f.workerShape(), f.given.Frontend
	for name, n := range map[string]int{"cpus": worker.CPUs, "frontend-cpus": frontend.CPUs} {
		if set.Changed(name) && (n < 1 || n > api.CPUsMax) {
			errs = append(errs, api.FieldError{Field: "--" + name, Value: strconv.Itoa(n), Want: fmt.Sprintf("1 to %d", api.CPUsMax)})
		}
	}
	for name, q := range map[string]api.Quantity{"memory": worker.Memory, "frontend-memory": frontend.Memory, "disk": worker.Disk, "frontend-disk": frontend.Disk} {
		lo, hi := api.MemoryMin, api.MemoryMax
		if strings.HasSuffix(name, "disk") {
			lo, hi = api.DiskMin, api.DiskMax
		}
		if set.Changed(name) && (q < lo || q > hi) {
			errs = append(errs, api.FieldError{Field: "--" + name, Value: q.String(), Want: fmt.Sprintf("%s to %s", lo, hi)})
		}
	}
	return app.UsageIf("invalid change", errs)
}

// changeOf makes the change of flags; spec is what is there.
func changeOf(a *app.App, f changeFlags, spec api.Spec, set *pflag.FlagSet) (ch api.Change, err error) {
	zone, err := a.NamedZone(f.slot.Zone)
	if err != nil {
		return ch, err
	}
	// A change has no zone of its own: its local times are made absolute here.
	start, err := app.Absolute("--start", f.slot.Start, zone)
	if err != nil {
		return ch, err
	}
	end, err := app.Absolute("--end", f.slot.End, zone)
	if err != nil {
		return ch, err
	}
	for name, to := range map[string]struct {
		to   **string
		from string
	}{
		"start": {&ch.Start, start}, "end": {&ch.End, end}, "for": {&ch.For, f.slot.Length}, "extend": {&ch.Extend, f.extend},
		"shorten": {&ch.Shorten, f.shorten}, "deadline": {&ch.Deadline, f.deadline}, "rename": {&ch.Name, f.rename},
	} {
		if set.Changed(name) && !(f.ofSeries && (name == "start" || name == "end")) {
			*to.to = &to.from
		}
	}
	f.addOptions(&ch, optionsIn(set))
	if len(f.remove) > 0 { // the flag has cut ranges at their commas
		if ch.Remove, err = progress.ExpandNodes("--remove", []string{strings.Join(f.remove, ",")}); err != nil {
			return ch, err
		}
	}
	if err := f.plug.addTo(&ch); err != nil {
		return ch, err
	}
	if ch.Workers, err = f.counts(spec, "--workers", f.workers); err != nil {
		return ch, err
	}
	if ch.UpTo, err = f.counts(spec, "--up-to", f.upTo); err != nil {
		return ch, err
	}
	if err := f.addShapes(&ch, spec, set); err != nil {
		return ch, err
	}
	if !f.ofSeries { // else the hosts resolve it for each date
		ch, _ = ch.Resolve(spec) // it edits no accounts, so this cannot fail
	}
	errs := ch.Validate()
	for i, e := range errs {
		errs[i].Field = flagOfChangeField(e.Field)
	}
	return ch, app.UsageIf("invalid change", errs)
}

// addOptions puts the options of the table into a change.
func (f changeFlags) addOptions(ch *api.Change, options givenOptions) {
	var next api.Spec
	options.overlay(&next, f.given)
	for _, o := range options {
		if o.Under("atEnd") || o.Under("notify") {
			ch.Only = append(ch.Only, o.Path)
		}
		if o.Value != nil {
			o.Value.ToChange(ch, next)
		}
	}
	ch.AtEnd, ch.Notify, ch.HomeSnapshots, ch.HomeBackups = next.AtEnd, next.Notify, next.HomeSnapshots, next.HomeBackups
	if next.Frontend != (api.NodeShape{}) {
		ch.Frontend = &next.Frontend
	}
}

// groupNames are for messages.
func groupNames(spec api.Spec) string {
	var names []string
	for _, g := range spec.Workers {
		names = append(names, g.Name)
	}
	return strings.Join(names, ", ")
}

// onlyGroup is the group that is meant where none is named: the only one that runs jobs.
func onlyGroup(spec api.Spec, flag, value, form string) (string, error) {
	if groups := slices.DeleteFunc(slices.Clone(spec.Workers), func(g api.WorkerGroup) bool { return !g.RunsJobs() }); len(groups) == 1 {
		return groups[0].Name, nil
	}
	return "", app.Usage("it has more than one worker group", "Nothing was changed.",
		api.FieldError{Field: flag, Value: value, Want: form + "; the groups are " + groupNames(spec)})
}

// counts reads N and GROUP=N.
func (f *changeFlags) counts(spec api.Spec, flag string, texts []string) (map[string]int, error) {
	var out map[string]int
	for _, text := range texts {
		group, number, named := strings.Cut(text, "=")
		if !named {
			group, number = "", text
		}
		n, err := strconv.Atoi(number)
		if err != nil || n < 0 || n > api.WorkersMax || named && group == "" {
			return nil, app.Usage("invalid change", "Nothing was changed.",
				api.FieldError{Field: flag, Value: text, Want: "a number of workers, or GROUP=N, such as compute=8"})
		}
		if group == "" {
			if group, err = onlyGroup(spec, flag, text, "GROUP=N"); err != nil {
				return nil, err
			}
		}
		i := slices.IndexFunc(spec.Workers, func(g api.WorkerGroup) bool { return g.Name == group })
		if i < 0 && len(spec.Workers) > 0 {
			return nil, app.Usage("invalid change", "Nothing was changed.",
				api.FieldError{Field: flag, Value: text, Want: "one of its groups: " + groupNames(spec) + "; vcnctl change --add-group adds one"})
		}
		if i >= 0 && flag == "--workers" && (f.grow && n <= spec.Workers[i].Count || f.shrinkOnly && n >= spec.Workers[i].Count) {
			way := "more"
			if f.shrinkOnly {
				way = "less"
			}
			return nil, app.Usage("invalid change", "Nothing was changed.",
				api.FieldError{Field: flag, Value: text, Want: fmt.Sprintf("%s than the %d there are", way, spec.Workers[i].Count)})
		}
		if had, twice := out[group]; twice && had != n {
			return nil, app.Usage("invalid change", "Nothing was changed.",
				api.FieldError{Field: flag, Value: text, Want: "one number for the group " + group})
		}
		if out == nil {
			out = map[string]int{}
		}
		out[group] = n
	}
	return out, nil
}

func change(ctx context.Context, a *app.App, f changeFlags, ref string, set *pflag.FlagSet) error {
	if err := f.check(set); err != nil {
		return err
	}
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return client.Update(ctx, func(ctx context.Context) error { return tryChange(ctx, a, c, f, ref, set) })
}

func tryChange(ctx context.Context, a *app.App, c *client.Client, f changeFlags, ref string, set *pflag.FlagSet) error {
	done := a.Patience("the change to be planned")
	defer done()
	ch, err := readAndChange(ctx, a, c, f, ref, set)
	if err != nil {
		return err
	}
	if f.dryRun {
		plan, err := c.PlanChange(ctx, ref, ch, f.allow)
		done()
		if err != nil {
			return asFarAsItGoes(a, err, ref)
		}
		return a.Print(plan, func() { showChangePlan(a, plan) })
	}
	if ch.End != nil || ch.For != nil || ch.Shorten != nil {
		r, _, err := c.Reservation(ctx, ref, 0, 0)
		if err != nil {
			return err
		}
		f.endBefore = r.End
	}
	return carryOut(ctx, a, c, f, ref, ch, done)
}

// asFarAsItGoes adds to a refused extension how to have what there is.
func asFarAsItGoes(a *app.App, err error, ref string) error {
	var p *api.Problem
	if errors.As(err, &p) && p.Until != "" {
		p.Next = strings.TrimSpace(fmt.Sprintf("%s\nExtend it as far as it goes: vcnctl change %s --end %s", p.Next, ref, a.Zoned(p.Until)))
	}
	return err
}

// readAndChange reads what is there only if the change builds on it.
func readAndChange(ctx context.Context, a *app.App, c *client.Client, f changeFlags, ref string, set *pflag.FlagSet) (api.Change, error) {
	var r api.Reservation
	if optionsIn(set).under("workers[0]", "shapes", "frontend.limits", "homeSnapshots", "homeBackups", "atEnd", "notify") {
		var err error
		if r, _, err = c.Reservation(ctx, ref, 0, 0); err != nil {
			return api.Change{}, err
		}
	}
	ch, err := changeOf(a, f, r.Spec, set)
	if err == nil {
		volume.WarnOfSurplus(ctx, a, c, r, ch)
	}
	return ch, err
}
