package volume

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/ownership"
)

func volumeShareCommand(a *app.App) *cobra.Command {
	return oneVolume(a, &cobra.Command{
		Use: "share NAME", Short: "Let all members of the project mount and copy a data volume",
		Long: `Lets all members and tokens of the project mount and copy a data volume, with its snapshots
and backups. Whoever mounts it can read, change and delete all its files. Only its owner,
its co-owners and managers can delete, resize or roll back the volume, or change its schedules.`,
		Example: app.Examples("For the others in the project", "vcnctl volume share results"), ValidArgsFunction: completeVolume(a, mayChange),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.ShareVolume(ctx, ref, project)
	}, func(v api.Volume) { showSharing(a, v) })
}

func volumeUnshareCommand(a *app.App) *cobra.Command {
	var live []api.Reservation
	return oneVolume(a, &cobra.Command{
		Use: "unshare NAME", Short: "Make a data volume private",
		Long: `Makes a data volume private, with its snapshots and backups. Other members' bookings that have
not begun lose the volume, and are cancelled if they need it for /home or for a run. The
command names them, also with --dry-run. Their running and parked clusters keep the volume.
Clones that other members have made stay theirs.`,
		Example: app.Examples("Only for its owners again", "vcnctl volume unshare results"), ValidArgsFunction: completeVolume(a, mayChange),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		v, err := narrowAccess(ctx, a, c, ref, project, func(ctx context.Context) (api.Volume, error) { return c.UnshareVolume(ctx, ref, project) })
		if err == nil {
			live = openClusters(ctx, a, v)
		}
		return v, err
	}, func(v api.Volume) { showAccess(a, v, live) })
}

// narrowAccess makes or tries a change that takes the right to mount a volume away, and names the bookings that lose it.
func narrowAccess(ctx context.Context, a *app.App, c *client.Client, ref, project string, change func(context.Context) (api.Volume, error)) (api.Volume, error) {
	before, err := c.Volume(ctx, ref, project)
	if err != nil {
		return before, err
	}
	if !wording.IsBookedAhead(before) {
		return change(ctx)
	}
	live, _, err := c.FindReservations(ctx, client.Find{Project: before.Project, Brief: true})
	if err != nil {
		return before, err
	}
	after, err := change(client.WithAnswer(ctx))
	if err == nil || errors.Is(err, client.ErrWouldChange) {
		if evictions := wording.Evictions(before, after, live); evictions != "" {
			a.Note("%s", app.OneLine(evictions))
		}
	}
	return after, err
}

// openClusters returns the reservations that the advice on a volume's OpenIn needs. The change is made by now, so a
// failure only shortens that advice.
func openClusters(ctx context.Context, a *app.App, v api.Volume) []api.Reservation {
	if len(v.OpenIn) == 0 {
		return nil
	}
	live, _ := app.Ask(ctx, a, "the clusters", func(c *client.Client) ([]api.Reservation, error) {
		live, _, err := c.FindReservations(ctx, client.Find{Project: v.Project, Brief: true})
		return live, err
	})
	return live
}

// volumes describes data volumes to package ownership.
func volumes(a *app.App) ownership.Kind[api.Volume] {
	return ownership.Kind[api.Volume]{
		Noun: "data volume", Command: "vcnctl volume", Example: "results",
		HandOverHelp: `Gives a data volume, with its snapshots and backups, to another member. It stays private or
shared, and clusters that have it keep it. Files keep their Unix owners: the receiver has
sudo in a cluster with the volume, and copies them from there.`,
		CoOwnerHelp: `Co-owners can mount, copy, resize, share, delete and hand over a data volume, also while it
is private. The owner pays for what they do. When a co-owner of a private volume is removed,
their bookings lose it as after vcnctl volume unshare.`,
		HandOver: (*client.Client).HandOverVolume, Owners: ownership.OfVolume, Complete: completeVolume(a, mayHandOver),
		ChangeCoOwners: func(c *client.Client, ctx context.Context, ref, project string, r api.CoOwnerChange) (api.Volume, error) {
			change := func(ctx context.Context) (api.Volume, error) { return c.ChangeVolumeCoOwners(ctx, ref, project, r) }
			if len(r.Remove) == 0 {
				return change(ctx)
			}
			return narrowAccess(ctx, a, c, ref, project, change)
		},
		NoteAccess: func(ctx context.Context, v api.Volume) { showAccess(a, v, openClusters(ctx, a, v)) },
	}
}

// sharingText returns "shared" or "private".
func sharingText(v api.Volume) string {
	if v.Shared {
		return "shared"
	}
	return "private"
}

// whoMounts says in a sentence who can mount and copy a volume.
func whoMounts(v api.Volume) string {
	if v.Shared {
		return "All members and tokens of the project, and the site's operators, can mount or copy it."
	}
	o := ownership.OfVolume(v)
	people := o.Owner()
	if o.OfProject() {
		people = "the project's tokens"
	}
	if coOwners := o.CoOwners(); coOwners != "" {
		people += ", " + coOwners
	}
	return "Only " + people + ", the project's managers and the site's operators can mount or copy it."
}

// showSharing says who can mount a volume.
func showSharing(a *app.App, v api.Volume) {
	fmt.Fprintln(a.Stdout, app.OneLine(fmt.Sprintf("%s is %s. %s", v.Name, sharingText(v), whoMounts(v))))
}

// showAccess is showSharing with a warning of the clusters that keep the volume although their owners cannot mount it.
func showAccess(a *app.App, v api.Volume, live []api.Reservation) {
	showSharing(a, v)
	if open := wording.StillOpenIn(v, live); len(open) > 0 {
		open[0] = api.Textf("warning: %s", open[0])
		a.NoteTexts(open)
	} else if v.Private() && len(v.Uses) > 0 {
		a.Note("the accounts of clusters that have it can still use it; see vcnctl user list %s", app.OneLine(v.Uses[0].Name))
	}
}

// homeNote marks a personal home in a list.
func homeNote(v api.Volume) string {
	if v.Person == "" {
		return ""
	}
	return "personal home"
}
