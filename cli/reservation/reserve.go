package reservation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/project"
)

const reserveLong = `Reserves a virtual cluster: a frontend, workers, a private network and disks for
one slot. What it shall be comes from a specification (-f, YAML or JSON, - for
stdin) or from flags. With -f, NAME, --title, --project, and the flags of the slot,
its end and notifications replace what the file says. --blueprint takes a ready
specification, of which all other flags replace parts.

Times without an offset are times of your zone (TZ, or this machine's), or of
--zone; they keep their hour when clocks change. With --repeat each date of a
series is a reservation of its own, NAME-YYYYMMDD.

--users gives the people of a list accounts on the cluster. --each gives each of them
such a cluster of their own, NAME-ACCOUNT: all of them, or none. Run it again when the
list has grown: only those who are new get one. With --links nobody needs an ssh key:
each person gets a link, and works in a browser (see vcnctl user links). With --codes,
whoever has no key gets a one-time code instead, with which they set it themselves.

--offer takes what vcnctl when has held; the offer says what it is. --wait-for
puts it on the waitlist if it does not fit: it is booked by itself as soon as
something comes free, in order of arrival. --ask-approval asks an operator for a
cluster or a series that the project's quota or budget refuses; see vcnctl approval.

Without --wait it returns as soon as the reservation is booked. With --wait it
shows the progress until the cluster can be used; Ctrl-C then ends the waiting,
not the reservation.`

const reserveSpecExample = `  # A specification
  cat > spec.yaml <<END
  name: rendering
  slot: {start: 2030-12-01T09:00+09:00, for: 30d}
  frontend: {cpus: 2, memory: 4GiB, disk: 40GiB}
  workers:
    - {name: compute, count: 100, cpus: 4, memory: 8GiB, disk: 40GiB}
  rolls: [slurm]
  users:
    - {name: alice, keys: ["ssh-ed25519 AAAA… alice@studio"], admin: true}
  END
  vcnctl reserve -f spec.yaml --dry-run
  vcnctl reserve -f spec.yaml --wait
`

// reserveFlags are those of reserve.
type reserveFlags struct {
	specFlags
	offer, waitFor string
	askApproval    string
	partial        bool
	fitting        bool // partial, of clusters for people
	dryRun, wait   bool
	waitMax        app.SpanValue
	keepHomes      api.Quantity
}

// offerFlags are the only ones that go with --offer: all else is the offer's.
var offerFlags = []string{"offer", "dry-run", "wait", "no-wait", "wait-timeout", "context", "config", "host", "token", "output"}

func ReserveCommand(a *app.App) *cobra.Command {
	var f reserveFlags
	c := &cobra.Command{
		Use:   "reserve [NAME]",
		Short: "Reserve a virtual cluster",
		Long:  reserveLong,
		Example: app.Examples(
			"A first cluster: what would be booked, and then it", "vcnctl reserve --blueprint farm --dry-run\n  vcnctl reserve --blueprint farm --wait",
			"The same with more workers, for longer", "vcnctl reserve render --blueprint farm --workers 16 --for 3d") + "\n" + reserveSpecExample + app.Examples(
			"Four workers with Slurm for eight hours, from now on", "vcnctl reserve mine --workers 4 --cpus 2 --memory 2GiB --for 8h --rolls slurm --key ~/.ssh/id_ed25519.pub --wait",
			"Each Monday morning in Berlin, summer and winter; those dates that fit", "vcnctl reserve course --workers 8 --start 2030-10-07T09:00 --for 4h --zone Europe/Berlin --repeat 'FREQ=WEEKLY;COUNT=12' --except 2030-12-23 --partial",
			"As soon as it fits within two days, and keep the disks at the end", "vcnctl reserve mine --workers 16 --for 8h --wait-for 2d --at-end park",
			"A class on one cluster, and a small cluster for each of its students", "vcnctl reserve --blueprint class --workers 8 --users students.csv --links\n  vcnctl reserve lab --blueprint class --workers 1 --each students.csv --links",
			"Take an offer", "vcnctl reserve --offer ID",
			"From stdin, for a script", "generate-spec | vcnctl reserve -f - -o json"),
		Args: app.MaxArgs(1, "at most a NAME"),
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		return inFlags(a, f.specFlags, reserve(ctx, a, f, args, c.Flags()))
	})
	fl := c.Flags()
	f.registerBooking(c)
	eachFlags(fl, &f)
	fl.StringVar(&f.offer, "offer", "", "take this offer of vcnctl when")
	fl.StringVar(&f.askApproval, "ask-approval", "", "if quota or budget refuse it, ask an operator for it, with this reason")
	waitFlags(fl, &f.wait, &f.waitMax)
	groupFlags(c, app.CommonFlags("workers", "cpus", "memory", "for", "start", "rolls", "blueprint", "file", "wait", "dry-run"), bookingGroup)
	return c
}

