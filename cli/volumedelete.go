package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/internal/copies"
)

// unlessRoom qualifies each promise that deleted data stays.
const unlessRoom = ", unless the store needs the room"

type deleteFlags struct {
	project             string
	yes, purge, deleted bool
}

func (a *app) volumeDeleteCommand() *cobra.Command {
	var f deleteFlags
	c := &cobra.Command{
		Use: "delete NAME", Short: "Delete a data volume",
		Long: `Deletes a data volume, by name or id. vcnctl volume undelete takes it back for as long as
vcnctl policy show says. Its snapshots and backups stay, and one under way is finished.
One that a reservation names is refused: release that first. At a terminal it asks before.`,
		Example: examples("It is not needed any more", "vcnctl volume delete course", "For good", "vcnctl volume delete course --purge",
			"One that was deleted before, for good", "vcnctl volume delete course --deleted --purge"),
		Args: exactly(1, "the NAME or id of a data volume"), ValidArgsFunction: a.completeVolume(),
		RunE: a.run(func(ctx context.Context, args []string) error { return a.deleteVolume(ctx, f, args[0]) }),
	}
	c.Flags().StringVar(&f.project, "project", "", whoseVolume)
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask")
	c.Flags().BoolVar(&f.purge, "purge", false, "delete it for good, and make no last copy")
	c.Flags().BoolVar(&f.deleted, "deleted", false, "with --purge: NAME is one of vcnctl volume list --deleted")
	return c
}

func (a *app) deleteVolume(ctx context.Context, f deleteFlags, ref string) error {
	if f.deleted && !f.purge {
		return usage("--deleted names a volume that is deleted already", "To remove it for good, add --purge")
	}
	fate := "All data on it is lost for good."
	v, err := asking(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) {
		if f.purge {
			return a.volumeToPurge(ctx, c, f, ref)
		}
		v, err := c.Volume(ctx, ref, f.project)
		if err != nil || !copies.Recoverable(v) {
			return v, err
		}
		keep, err := copies.KeepDeleted(ctx, c)
		if keep > 0 {
			fate = "It can be taken back for " + span(keep) + unlessRoom + "."
		}
		return v, err
	})
	if err != nil {
		return err
	}
	if cluster, homes := api.HomesOf(v.Name); homes && v.Deleted == nil {
		return notFound(v.Name+" is no data volume of its own", "The homes go with their cluster: vcnctl release "+cluster)
	}
	if !f.yes && a.atTerminal() {
		question := fmt.Sprintf("Delete data volume %s of project %s (%s)? %s %s", v.Name, v.Project, a.whichVolume(v), fate, copies.AfterDeletion(v))
		if err := a.confirm(ctx, question, v.Name+" was not deleted"); err != nil {
			return err
		}
	}
	v, err = asking(ctx, a, "the deletion", func(c *client.Client) (api.Volume, error) {
		switch {
		case v.Deleted != nil:
			return c.PurgeDeletedVolume(ctx, v.ID)
		case f.purge:
			return c.PurgeVolume(ctx, v.ID, "")
		}
		return c.DeleteVolume(ctx, v.ID, "")
	})
	if err != nil {
		return err
	}
	return a.print(v, func() { a.showDeletion(v, f.purge) })
}

func (a *app) showDeletion(v api.Volume, purged bool) {
	fmt.Fprintf(a.stdout, "Deleting data volume %s.\n", printable(v.Name))
	switch {
	case v.Deleted != nil && !purged && v.Expires != nil && v.Expires.After(v.Deleted.Time):
		a.note("it can be taken back %s%s: vcnctl volume undelete %s", a.volumeKept(v), unlessRoom, printable(v.Name))
	case v.Deleted != nil && v.Deleted.Copying:
		a.note("it goes for good when its snapshot or backup is whole")
	default:
		a.note("it cannot be taken back")
	}
}

// volumeToPurge returns the one volume that ref can mean. A name means a deleted volume only with --deleted.
// Otherwise a command for a deleted volume would hit its live namesake once the former has expired.
func (a *app) volumeToPurge(ctx context.Context, c *client.Client, f deleteFlags, ref string) (api.Volume, error) {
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
			return live, notFound(ref+" is deleted already", "To remove it for good, add --deleted")
		}
		found = append(found, live)
	}
	return api.Volume{}, a.severalVolumes(ref, found)
}

// deletedAs returns the deleted volumes with this name or id, the oldest deletion first.
func deletedAs(ctx context.Context, c *client.Client, ref, project string) ([]api.Volume, error) {
	all, err := copies.Deleted(ctx, c, project)
	return slices.DeleteFunc(all, func(v api.Volume) bool { return v.Name != ref && v.ID != ref }), err
}

func notFound(detail, next string) error {
	return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: detail, Next: next}
}

func conflict(detail, next string, reasons ...string) error {
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: detail, Reasons: reasons, Next: next}
}

func noDeletedVolume(ref string) error {
	return notFound("there is no deleted volume "+ref, "See what is left: vcnctl volume list --deleted, and vcnctl volume backups "+ref)
}

func (a *app) severalVolumes(name string, found []api.Volume) error {
	var lines []string
	for _, v := range found {
		lines = append(lines, fmt.Sprintf("%s of project %s: %s", v.ID, v.Project, a.whichVolume(v)))
	}
	return conflict("several volumes have or had the name "+name, "Nothing was changed. Give the id instead of the name.", lines...)
}

