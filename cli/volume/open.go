package volume

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/progress"
)

func volumeOpenCommand(a *app.App) *cobra.Command {
	var project string
	var noWait bool
	var waitMax app.SpanValue
	cmd := &cobra.Command{
		Use: "open NAME", Short: "Reach your files on a data volume, without a cluster",
		Long: `Starts the smallest frontend with a data volume and your account alone, as NAME-files,
and waits for it. vcnctl cp, vcnctl ssh and rsync work there. It is free of charge, and
reaches no more of the network than the volume's last cluster did. A snapshot is read-only.

It ends when it is idle, or when a cluster needs the volume. You have one at a time: the
next replaces it, unless a transfer moves. If a cluster has the volume and an account of
yours, nothing starts, and the answer names that cluster.`,
		Example: app.Examples("The volumes on which you have files", "vcnctl volume list --my-files",
			"Fetch a directory", "vcnctl volume open home-ana\n  vcnctl cp home-ana-files:results .", "Close it at once", "vcnctl release home-ana-files"),
		Args: app.ExactArgs(1, "the NAME or id of a data volume"), ValidArgsFunction: completeVolume(a, mayOpen),
	}
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		opened, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.OpenedFiles, error) { return c.OpenVolume(ctx, args[0], project) })
		if err == nil && !noWait && !progress.Settled(opened.Reservation) {
			err = a.WithClient(ctx, func(c *client.Client) (err error) {
				opened.Reservation, err = progress.WaitIn(ctx, a, c, opened.Reservation, time.Duration(waitMax), progress.NewBriefView(a), progress.Settled, "ready")
				if err != nil {
					return err
				}
				return progress.Outcome(opened.Reservation, true)
			})
		}
		if err != nil {
			return err
		}
		return a.Print(opened, func() { showOpened(a, opened) })
	})
	cmd.Flags().StringVar(&project, "project", "", whoseVolume)
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "return at once, while the frontend starts")
	cmd.Flags().Var(&waitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: no limit)")
	return cmd
}

func showOpened(a *app.App, opened api.OpenedFiles) {
	r, directory := opened.Reservation, opened.Directory
	if opened.ReadOnly {
		directory += " (read-only)"
	}
	name, until := r.Name+", which has the volume", a.ClockTime(r.End)
	if r.Files != nil {
		name, until = r.Name, until+"; longer while it is used, unless a cluster needs the volume"
	}
	a.Pairs("Cluster", name, "State", string(r.State), "Account", opened.Account, "Directory", directory, "Open until", until)
	target := r.Name
	if len(r.Spec.Users) > 1 {
		target = opened.Account + "@" + target
	}
	fmt.Fprintf(a.Stdout, "Fetch a file: vcnctl cp %s:%s/FILE .\nLog in:       vcnctl ssh %[1]s\n", app.Printable(target), app.Printable(opened.Directory))
	if r.Files != nil && r.Spec.HomeVolume() == "" {
		a.Note("your home there is temporary: only what is on the volume stays")
	}
	if slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Name == opened.Account && len(u.Keys) == 0 }) {
		a.Note("your account has no ssh key; add one with: vcnctl profile set --add-key FILE")
	}
}

func listMyFiles(ctx context.Context, a *app.App, project string) error {
	ask := func(c *client.Client) ([]api.OwnFiles, error) {
		own, err := c.MyFiles(ctx)
		return slices.DeleteFunc(own, func(f api.OwnFiles) bool { return project != "" && f.Volume.Project != project }), err
	}
	return app.ShowList(ctx, a, "the list", ask, []string{"NAME", "PROJECT", "SIZE", "ACCOUNT", "CLUSTER", "NOTE"}, func(f api.OwnFiles) []string {
		whose := snapshotNote(f.Volume)
		if f.HomeOf != "" {
			whose = joinNotes(whose, "home of "+f.HomeOf)
		}
		return []string{f.Volume.Name, f.Volume.Project, f.Volume.Size.Short(), f.Account, clusterOf(a, f.Volume), joinNotes(whose, f.Volume.Message)}
	})
}