var bookingGroup = app.FlagGroup{Title: "Booking", Flags: []string{
	"blueprint", "file", "offer", "wait-for", "ask-approval", "partial", "those-that-fit", "no-wait", "wait-timeout",
}}

// registerBooking makes the flags that reserve and run share.
func (f *reserveFlags) registerBooking(c *cobra.Command) {
	fl := c.Flags()
	f.register(c)
	f.slot.RegisterEnd(fl)
	f.slot.registerRepeat(fl)
	fl.BoolVar(&f.partial, "partial", false, "of a series: book those dates that fit, and say which do not")
	fl.Var((*app.QuantityValue)(&f.keepHomes), "keep-homes", "make a data volume NAME of this size for the homes, which outlives the cluster and its dates")
	app.LengthVar(fl, &f.waitFor, "wait-for", "", "wait for capacity: book it as soon as it fits, to start at most so long after its earliest start")
	fl.BoolVar(&f.dryRun, "dry-run", false, "say what would be booked, and book nothing")
}

func waitFlags(fl *pflag.FlagSet, wait *bool, waitMax *app.SpanValue) {
	fl.BoolVar(wait, "wait", false, "wait until the cluster can be used, with progress")
	fl.Var(waitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: wait as long as it takes)")
}

func reserve(ctx context.Context, a *app.App, f reserveFlags, args []string, set *pflag.FlagSet) error {
	if err := progress.CheckWait(set, f.wait, f.dryRun); err != nil {
		return err
	}
	if set.Changed("offer") {
		return takeOffer(ctx, a, f, args, set)
	}
	spec, err := specOf(ctx, a, f.specFlags, args, set, "vcnctl reserve")
	if err != nil {
		return err
	}
	if err := f.checkWays(spec, set); err != nil {
		return err
	}
	tellPeople(a, f.dryRun)
	if set.Changed("keep-homes") {
		return reserveKeepingHomes(ctx, a, f, spec, set)
	}
	return reserveSpec(ctx, a, f, spec, set)
}

// reserveSpec books a valid specification in the way that the flags say.
func reserveSpec(ctx context.Context, a *app.App, f reserveFlags, spec api.Spec, set *pflag.FlagSet) error {
	if set.Changed("ask-approval") {
		return reserveOrAsk(ctx, a, f, spec)
	}
	return reserveNow(ctx, a, f, spec)
}

// reserveNow books a specification, or plans it, without asking for approval.
func reserveNow(ctx context.Context, a *app.App, f reserveFlags, spec api.Spec) error {
	if spec.Several() {
		return reserveSeries(ctx, a, f, spec)
	}
	if f.dryRun {
		return app.Show(ctx, a, "the plan", func(c *client.Client) (api.Plan, error) {
			plan, err := c.DryRun(ctx, spec)
			return plan, howToChange(ctx, a, c, spec, err)
		}, func(plan api.Plan) { showPlan(a, spec.Name, plan) })
	}
	return book(ctx, a, f, spec.Name, func(ctx context.Context, c *client.Client, key string) (r api.Reservation, err error) {
		if f.waitFor != "" {
			r, err = c.ReserveWaiting(ctx, spec, f.waitFor, key)
		} else {
			r, err = c.Reserve(ctx, spec, key)
		}
		if err == nil && r.State != api.StateWaitlisted { // the sizes are chosen with the slot
			sayGrownSizes(a, spec.Defaults(), r.Spec)
		}
		return r, howToChange(ctx, a, c, spec, err)
	})
}

