package reservation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/volume"
)

// keepHomes makes the homes of a reservation a data volume.
func keepHomes(ctx context.Context, a *app.App, ref, name string) error {
	var r api.Reservation
	_, err := app.Ask(ctx, a, "the change", app.Updating(ctx, func(ctx context.Context, c *client.Client) (_ api.Reservation, err error) {
		if r, _, err = c.Reservation(ctx, ref, 0, 0); err != nil || r.Spec.KeptHomes() == name {
			return r, err
		}
		return c.Change(ctx, r.ID, api.Change{AtEnd: keepingHomes(r, name)}, "")
	}))
	if err == nil && r.Spec.KeptHomes() != name && (r.Held || r.ParkedUntil != nil) {
		a.Note("The homes of %s are the data volume %s now. A new cluster gets them with --volume %s:/home.", r.Name, name, name)
	}
	return err
}

// keepingHomes returns the end of a reservation whose homes stay as a data volume.
func keepingHomes(r api.Reservation, name string) *api.AtEnd {
	end := *cmp.Or(r.Spec.AtEnd, &api.AtEnd{})
	end.KeepHomes = name
	return &end
}

// releaseQuestion asks whether a reservation shall go, and names what its owner loses.
// An owner who loses nothing is not asked: then the question is empty.
func releaseQuestion(a *app.App, r api.Reservation, f releaseFlags) string {
	what := ""
	if f.purge && app.IsOver(r.State) && r.Spec.HomeVolume() == "" {
		return "Release " + r.Name + "? It is " + string(r.State) + ". Now its homes are deleted for good."
	}
	switch r.State {
	case api.StateWaitlisted:
		what = "it is on the waitlist, and loses its place"
	case api.StateBooked:
		what = fmt.Sprintf("it is booked from %s to %s, and others may take that", a.ClockTime(r.Start), a.ClockTime(r.End))
	case api.StateParked:
		what = "it is parked: its disks, with all data on them, are deleted"
	case api.StateProvisioning:
		what = "it is being provisioned"
	case api.StateReady, api.StateActive:
		what = fmt.Sprintf("it runs with %s until %s: whoever is logged in is cut off, and its disks, with all data on them, are deleted", wording.Count(len(r.Nodes), "node"), a.ClockTime(r.End))
	case api.StateEnding:
		if r.ParkedUntil == nil && (r.Spec.AtEnd == nil || r.Spec.AtEnd.Action != api.EndPark) {
			return ""
		}
		what = "it is being parked: its disks, with all data on them, are deleted instead"
	default:
		return ""
	}
	if r.State == api.StateBooked && r.ParkedUntil != nil {
		what += "; its disks, with all data on them, are deleted"
	}
	if len(r.Spec.Volumes) > 0 && r.State != api.StateWaitlisted {
		what += "; its data volumes stay"
	}
	if name := r.Spec.KeptHomes(); name != "" && (r.Held || r.ParkedUntil != nil) {
		what += "; the homes stay, as the data volume " + name
	}
	if text := f.homesStay(r); text != "" {
		what += "; " + text
	} else if r.Spec.HomeVolume() == "" && (r.Held || r.ParkedUntil != nil) {
		what += "; the homes cannot be taken back"
	}
	return fmt.Sprintf("Release %s? Now %s.", r.Name, what)
}

type releaseFlags struct {
	app.Consent
	purge, wait bool
	waitMax     app.SpanValue
	keepHomes   string
	keep        time.Duration // how long the homes can be taken back
}

func (f releaseFlags) release(ctx context.Context, c *client.Client, id string) (api.Reservation, error) {
	if f.purge {
		return c.ReleaseAndPurge(ctx, id)
	}
	return c.Release(ctx, id)
}

// releasing returns the release of a reservation, for the leader to try.
func (f releaseFlags) releasing(id string) app.Change {
	return func(ctx context.Context, c *client.Client) error {
		_, err := f.release(ctx, c, id)
		return err
	}
}

// homesStay says how long the homes of these reservations stay. It is empty if none do.
func (f releaseFlags) homesStay(all ...api.Reservation) string {
	if f.keep == 0 || !slices.ContainsFunc(all, copies.LeavesHomes) {
		return ""
	}
	return "the homes can be taken back for " + wording.Elapsed(f.keep)
}

