package volume

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

const whichStore = "the store that has it, where several have this id"

func unknownVolumes(ctx context.Context, a *app.App, wanted func(api.UnknownVolume) bool) ([]api.UnknownVolume, error) {
	all, err := app.Ask(ctx, a, "the list", func(c *client.Client) ([]api.UnknownVolume, error) { return c.UnknownVolumes(ctx) })
	return slices.DeleteFunc(all, func(u api.UnknownVolume) bool { return !wanted(u) }), err
}

func listUnknown(ctx context.Context, a *app.App, project string) error {
	list, err := unknownVolumes(ctx, a, func(u api.UnknownVolume) bool { return project == "" || u.Project == project })
	if err != nil {
		return err
	}
	return app.PrintList(a, list, []string{"ID", "STORE", "NAME", "PROJECT", "SIZE", "NOTE"}, func(u api.UnknownVolume) []string {
		return []string{u.ID, u.Host, u.Name, u.Project, u.Size.Short(), u.Message}
	})
}

// unknownVolume returns the one unknown volume with this id or noted name.
func unknownVolume(ctx context.Context, a *app.App, ref, store string) (api.UnknownVolume, error) {
	found, err := unknownVolumes(ctx, a, func(u api.UnknownVolume) bool {
		return ref != "" && (u.ID == ref || u.Name == ref) && (store == "" || u.Host == store)
	})
	switch {
	case err != nil:
		return api.UnknownVolume{}, err
	case len(found) == 0:
		return api.UnknownVolume{}, app.NotFound("there is no unknown volume "+ref, "See what there is: vcnctl volume list --unknown")
	case len(found) == 1:
		return found[0], nil
	}
	var lines []string
	for _, u := range found {
		lines = append(lines, unknownText(u))
	}
	return api.UnknownVolume{}, app.Conflict(ref+" names several unknown volumes", "Nothing was changed. Give the id, and --store.", lines...)
}

func unknownText(u api.UnknownVolume) string {
	return app.Printable(fmt.Sprintf("%s on %s (%s/%s, %s)", u.ID, u.Host, cmp.Or(u.Project, "?"), cmp.Or(u.Name, "?"), u.Size.Short()))
}

func volumeAdoptCommand(a *app.App) *cobra.Command {
	var req api.VolumeAdopt
	var store string
	c := &cobra.Command{
		Use: "adopt ID [NAME]", Short: "Make an unknown volume a data volume (operators)",
		Long: `After a restore of the control state, stores may have volumes and homes that it does not know.
This makes one of them a data volume, with the name and project that its store has noted.
ID is its id or that name.`,
		Example: app.Examples("As it was", "vcnctl volume list --unknown\n  vcnctl volume adopt course", "Under another name", "vcnctl volume adopt lab.homes thesis --project studio"),
		Args:    cobra.MatchAll(app.MinArgs(1, "an ID"), app.MaxArgs(2, "an ID and at most a NAME")),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			req.Name = append(args, "")[1]
			if err := app.UsageIf("invalid data volume", volumeFields(req.Validate())); err != nil {
				return err
			}
			u, err := unknownVolume(ctx, a, args[0], store)
			if err != nil {
				return err
			}
			ask := func(c *client.Client) (api.Volume, error) { return c.AdoptVolume(ctx, u.Host, u.ID, req) }
			return app.Show(ctx, a, "the data volume", ask, func(v api.Volume) {
				fmt.Fprintf(a.Stdout, "Adopted %s as data volume %s of project %s.\n", unknownText(u), app.Printable(v.Name), app.Printable(v.Project))
				showUse(a, v, u.Name)
			})
		}),
	}
	c.Flags().StringVar(&req.Project, "project", "", "who gets it (default: the project that its store has noted)")
	c.Flags().StringVar(&store, "store", "", whichStore)
	return c
}

func volumeDiscardCommand(a *app.App) *cobra.Command {
	var store string
	var consent app.Consent
	c := &cobra.Command{
		Use: "discard ID", Short: "Remove an unknown volume for good (operators)",
		Long:    "Removes one of vcnctl volume list --unknown for good, by id or name. At a terminal it asks. A script needs --yes.",
		Example: app.Examples("Nobody needs it", "vcnctl volume discard course"),
		Args:    app.ExactArgs(1, "an ID"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if !consent.Yes && !consent.DryRun && !a.AtTerminal() {
				return app.Usage("there is nobody to ask", "Look at vcnctl volume list --unknown, and repeat with --yes")
			}
			u, err := unknownVolume(ctx, a, args[0], store)
			discard := app.Request[api.UnknownVolume](func(ctx context.Context, c *client.Client) (api.UnknownVolume, error) {
				return u, c.DiscardVolume(ctx, u.Host, u.ID)
			})
			if err == nil {
				err = consent.Obtain(ctx, a, u, "Discard "+unknownText(u)+"? It may be the only copy. All data on it is lost for good.", u.ID+" was not discarded", discard.Change)
			}
			if err == nil {
				u, err = discard.Send(ctx, a, "the removal")
			}
			if err != nil {
				return err
			}
			return a.Print(u, func() { fmt.Fprintf(a.Stdout, "Discarding %s.\n", unknownText(u)) })
		}),
	}
	c.Flags().StringVar(&store, "store", "", whichStore)
	consent.Register(c.Flags())
	return c
}