// sayGrownSizes names the sizes that the leader has chosen above their least defaults.
func sayGrownSizes(a *app.App, least, booked api.Spec) {
	var grown []string
	if booked.Frontend != least.Frontend {
		grown = append(grown, "the frontend has "+wording.Shape(booked.Frontend, api.Quantity.Short))
	}
	for i, g := range least.Workers {
		if i < len(booked.Workers) && booked.Workers[i].Disk > g.Disk {
			grown = append(grown, fmt.Sprintf("the disks of %s have %s", g.Name, booked.Workers[i].Disk.Short()))
		}
	}
	if len(grown) > 0 {
		a.Note("vcn chose larger default sizes for this many cores, which count against quota and budget: %s", strings.Join(grown, "; "))
	}
}

// checkWays refuses ways to book that exclude each other.
func (f reserveFlags) checkWays(spec api.Spec, set *pflag.FlagSet) error {
	series := spec.Several()
	switch {
	case f.fitting && len(spec.Each) == 0:
		return app.Usage("--those-that-fit is for --each", "Of a series, book those dates that fit with --partial")
	case f.codes && f.people+f.each == "":
		return app.Usage("--codes is for the people of a list", "Give the list with --users or --each")
	case len(spec.Each) > 0 && f.wait:
		return app.Usage("--wait is for one cluster, not for several", "See how far they are: vcnctl series show "+spec.Name)
	case series && f.waitFor != "":
		return app.Usage("--wait-for is for one slot, not for a series", "Book those dates that fit with --partial")
	case series && f.wait:
		return app.Usage("--wait is for one slot, not for a series", "Watch one of its dates: vcnctl watch NAME-YYYYMMDD")
	case !series && f.partial:
		return app.Usage("--partial is for a series", "Add --repeat or --each, or leave it out")
	case f.waitFor != "" && spec.Slot.Latest != "":
		return app.Usage("--wait-for and a latest start exclude each other", "Both say until when it may start; leave one of them out")
	case f.waitFor != "" && f.dryRun:
		return app.Usage("--wait-for and --dry-run exclude each other", "See when it fits: vcnctl when")
	}
	if set.Changed("wait-for") {
		if d, err := api.ParseDuration(f.waitFor); err != nil || d <= 0 {
			return app.Usage("invalid flag value", "Try: vcnctl reserve --help", api.FieldError{Field: "--wait-for", Value: f.waitFor, Want: "a length such as 90m, 8h, 30d or 2w"})
		}
	}
	return nil
}

// book makes one reservation by some call, and follows it if asked to.
func book(ctx context.Context, a *app.App, f reserveFlags, name string, call func(context.Context, *client.Client, string) (api.Reservation, error)) error {
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	began := a.Now()
	done := a.Patience("the reservation to be planned and booked")
	var r api.Reservation
	err = bookWithCodes(ctx, a, c, func(ctx context.Context) (_ []api.Reservation, err error) {
		r, err = call(ctx, c, client.NewKey())
		return []api.Reservation{r}, err
	})
	done()
	if err != nil {
		if unknownEnd(ctx, err) {
			a.Note("whether %s was booked is not known; see: vcnctl list", name)
		}
		return err
	}
	if r.Unchecked != "" {
		a.Note("%s", r.Unchecked)
	}
	if accounts := r.Inherited.String(); accounts != "" {
		a.Note("the accounts are %s", app.OneLine(accounts))
	}
	if !f.wait {
		return a.Print(r, func() { showBooked(a, r) })
	}
	a.Note("%s", bookedLine(a, r))
	if a.Flags.Output == app.OutputTable { // people can use their codes meanwhile, and nothing shows them again
		showCodes(a)
		showLinks(a)
		a.Appendix = nil
	}
	return waitReady(ctx, a, c, r, time.Duration(f.waitMax), began)
}

