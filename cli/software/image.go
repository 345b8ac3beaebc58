package software

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

var ImageHeader = []string{"APPLIANCE", "SYSTEM", "ROLLS", "STATE", "SIZE", "HOSTS", "RECIPE", "MESSAGE"}

func ImageRow(m api.Image) []string {
	if m.Imported != nil {
		return importedRow(m)
	}
	made := slices.Clone(m.Rolls)
	for _, p := range m.Packages {
		made = append(made, "+"+p)
	}
	message := m.Message
	if day, _, later := strings.Cut(m.Edition, "T"); later && message == "" {
		message = "built anew on " + day
	}
	if m.Failure != "" && m.State != "failed" {
		message = strings.TrimPrefix(message+"; it failed "+m.Failure, "; ")
	}
	state := m.State
	if m.Removed {
		state = "removed"
	}
	return []string{m.Appliance, m.OS, strings.Join(made, ","), state, m.Size.Short(), strings.Join(m.Hosts, ","), fmt.Sprintf("%.12s", m.Recipe), message}
}

func ImageCommand(a *app.App) *cobra.Command {
	return app.Group("image", "Look at images, build and import them", "Looks at the bootable images of nodes, builds them ahead of need, and imports cloud images.",
		app.Examples("Build those of a cluster with Slurm", "vcnctl image build --rolls slurm"),
		app.ListOf(a, "List the images", "Lists the images that are wanted, being built, or ready. A project sees its own, and those\nthat have only rolls for everybody and no other packages.", "vcnctl image list",
			func(ctx context.Context, c *client.Client) ([]api.Image, error) { return c.ListImages(ctx) }, ImageHeader, ImageRow),
		imageBuildCommand(a), imageImportCommand(a), imagePackagesCommand(a), imageRemoveCommand(a), imageUpdatesCommand(a))
}

func imageBuildCommand(a *app.App) *cobra.Command {
	var req api.ImageRequest
	var noWait bool
	c := &cobra.Command{
		Use: "build --rolls ROLL,...", Short: "Build images ahead of need",
		Long: `Asks that the images of these rolls and packages exist and waits until they do, with progress.
Images that exist are built again with --fresh alone: from the packages of today, for new disks.
An image whose build has failed is tried anew. Ctrl-C ends the waiting, not the build.
It shows the end of what the scripts of added rolls have printed.

A project tries its rolls this way before it books, but not with --fresh. Of the images that
it has tried and no cluster has had, the hosts keep the last 12, for a week.`,
		Example: app.Examples("Frontend and worker with Slurm", "vcnctl image build --rolls slurm",
			"Try a roll of your own", "vcnctl image build --rolls slurm,studio-render --os debian-13",
			"With a compiler beside it", "vcnctl image build --rolls slurm --packages gfortran",
			"With what Debian has corrected since", "vcnctl image build --rolls slurm --fresh"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error { return imageBuild(ctx, a, req, noWait) }),
	}
	app.OSFlag(c.Flags(), &req.OS, "operating system")
	c.Flags().StringSliceVar(&req.Rolls, "rolls", nil, "rolls, as slurm or slurm@1.2, with commas")
	c.Flags().StringSliceVar(&req.Packages, "packages", nil, "Debian packages beside those of the rolls, with commas")
	c.Flags().StringSliceVar(&req.Appliances, "appliances", nil, "appliances (default frontend,worker)")
	c.Flags().BoolVar(&req.Fresh, "fresh", false, "build images that exist once more, from the packages of today")
	c.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until they are built")
	return c
}

func imageBuild(ctx context.Context, a *app.App, req api.ImageRequest, noWait bool) error {
	req.Packages = app.NamesIn(req.Packages)
	if errs := req.Validate(); len(errs) > 0 {
		for i := range errs {
			errs[i].Field = "--" + errs[i].Field
		}
		return app.Usage("invalid request", "Try: vcnctl image build --help", errs...)
	}
	return a.WithClient(ctx, func(c *client.Client) error {
		began := a.Now()
		images, err := c.BuildImages(ctx, req)
		if err != nil {
			return err
		}
		if !noWait {
			if images, err = waitImages(ctx, a, c, images); err != nil {
				return err
			}
			a.Note("done in %s", wording.Elapsed(a.Now().Sub(began)))
		}
		if err := app.PrintList(a, images, ImageHeader, ImageRow); err != nil {
			return err
		}
		return imagesEnded(a, images)
	})
}

// waitImages looks again and again until all are ready or failed, and says
// what changes.
func waitImages(ctx context.Context, a *app.App, c *client.Client, images []api.Image) ([]api.Image, error) {
	told := map[string]string{}
	since := map[string]time.Time{}
	beat := a.Now()
	for again := range app.Poll(ctx, a.PollEvery) {
		if again {
			all, err := c.ListImages(ctx)
			if err != nil {
				return images, err
			}
			for i, m := range images {
				if j := slices.IndexFunc(all, func(x api.Image) bool { return x.Recipe == m.Recipe }); j >= 0 {
					images[i] = all[j]
				}
			}
		}
		open := 0
		for _, m := range images {
			now := a.Now()
			say := m.State + app.Dash(m.Message)
			if _, ok := since[m.Recipe]; !ok {
				since[m.Recipe] = now
			}
			if m.State != "ready" && m.State != "failed" {
				open++
			}
			if told[m.Recipe] != say || open > 0 && now.Sub(beat) >= a.BeatEvery {
				a.Note("image of %s: %s (%s)", m.Appliance, app.Printable(say), wording.Elapsed(now.Sub(since[m.Recipe])))
				told[m.Recipe], beat = say, now
			}
		}
		if open == 0 {
			return images, nil
		}
	}
	a.Note("the build goes on; see: vcnctl image list")
	return images, context.Cause(ctx)
}
