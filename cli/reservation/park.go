package reservation

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/option"
	"vcn/cli/app"
	"vcn/cli/progress"
)

func ParkCommand(a *app.App) *cobra.Command {
	var req api.ParkRequest
	var wait bool
	var waitMax app.SpanValue
	c := &cobra.Command{
		Use: "park NAME", Short: "End a slot now and keep its disks",
		Long: `Ends a reservation's slot now: its nodes stop, and its volumes are kept for a
while. Nothing else is held. vcnctl resume brings the same cluster back in a new
slot; vcnctl release deletes the volumes before their time.

From then on it is parked at the end of each slot, so that its disks are not lost
unawares. After resuming, vcnctl change NAME --at-end release undoes that.`,
		Example: app.Examples("Until next month", "vcnctl park mine --for 30d", "And see it go", "vcnctl park mine --wait"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayRelease),
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := progress.CheckWait(c.Flags(), wait, false); err != nil {
			return err
		}
		if errs := req.Defaults().Validate(); len(errs) > 0 {
			errs[0].Field = "--for"
			return app.Usage("invalid request", "Try: vcnctl park --help", errs...)
		}
		r, err := app.Ask(ctx, a, "the parking", func(c *client.Client) (api.Reservation, error) { return c.Park(ctx, args[0], req) })
		if err != nil {
			if ctx.Err() != nil {
				a.Note("whether %s was parked is not known; see: vcnctl show %s", args[0], args[0])
			}
			return err
		}
		if wait {
			if r, err = awaitParked(ctx, a, r, time.Duration(waitMax)); err != nil {
				return err
			}
		}
		return a.Print(r, func() {
			done := "Parked"
			if r.State == api.StateEnding {
				done = "Parking"
			}
			fmt.Fprintf(a.Stdout, "%s %s (%s): %s%s.\n", done, r.Name, r.ID, r.State, progress.KeptText(a, r))
			if r.FormerEnd.After(a.Now()) {
				fmt.Fprintf(a.Stdout, "Bring it back until its former end, %s: vcnctl resume %s\n", a.ClockTime(r.FormerEnd), r.Name)
			} else {
				fmt.Fprintf(a.Stdout, "Bring it back: %s\n", a.ResumeCommand(r))
			}
			fmt.Fprintf(a.Stdout, "At the end of later slots it is parked, too. To undo that after resuming: vcnctl change %s --at-end release\n", r.Name)
		})
	})
	endWaitFlags(c.Flags(), &wait, &waitMax, "is parked, and can be resumed")
	app.LengthVar(c.Flags(), &req.For, "for", "", "how long its volumes are kept, from 1h to the site's limit, which vcnctl policy show prints (default: its --park-for, or 30d)")
	return c
}

// awaitParked fails if the slot ends in another way, as when somebody releases the reservation meanwhile.
func awaitParked(ctx context.Context, a *app.App, r api.Reservation, waitMax time.Duration) (api.Reservation, error) {
	r, err := awaitEnd(ctx, a, r, waitMax)
	if err == nil && app.IsOver(r.State) {
		err = app.Conflict(fmt.Sprintf("%s is %s, and not parked%s", r.Name, r.State, app.Dash(r.Message)), "See what happened: vcnctl events "+r.ID)
	}
	return r, err
}

// resumeFlags are those of resume.
type resumeFlags struct {
	slot         SlotFlags
	dryRun, wait bool
	waitMax      app.SpanValue
}

func ResumeCommand(a *app.App) *cobra.Command {
	var f resumeFlags
	c := &cobra.Command{
		Use: "resume NAME", Short: "Bring a parked cluster back",
		Long: `Brings a parked reservation back in a new slot: the same cluster, with the data
on its disks, on hosts that may be others. It gets its former public address
if that is free, and always if it was booked with --keep-address. With --wait
it shows the progress until the cluster can be used; Ctrl-C then ends the
waiting, not the reservation.

Without --for and --end, the new slot lasts until the end that the cluster had
before it was parked, if that is still ahead. vcnctl show prints this former end.`,
		Example: app.Examples("Until its former end", "vcnctl resume mine", "For eight hours, from now on", "vcnctl resume mine --for 8h --wait", "Would it fit on Monday?", "vcnctl resume mine --start 2030-12-02T09:00 --for 8h --dry-run"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	f.slot.register(fl)
	f.slot.RegisterEnd(fl)
	fl.BoolVar(&f.dryRun, "dry-run", false, "say what would be booked, and book nothing")
	waitFlags(fl, &f.wait, &f.waitMax)
	c.RunE = a.Run(func(ctx context.Context, args []string) error { return resume(ctx, a, f, args[0], fl) })
	return c
}

func resume(ctx context.Context, a *app.App, f resumeFlags, ref string, set *pflag.FlagSet) error {
	if err := progress.CheckWait(set, f.wait, f.dryRun); err != nil {
		return err
	}
	slot := api.Slot{Start: api.StartAsap}
	if err := f.slot.Apply(a, &slot); err != nil {
		return err
	}
	var wrong []api.FieldError
	for _, e := range (api.Spec{Slot: slot}).Validate() {
		// Of a specification that is nothing but a slot, only that is looked at.
		// Only the hosts know whether the former end can stand in for a missing length.
		lacksLength := e.Field == "slot.for" && slot.For == ""
		if o, ok := option.OfField(e.Field); ok && o.Under("slot") && !lacksLength {
			wrong = append(wrong, e)
		}
	}
	if len(wrong) > 0 {
		return app.Usage("invalid slot", "Try: vcnctl resume --help", toFlags(wrong)...)
	}
	if f.dryRun {
		ask := func(c *client.Client) (api.Plan, error) { return c.PlanResume(ctx, ref, slot) }
		return inFlags(a, specFlags{}, app.Show(ctx, a, "the plan", ask, func(plan api.Plan) { showPlan(a, ref, plan) }))
	}
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	began := a.Now()
	done := a.Patience("the new slot to be planned and booked")
	r, err := c.Resume(ctx, ref, slot, client.NewKey())
	done()
	if err != nil {
		if ctx.Err() != nil {
			a.Note("whether %s was resumed is not known; see: vcnctl show %s", ref, ref)
		}
		return inFlags(a, specFlags{}, err)
	}
	if !f.wait {
		return a.Print(r, func() { showBooked(a, r) })
	}
	a.Note("%s", bookedLine(a, r))
	return waitReady(ctx, a, c, r, time.Duration(f.waitMax), began)
}

func KeepCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "keep NAME", Short: "Keep an idle cluster from being parked",
		Long: `Says that a cluster is still wanted. The operator may have clusters parked that
have had no login, job or load for some time (vcnctl policy show). That time
begins anew now. A login or a job does the same.`,
		Example: app.Examples("After the warning", "vcnctl keep mine"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ask := func(c *client.Client) (api.Reservation, error) { return c.Keep(ctx, args[0]) }
			return app.Show(ctx, a, "the keeping", ask, func(r api.Reservation) {
				if r.Idle == nil {
					fmt.Fprintf(a.Stdout, "%s is in use, and will not be parked.\n", r.Name)
					return
				}
				fmt.Fprintf(a.Stdout, "Kept %s. It is warned again if it stays idle.\n", r.Name)
			})
		}),
	}
}