// takeOffer books a held offer, or, for a dry run, shows it.
func takeOffer(ctx context.Context, a *app.App, f reserveFlags, args []string, set *pflag.FlagSet) error {
	var wrong []string
	set.Visit(func(fl *pflag.Flag) {
		if !slices.Contains(offerFlags, fl.Name) {
			wrong = append(wrong, "--"+fl.Name)
		}
	})
	if len(wrong) > 0 {
		return app.Usage(fmt.Sprintf("%s and --offer exclude each other", wrong[0]), "The offer says what it is; only NAME may be given. Ask again with: vcnctl when")
	}
	if f.offer == "" {
		return app.Usage("invalid flag value", "", api.FieldError{Field: "--offer", Want: "the ID of an offer, as vcnctl when shows it"})
	}
	o, err := app.Ask(ctx, a, "the offer", func(c *client.Client) (api.Offer, error) { return c.Offer(ctx, f.offer) })
	if err != nil {
		return offerGone(err)
	}
	if f.dryRun {
		return a.Print(o, func() { showOffers(a, []api.Offer{o}) })
	}
	name := ""
	if len(args) == 1 {
		name = args[0]
	}
	return book(ctx, a, f, "the offer", func(ctx context.Context, c *client.Client, key string) (api.Reservation, error) {
		r, err := c.TakeOffer(ctx, f.offer, name, key)
		if err == nil {
			sayShorter(a, o, r)
		}
		if err == nil && len(o.Parts) > 1 {
			a.Note("of the offer's two slots the second, from %s, is a reservation of its own: %s-2", a.ClockTime(o.Parts[1].Start), r.Name)
		}
		return r, offerGone(err)
	})
}

// sayShorter warns if a slot became shorter because its offer was taken late.
func sayShorter(a *app.App, o api.Offer, r api.Reservation) {
	if len(o.Parts) == 0 {
		return
	}
	offered, has := o.Parts[0].End.Sub(o.Parts[0].Start), r.End.Sub(r.Start)
	if offered-has >= time.Minute {
		a.Note("its slot is %s long, not %s: time went on since it was offered, and its hosts are others' after it", wording.Elapsed(has.Round(time.Second)), wording.Elapsed(offered))
	}
}

func reserveSeries(ctx context.Context, a *app.App, f reserveFlags, spec api.Spec) error {
	f.partial = f.partial || f.fitting
	result, err := app.Ask(ctx, a, "the series to be planned", func(c *client.Client) (result api.SeriesResult, err error) {
		if f.dryRun {
			return c.PlanSeries(ctx, spec, f.partial)
		}
		err = bookWithCodes(ctx, a, c, func(ctx context.Context) (_ []api.Reservation, err error) {
			result, err = c.ReserveSeries(ctx, spec, f.partial, client.NewKey())
			return people.Made(result), err
		})
		return result, err
	})
	if err != nil {
		if unknownEnd(ctx, err) && !f.dryRun {
			a.Note("whether %s was booked is not known; see: vcnctl series list", spec.Name)
		}
		return err
	}
	if result.Unchecked != "" {
		a.Note("%s", result.Unchecked)
	}
	if made := people.Made(result); len(made) > 0 { // all of them have the same sizes
		sayGrownSizes(a, spec.Defaults(), made[0].Spec)
	}
	did := "Booked"
	if f.dryRun {
		did = "Would book"
	}
	show := func() { showSeriesResult(a, result, did, len(result.Booked)) }
	if len(spec.Each) > 0 {
		show = func() {
			showEach(a, result, did, spec.Name)
			if len(result.Missing) > 0 && !f.partial {
				fmt.Fprintln(a.Stdout, "Without --those-that-fit none of them would be booked.")
			}
		}
	}
	if err := a.Print(result, func() { show(); showCost(a, result.Cost) }); err != nil {
		return err
	}
	if len(result.Booked) == 0 && len(result.Missing) > 0 || f.dryRun && !f.partial && len(result.Missing) > 0 {
		return &app.SilentExit{Code: app.ExitNoFit}
	}
	return nil
}

// waitReady follows a reservation until it can be used.
func waitReady(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, waitMax time.Duration, began time.Time) error {
	r, err := progress.WaitUntil(ctx, a, c, r, waitMax, progress.Settled, "ready")
	if err != nil {
		return err
	}
	if err := progress.Outcome(r, true); err != nil {
		return err
	}
	if r.State == api.StateParked {
		return &api.Problem{Status: 500, Code: api.CodeInternal, Detail: r.Name + " was parked and cannot be used" + app.Dash(r.Message),
			Next: "Bring it back with: " + a.ResumeCommand(r)}
	}
	if r.Early != nil && *r.Early <= -60 {
		late := (time.Duration(-*r.Early)*time.Second + time.Minute - 1).Truncate(time.Minute)
		a.Note("%s was ready %s after its start, and still ends at %s; to have that time back, if its hosts are free: vcnctl extend %s %s",
			r.Name, wording.Elapsed(time.Duration(-*r.Early)*time.Second), a.ClockTime(r.End), r.Name, api.FormatDuration(late))
	}
	return a.Print(r, func() {
		showLogin(ctx, a, r)
		showRules(a, r, false)
		fmt.Fprintf(a.Stdout, "Total time: %s\n", wording.Elapsed(a.Now().Sub(began)))
	})
}

