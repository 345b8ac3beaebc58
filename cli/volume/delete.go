package volume

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
)

type deleteFlags struct {
	app.Consent
	project        string
	purge, deleted bool
}

func volumeDeleteCommand(a *app.App) *cobra.Command {
	var f deleteFlags
	c := &cobra.Command{
		Use: "delete NAME", Short: "Delete a data volume",
		Long: `Deletes a data volume, by name or id. vcnctl volume undelete takes it back for as long as
vcnctl policy show says. Snapshots and backups that were made by hand stay, and one under way is
finished. Scheduled ones stay until they expire, also after --purge; vcnctl volume erase removes them.
A snapshot by the site's schedule counts for no quota, and cannot be taken back if you delete it.
A volume that a reservation names is refused: release that first. At a terminal it asks before.`,
		Example: app.Examples("It is not needed any more", "vcnctl volume delete course", "For good", "vcnctl volume delete course --purge",
			"One that was deleted before, for good", "vcnctl volume delete course --deleted --purge"),
		Args: app.ExactArgs(1, "the NAME or id of a data volume"), ValidArgsFunction: completeVolume(a, mayDelete),
		RunE: a.Run(func(ctx context.Context, args []string) error { return deleteVolume(ctx, a, f, args[0]) }),
	}
	c.Flags().StringVar(&f.project, "project", "", whoseVolume)
	f.Consent.Register(c.Flags())
	c.Flags().BoolVar(&f.purge, "purge", false, "delete it for good, and make no last copy")
	c.Flags().BoolVar(&f.deleted, "deleted", false, "with --purge: NAME is one of vcnctl volume list --deleted")
	return c
}

func deleteVolume(ctx context.Context, a *app.App, f deleteFlags, ref string) error {
	if f.deleted && !f.purge {
		return app.Usage("--deleted names a volume that is deleted already", "To remove it for good, add --purge")
	}
	fate := "All data on it is lost for good."
	v, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) {
		if f.purge {
			return volumeToPurge(ctx, a, c, f, ref)
		}
		v, err := c.Volume(ctx, ref, f.project)
		if err != nil || !copies.Recoverable(v) {
			return v, err
		}
		keep, err := copies.KeepDeleted(ctx, c)
		if keep > 0 {
			fate = "It can be taken back for " + wording.Elapsed(keep) + "."
		}
		return v, err
	})
	if err != nil {
		return err
	}
	if cluster, homes := api.HomesOf(v.Name); homes && v.Deleted == nil {
		return app.NotFound(v.Name+" is no data volume of its own", "The homes go with their cluster: vcnctl release "+cluster)
	}
	fateOfCopies := copies.AfterDeletion(v)
	if f.purge {
		fateOfCopies += " " + copies.AfterPurge
	}
	question := fmt.Sprintf("Delete data volume %s of project %s (%s)? %s %s", v.Name, v.Project, whichVolume(a, v), fate, fateOfCopies)
	deletion := app.Request[api.Volume](func(ctx context.Context, c *client.Client) (api.Volume, error) {
		switch {
		case v.Deleted != nil:
			return c.PurgeDeletedVolume(ctx, v.ID)
		case f.purge:
			return c.PurgeVolume(ctx, v.ID, "")
		}
		return c.DeleteVolume(ctx, v.ID, "")
	})
	if err := f.Obtain(ctx, a, v, question, v.Name+" was not deleted", deletion.Change); err != nil {
		return err
	}
	if v, err = deletion.Send(ctx, a, "the deletion"); err != nil {
		return err
	}
	return a.Print(v, func() { showDeletion(a, v, f.purge) })
}

func showDeletion(a *app.App, v api.Volume, purged bool) {
	fmt.Fprintf(a.Stdout, "Deleting data volume %s.\n", app.Printable(v.Name))
	switch {
	case v.Deleted != nil && !purged && v.Expires != nil && v.Expires.After(v.Deleted.Time):
		a.Note("it can be taken back %s: vcnctl volume undelete %s", volumeKept(a, v), app.Printable(v.Name))
	case v.Deleted != nil && v.Deleted.Copying:
		a.Note("it goes for good when its snapshot or backup is whole")
	default:
		a.Note("it cannot be taken back")
	}
}