func ReleaseCommand(a *app.App) *cobra.Command {
	var f releaseFlags
	var series bool
	c := &cobra.Command{
		Use: "release NAME", Short: "End a reservation now",
		Long: `Ends a reservation now, by name or id, in whatever state: its nodes stop and its
disks are deleted. People who are logged in are told. At a terminal it asks before,
unless --yes is given; a script is not asked.

vcnctl volume undelete NAME.homes takes the homes back for as long as vcnctl policy
show says. Data volumes stay, and a copy under way is finished. Scheduled snapshots and backups of
the homes stay until they expire, and those made by hand stay.`,
		Example: app.Examples("Give it back", "vcnctl release mine", "Without a question, and see it go", "vcnctl release mine --yes --wait",
			"The homes stay, as a data volume", "vcnctl release mine --keep-homes-as thesis",
			"Delete the homes for good; only managers can restore their backups, until these expire", "vcnctl release mine --purge",
			"All clusters of a class", "vcnctl release lab --series"),
		Args: app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayRelease),
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := progress.CheckWait(c.Flags(), f.wait, f.DryRun); err != nil {
			return err
		}
		if !f.purge {
			var err error
			if f.keep, err = volume.KeepDeleted(ctx, a); err != nil {
				return err
			}
		}
		if series {
			return releaseSeries(ctx, a, args[0], f)
		}
		return release(ctx, a, args[0], f)
	})
	f.Consent.Register(c.Flags())
	endWaitFlags(c.Flags(), &f.wait, &f.waitMax, "has ended, and its name is free")
	c.Flags().BoolVar(&series, "series", false, "NAME is a series: end all its reservations, also those that run")
	c.Flags().StringVar(&f.keepHomes, "keep-homes-as", "", helpOf("keep-homes-as"))
	c.Flags().BoolVar(&f.purge, "purge", false, "delete the homes for good, and make no last copy")
	c.MarkFlagsMutuallyExclusive("purge", "keep-homes-as")
	c.MarkFlagsMutuallyExclusive("series", "keep-homes-as")
	return c
}

// endWaitFlags makes the flags of a command that ends a slot. until completes the help of --wait.
func endWaitFlags(fl *pflag.FlagSet, wait *bool, waitMax *app.SpanValue, until string) {
	waitFlags(fl, wait, waitMax)
	fl.Lookup("wait").Usage = "wait until it " + until
}

// awaitEnd follows a reservation until it is no longer ending.
func awaitEnd(ctx context.Context, a *app.App, r api.Reservation, waitMax time.Duration) (api.Reservation, error) {
	if r.State != api.StateEnding {
		return r, nil
	}
	last := r
	err := a.WithClient(ctx, func(c *client.Client) (err error) {
		last, err = progress.WaitUntil(ctx, a, c, r, waitMax, func(r api.Reservation) bool { return r.State != api.StateEnding }, "over")
		return err
	})
	return last, err
}

func release(ctx context.Context, a *app.App, ref string, f releaseFlags) error {
	was, err := a.Reservation(ctx, ref)
	if err != nil {
		return err
	}
	asked, changes := was, []app.Change{f.releasing(was.ID)}
	if f.keepHomes != "" && f.keepHomes != was.Spec.KeptHomes() {
		asked.Spec.AtEnd = keepingHomes(was, f.keepHomes)
		changes = append(changes, func(ctx context.Context, c *client.Client) error {
			_, err := c.Change(ctx, was.ID, api.Change{AtEnd: asked.Spec.AtEnd}, "")
			return err
		})
	}
	if err := f.Obtain(ctx, a, was, releaseQuestion(a, asked, f), was.Name+" was not released", changes...); err != nil {
		return err
	}
	if f.keepHomes != "" {
		if err := keepHomes(ctx, a, was.ID, f.keepHomes); err != nil {
			return err
		}
	}
	r, err := app.Ask(ctx, a, "the release", func(c *client.Client) (api.Reservation, error) { return f.release(ctx, c, was.ID) })
	if err == nil && f.wait {
		r, err = awaitEnd(ctx, a, r, time.Duration(f.waitMax))
	}
	if err != nil {
		return err
	}
	return a.Print(r, func() {
		fmt.Fprintf(a.Stdout, "Released %s (%s): %s.\n", r.Name, r.ID, r.State)
		if text := f.homesStay(asked); text != "" && !app.IsOver(was.State) { // an earlier release may have purged them
			a.Note("%s: vcnctl volume undelete %s", text, api.HomesName(r.Name))
		}
	})
}