// bookedLine says what became of a request, in a line.
func bookedLine(a *app.App, r api.Reservation) string {
	if r.State == api.StateWaitlisted {
		return fmt.Sprintf("%s (%s) is on the waitlist%s.", r.Name, r.ID, progress.WaitText(a, r.Wait))
	}
	if r.State == api.StateActive { // no new booking is, but "series open" answers with what runs
		return fmt.Sprintf("%s (%s) runs already, until %s.", r.Name, r.ID, a.ClockTime(r.End))
	}
	return fmt.Sprintf("Reserved %s (%s): %s to %s, %s. %s", r.Name, r.ID, a.ClockTime(r.Start), a.ClockTime(r.End), r.State, usableText(a, r))
}

func showBooked(a *app.App, r api.Reservation) {
	fmt.Fprintln(a.Stdout, strings.TrimSpace(app.Printable(bookedLine(a, r))))
	if r.State == api.StateWaitlisted {
		fmt.Fprintf(a.Stdout, "It is booked by itself as soon as it fits. Watch it: vcnctl watch %s\n", r.Name)
		return
	}
	showAddress(a, r)
	showRules(a, r, false)
	if r.Expected == nil && r.ReadyAt == nil {
		for _, c := range r.Conditions {
			a.Note("warning: %s", app.Printable(c.Message))
		}
	}
	if r.State != api.StateActive {
		fmt.Fprintf(a.Stdout, "Watch it come up: vcnctl watch %s\n", r.Name)
	}
}

// usableText says how long it will take, if it starts at once, and when
// provisioning begins otherwise.
func usableText(a *app.App, r api.Reservation) string {
	now := a.Now()
	if r.Provision.After(now) {
		return beginsText(a, r.Provision, r.Lead)
	}
	if r.Expected == nil || r.ReadyAt != nil {
		return ""
	}
	return expectedText(a, *r.Expected)
}

func beginsText(a *app.App, provision time.Time, lead string) string {
	s := "Provisioning begins at " + a.ClockTime(provision)
	if d, err := api.ParseDuration(lead); err == nil && d > 0 {
		s += ", " + lead + " before the start"
	}
	return s + "."
}

// expectedText rounds to what is worth knowing.
func expectedText(a *app.App, at time.Time) string {
	d := at.Sub(a.Now())
	switch {
	case d <= 0:
		return "Usable any moment."
	case d > time.Hour:
		return "Usable in about " + wording.Elapsed(d.Round(time.Minute)) + "."
	}
	return "Usable in about " + api.FormatDuration(max(d.Round(time.Second), time.Second)) + "."
}

// reserveOrAsk books a cluster or a series, or asks for approval if only the project's limits refuse it.
func reserveOrAsk(ctx context.Context, a *app.App, f reserveFlags, spec api.Spec) error {
	req := api.ApprovalRequest{Spec: spec, Reason: f.askApproval}
	switch errs := req.Validate(); {
	case f.codes || f.partial || f.fitting || f.waitFor != "" || f.wait || f.dryRun:
		return app.Usage("--ask-approval asks for the whole booking, which an operator makes later", "Leave out --codes, --partial, --those-that-fit, --wait-for, --wait and --dry-run")
	case len(errs) > 0:
		return project.ReasonFlag(app.Usage("invalid flag value", "Try: vcnctl reserve --help", errs...), "--ask-approval")
	}
	err := reserveNow(ctx, a, f, spec)
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Limit == "" {
		return err
	}
	r, err := app.Ask(ctx, a, "the request", func(c *client.Client) (api.Approval, error) { return c.AskApproval(ctx, req, "") })
	if err != nil {
		if unknownEnd(ctx, err) {
			a.Note("whether the request was made is not known; see: vcnctl approval list")
		}
		return err
	}
	return a.Print(r, func() { project.ShowApproval(a, r) })
}