// volumeToPurge returns the one volume that ref can mean. A name means a deleted volume only with --deleted.
// Otherwise a command for a deleted volume would hit its live namesake once the former has expired.
func volumeToPurge(ctx context.Context, a *app.App, c *client.Client, f deleteFlags, ref string) (api.Volume, error) {
	found, err := deletedAs(ctx, c, ref, f.project)
	switch {
	case err != nil:
		return api.Volume{}, err
	case len(found) == 1 && (f.deleted || found[0].ID == ref):
		return found[0], nil
	case len(found) == 0 && f.deleted:
		return api.Volume{}, noDeletedVolume(ref)
	case len(found) == 0:
		return c.Volume(ctx, ref, f.project)
	case !f.deleted:
		live, ok, err := copies.Find(ctx, c, ref, f.project)
		if err != nil {
			return live, err
		} else if !ok {
			return live, app.NotFound(ref+" is deleted already", "To remove it for good, add --deleted")
		}
		found = append(found, live)
	}
	return api.Volume{}, severalVolumes(a, ref, found)
}

// deletedAs returns the deleted volumes with this name or id, the oldest deletion first.
func deletedAs(ctx context.Context, c *client.Client, ref, project string) ([]api.Volume, error) {
	all, err := c.DeletedVolumes(ctx, project)
	return slices.DeleteFunc(all, func(v api.Volume) bool { return v.Name != ref && v.ID != ref }), err
}

func noDeletedVolume(ref string) error {
	return app.NotFound("there is no deleted volume "+ref, "See what is left: vcnctl volume list --deleted, and vcnctl volume backups "+ref)
}

func severalVolumes(a *app.App, name string, found []api.Volume) error {
	var lines []string
	for _, v := range found {
		lines = append(lines, fmt.Sprintf("%s of project %s: %s", v.ID, v.Project, whichVolume(a, v)))
	}
	return app.Conflict("several volumes have or had the name "+name, "Nothing was changed. Give the id instead of the name.", lines...)
}

// whichVolume tells a volume from its namesakes.
func whichVolume(a *app.App, v api.Volume) string {
	text := v.Size.Short() + ", made " + a.ClockTime(v.Created)
	if v.Deleted != nil {
		text += ", deleted " + a.ClockTime(v.Deleted.Time)
	}
	return text
}

func listDeleted(ctx context.Context, a *app.App, project string) error {
	ask := func(c *client.Client) ([]api.Volume, error) { return c.DeletedVolumes(ctx, project) }
	return app.ShowList(ctx, a, "the list", ask, []string{"NAME", "PROJECT", "SIZE", "HOST", "DELETED", "KEPT", "ID", "NOTE"}, func(v api.Volume) []string {
		kept := volumeKept(a, v)
		if v.Deleted.Copying {
			kept += ", and until its copy is whole"
		}
		return []string{v.Name, v.Project, v.Size.Short(), v.Host, a.ClockTime(v.Deleted.Time), kept, v.ID, joinNotes(v.Deleted.Message, v.Message, snapshotNote(v))}
	})
}

func joinNotes(notes ...string) string {
	return strings.Join(slices.Compact(slices.DeleteFunc(notes, func(s string) bool { return s == "" })), "; ")
}

func volumeUndeleteCommand(a *app.App) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "undelete NAME [NEW-NAME]", Short: "Take a deleted data volume, or the homes of a cluster, back",
		Long: `Takes back one of vcnctl volume list --deleted, by name or id. Of those that you may take back,
a name means the one that was deleted last, but a blank one only if there is no other. It counts
against the quota again, and keeps an expiry that is more than a day ahead.
CLUSTER.homes becomes the data volume CLUSTER-homes; the command waits while the cluster ends.
CLUSTER.NODE is the disk that a node had before it got a new one, and becomes CLUSTER-NODE.`,
		Example: app.Examples("After a release by mistake", "vcnctl volume undelete mine.homes\n  vcnctl reserve mine --for 8h --volume mine-homes:/home",
			"Read files from the frontend's old disk", "vcnctl volume undelete mine.frontend\n  vcnctl change mine --add-volume mine-frontend:/old:ro",
			"Its name is taken by now", "vcnctl volume undelete course course-old"),
		Args:              cobra.MatchAll(app.MinArgs(1, "a NAME"), app.MaxArgs(2, "a NAME and at most a NEW-NAME")),
		ValidArgsFunction: completeVolumeOf(a, (*client.Client).DeletedVolumes, mayChange),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return undelete(ctx, a, args[0], project, api.VolumeUndelete{Name: append(args, "")[1]})
		}),
	}
	c.Flags().StringVar(&project, "project", "", whoseVolume)
	return c
}