// whichVolume tells a volume from its namesakes.
func (a *app) whichVolume(v api.Volume) string {
	text := v.Size.Short() + ", made " + a.clockTime(v.Created)
	if v.Deleted != nil {
		text += ", deleted " + a.clockTime(v.Deleted.Time)
	}
	return text
}

func (a *app) listDeleted(ctx context.Context, project string) error {
	list, err := asking(ctx, a, "the list", func(c *client.Client) ([]api.Volume, error) { return copies.Deleted(ctx, c, project) })
	if err != nil {
		return err
	}
	return printList(a, list, []string{"NAME", "PROJECT", "SIZE", "HOST", "DELETED", "KEPT", "ID", "NOTE"}, func(v api.Volume) []string {
		kept := a.volumeKept(v)
		if v.Deleted.Copying {
			kept += ", and until its copy is whole"
		}
		return []string{v.Name, v.Project, v.Size.Short(), v.Host, a.clockTime(v.Deleted.Time), kept, v.ID, joinNotes(v.Deleted.Message, v.Message, snapshotNote(v))}
	})
}

func joinNotes(notes ...string) string {
	return strings.Join(slices.Compact(slices.DeleteFunc(notes, func(s string) bool { return s == "" })), "; ")
}

func (a *app) volumeUndeleteCommand() *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "undelete NAME [NEW-NAME]", Short: "Take a deleted data volume, or the homes of a cluster, back",
		Long: `Takes back one of vcnctl volume list --deleted, by name or id. A name means the one that was
deleted last, but a blank one only if there is no other. It counts against the quota again.
CLUSTER.homes becomes the data volume CLUSTER-homes; the command waits while the cluster ends.`,
		Example: examples("After a release by mistake", "vcnctl volume undelete mine.homes\n  vcnctl reserve mine --for 8h --volume mine-homes:/home",
			"Its name is taken by now", "vcnctl volume undelete course course-old"),
		Args:              cobra.MatchAll(atLeast(1, "a NAME"), atMost(2, "a NAME and at most a NEW-NAME")),
		ValidArgsFunction: a.completeVolumeOf((*client.Client).DeletedVolumes),
		RunE: a.run(func(ctx context.Context, args []string) error {
			return a.undelete(ctx, args[0], project, api.VolumeUndelete{Name: append(args, "")[1]})
		}),
	}
	c.Flags().StringVar(&project, "project", "", whoseVolume)
	return c
}

func (a *app) undelete(ctx context.Context, ref, project string, req api.VolumeUndelete) error {
	if err := usageIf("the new name is not right", volumeFields(req.Validate())); err != nil {
		return err
	}
	if cluster, homes := api.HomesOf(ref); homes {
		if err := a.withClient(ctx, func(c *client.Client) error { return a.awaitEnd(ctx, c, cluster, project) }); err != nil {
			return err
		}
	}
	found, err := asking(ctx, a, "the list", func(c *client.Client) ([]api.Volume, error) { return deletedAs(ctx, c, ref, project) })
	if err != nil {
		return err
	} else if len(found) == 0 {
		return noDeletedVolume(ref)
	}
	last := found[len(found)-1]
	if slices.ContainsFunc(found, func(v api.Volume) bool { return v.Project != last.Project }) {
		return a.severalVolumes(ref, found)
	}
	if len(found) > 1 {
		if last, err = asking(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.DeletedVolume(ctx, ref, last.Project) }); err != nil {
			return err
		}
		a.note("%d deleted volumes had the name %s; taking %s. vcnctl volume list --deleted has the ids of the others", len(found), printable(ref), printable(last.ID))
	}
	v, err := asking(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.UndeleteVolume(ctx, last.ID, req) })
	if err != nil {
		return err
	}
	return a.print(v, func() {
		fmt.Fprintf(a.stdout, "Took back %s (%s) as data volume %s, kept %s.\n", printable(last.Name), a.whichVolume(last), printable(v.Name), a.volumeKept(v))
		a.showUse(v, last.Name)
	})
}

// awaitEnd waits while a cluster is ending. Until then, the name of its homes would mean those of an earlier cluster.
func (a *app) awaitEnd(ctx context.Context, c *client.Client, cluster, project string) error {
	done := a.patience("the reservation")
	r, ok, err := standing(ctx, c, api.Spec{Name: cluster, Project: project})
	if done(); !ok || r.State != api.StateEnding {
		return err
	}
	a.note("%s is ending; waiting for its homes", r.Name)
	r, err = a.waitUntil(ctx, c, r, 0, func(r api.Reservation) bool { return r.State != api.StateEnding }, "over")
	switch {
	case ctx.Err() != nil:
		return interrupted("interrupted; the homes of "+r.Name+" are not taken back", "Run the command again.")
	case err == nil && r.State == api.StateParked:
		return conflict(r.Name+" is parked, and keeps its homes", "Go on with it: vcnctl resume "+r.Name)
	}
	return err
}

// showUse says until when and how a volume can be used that is back. It had the name former.
func (a *app) showUse(v api.Volume, former string) {
	if v.Expires != nil {
		a.note("%s expires at %s, because its store is promised to others after that", printable(v.Name), a.clockTime(*v.Expires))
	}
	cluster, m := "NAME", api.VolumeMount{Name: v.Name, Mount: "/data", ReadOnly: v.SnapshotOf != nil}
	if of, homes := api.HomesOf(former); homes {
		cluster, m.Mount = of, api.HomeMount
	}
	if a.operator {
		cluster += " --project " + v.Project
	}
	fmt.Fprintln(a.stdout, printable("Use it: vcnctl reserve "+cluster+" --for 8h --volume "+m.Text()))
}
