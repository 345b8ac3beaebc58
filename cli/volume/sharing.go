package volume

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

func volumeShareCommand(a *app.App) *cobra.Command {
	return oneVolume(a, &cobra.Command{
		Use: "share NAME", Short: "Let the members of the project read a home",
		Long: `Lets all members of the project mount and copy a home, with its snapshots and backups. Whoever
mounts it can read and change all its files. Only its person and managers can still delete it,
roll it back or hand it over.`,
		Example: app.Examples("For the others in the project", "vcnctl volume share home-anna"),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.ShareVolume(ctx, ref, project)
	}, func(v api.Volume) {
		fmt.Fprintf(a.Stdout, "%s is shared. %s\n", app.Printable(v.Name), wording.WhoReads(v))
	})
}

func volumeUnshareCommand(a *app.App) *cobra.Command {
	return oneVolume(a, &cobra.Command{
		Use: "unshare NAME", Short: "Make a home private",
		Long: `Makes a home private, with its snapshots and backups. Clusters that are booked with it keep it until
they end, and whoever has sudo there can go on reading it. The command names those clusters.`,
		Example: app.Examples("Only for its person again", "vcnctl volume unshare home-anna"),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.UnshareVolume(ctx, ref, project)
	}, func(v api.Volume) {
		fmt.Fprintf(a.Stdout, "%s is private. %s\n", app.Printable(v.Name), app.Printable(wording.WhoReads(v)))
		warnIfOpen(a, v)
	})
}

// warnIfOpen says that clusters keep a home that has become private, or another person's.
func warnIfOpen(a *app.App, v api.Volume) {
	if open := wording.StillOpenIn(v); open != "" {
		a.Note("warning: %s", app.Printable(open))
	} else if v.Private() && len(v.Uses) > 0 {
		a.Note("clusters that are booked with it keep their accounts, keys and personal links; see vcnctl user list %s", app.Printable(v.Uses[0].Name))
	}
}

type handOverFlags struct {
	api.HandOver
	project string
	yes     bool
}

func volumeHandOverCommand(a *app.App) *cobra.Command {
	var f handOverFlags
	c := &cobra.Command{
		Use: "hand-over NAME --to PERSON", Short: "Give a home to another member, or to the project",
		Long: `Gives a home, with its snapshots and backups, to another member. It stays private or shared as it was.
With --to-project every member may mount and delete it. A manager can also give a volume of the project
to a member; it is shared then. At a terminal the command asks before.

No file moves. The new person has sudo when they open the volume or book a cluster with it, and copies
the files from the directory of the account that wrote them.`,
		Example: app.Examples("Anna leaves, and Ben goes on with her work", "vcnctl volume hand-over home-anna --to ben@example.org",
			"It is everybody's from now on", "vcnctl volume hand-over home-anna --to-project"),
		Args: app.ExactArgs(1, "the NAME or id of a data volume"), ValidArgsFunction: completeVolume(a),
		RunE: a.Run(func(ctx context.Context, args []string) error { return handOver(ctx, a, f, args[0]) }),
	}
	c.Flags().StringVar(&f.To, "to", "", "a member or manager, by name, mail address, account name or id; see vcnctl member list")
	c.Flags().BoolVar(&f.ToProject, "to-project", false, "make it a volume of the project")
	c.Flags().StringVar(&f.project, "project", "", whoseVolume)
	app.YesFlag(c.Flags(), &f.yes, "do not ask")
	return c
}

func handOver(ctx context.Context, a *app.App, f handOverFlags, ref string) error {
	if len(f.Validate()) > 0 {
		return app.Usage("who gets it is not clear", "Add either --to PERSON or --to-project")
	}
	give := app.Request[api.Volume](func(ctx context.Context, c *client.Client) (api.Volume, error) {
		return c.HandOverVolume(ctx, ref, f.project, f.HandOver)
	})
	if !f.yes && a.AtTerminal() {
		question := fmt.Sprintf("Give %s to %s, who can then read and delete it? Only they or a manager can give it back.", ref, f.To)
		if f.ToProject {
			question = fmt.Sprintf("Give %s to its project, whose members can then all read and delete it? Only a manager can give it back.", ref)
		}
		if err := a.ConfirmChange(ctx, question, ref+" was not handed over", give.Change); err != nil {
			return err
		}
	}
	v, err := give.Send(ctx, a, "the data volume")
	if err != nil {
		return err
	}
	return a.Print(v, func() {
		if v.Person == "" {
			fmt.Fprintf(a.Stdout, "%s belongs to project %s now. %s\n", app.Printable(v.Name), app.Printable(v.Project), wording.WhoReads(v))
			return
		}
		fmt.Fprintln(a.Stdout, app.Printable(fmt.Sprintf("%s is the home of %s now. %s", v.Name, v.PersonName, wording.WhoReads(v))))
		fmt.Fprintln(a.Stdout, wording.AfterHandOver)
		warnIfOpen(a, v)
	})
}

// homeNote says in a list whose home a volume is.
func homeNote(v api.Volume) string {
	if v.Person == "" {
		return ""
	}
	return "home of " + wording.HomeOf(v)
}