func undelete(ctx context.Context, a *app.App, ref, project string, req api.VolumeUndelete) error {
	if err := app.UsageIf("invalid new name", volumeFields(req.Validate())); err != nil {
		return err
	}
	if cluster, homes := api.HomesOf(ref); homes {
		if err := a.WithClient(ctx, func(c *client.Client) error { return awaitEnd(ctx, a, c, cluster, project) }); err != nil {
			return err
		}
	}
	found, err := app.Ask(ctx, a, "the list", func(c *client.Client) ([]api.Volume, error) { return deletedAs(ctx, c, ref, project) })
	if err != nil {
		return err
	} else if len(found) == 0 {
		return noDeletedVolume(ref)
	}
	found = app.Prefer(found, mayChange)
	last := found[len(found)-1]
	if slices.ContainsFunc(found, func(v api.Volume) bool { return v.Project != last.Project }) {
		return severalVolumes(a, ref, found)
	}
	if len(found) > 1 {
		meant, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.DeletedVolume(ctx, ref, last.Project) })
		if err != nil {
			return err
		}
		if meant.May.Change || !last.May.Change { // by its name, the hosts also find those of other owners
			last = meant
		}
		a.Note("%d deleted volumes had the name %s; taking %s. vcnctl volume list --deleted has the ids of the others", len(found), app.Printable(ref), app.Printable(last.ID))
	}
	ask := func(c *client.Client) (api.Volume, error) { return c.UndeleteVolume(ctx, last.ID, req) }
	return app.Show(ctx, a, "the data volume", ask, func(v api.Volume) {
		fmt.Fprintf(a.Stdout, "Took back %s (%s) as data volume %s, kept %s.\n", app.Printable(last.Name), whichVolume(a, last), app.Printable(v.Name), volumeKept(a, v))
		showUse(a, v, last.Name)
	})
}

// awaitEnd waits while a cluster is ending. Until then, the name of its homes would mean those of an earlier cluster.
func awaitEnd(ctx context.Context, a *app.App, c *client.Client, cluster, project string) error {
	done := a.Patience("the reservation")
	r, ok, err := app.ReservationNamed(ctx, c, api.Spec{Name: cluster, Project: project})
	if done(); !ok || r.State != api.StateEnding {
		return err
	}
	a.Note("%s is ending; waiting for its homes", r.Name)
	r, err = progress.WaitUntil(ctx, a, c, r, 0, func(r api.Reservation) bool { return r.State != api.StateEnding }, "over")
	switch {
	case ctx.Err() != nil:
		return app.Interrupted("interrupted; the homes of "+r.Name+" are not taken back", "Run the command again.")
	case err == nil && r.State == api.StateParked:
		return app.Conflict(r.Name+" is parked, and keeps its homes", "Go on with it: vcnctl resume "+r.Name)
	}
	return err
}

// showUse says how to mount a volume that was taken back. former is the name that it had while it was deleted.
func showUse(a *app.App, v api.Volume, former string) {
	cluster, m := "NAME", api.VolumeMount{Name: v.Name, Mount: "/data", ReadOnly: v.IsReadOnly()}
	if of, homes := api.HomesOf(former); homes {
		cluster, m.Mount = of, api.HomeMount
	}
	if a.Operator {
		cluster += " --project " + v.Project
	}
	fmt.Fprintln(a.Stdout, app.Printable("Use it: vcnctl reserve "+cluster+" --for 8h --volume "+m.Text()))
}
