package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/internal/pause"
)

// listOf is a command that lists something of the cluster of hosts.
func listOf[T any](a *app, short, long, example string, ask func(context.Context, *client.Client) ([]T, error), header []string, row func(T) []string) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: short, Long: long, Example: examples(short, example),
		Args: exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			items, err := asking(ctx, a, "the list", func(c *client.Client) ([]T, error) { return ask(ctx, c) })
			if err != nil {
				return err
			}
			return printList(a, items, header, row)
		}),
	}
}

func (a *app) leaseCommand() *cobra.Command {
	return group("lease", "Look at leased identifiers", "Looks at the VLANs, subnets and addresses that reservations hold.", examples("List the leases", "vcnctl lease list"),
		listOf(a, "List the leases", "Lists the VLANs, subnets and addresses that reservations hold, and the public\naddresses that are kept for them (vcnctl reserve --keep-address).", "vcnctl lease list",
			func(ctx context.Context, c *client.Client) ([]api.Lease, error) { return c.ListLeases(ctx) },
			[]string{"KIND", "VALUE", "RESERVATION", "NODE", "KEPT UNTIL"},
			func(l api.Lease) []string {
				until := ""
				if !l.KeptUntil.IsZero() {
					until = a.clockTime(l.KeptUntil)
				}
				return []string{l.Kind, l.Value, l.Reservation, l.Node, until}
			}))
}

var imageHeader = []string{"APPLIANCE", "SYSTEM", "ROLLS", "STATE", "SIZE", "HOSTS", "RECIPE", "MESSAGE"}

func imageRow(m api.Image) []string {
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

func (a *app) imageCommand() *cobra.Command {
	return group("image", "Look at images, build and import them", "Looks at the bootable images of nodes, builds them ahead of need, and imports cloud images.",
		examples("Build those of a cluster with Slurm", "vcnctl image build --rolls slurm"),
		listOf(a, "List the images", "Lists the images that are wanted, being built, or ready. A project sees its own, and those\nthat have only rolls for everybody and no other packages.", "vcnctl image list",
			func(ctx context.Context, c *client.Client) ([]api.Image, error) { return c.ListImages(ctx) }, imageHeader, imageRow),
		a.imageBuildCommand(), a.imageImportCommand(), a.imageRemoveCommand())
}

func (a *app) imageBuildCommand() *cobra.Command {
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
		Example: examples("Frontend and worker with Slurm", "vcnctl image build --rolls slurm",
			"Try a roll of your own", "vcnctl image build --rolls slurm,studio-render --os debian-13",
			"With a compiler beside it", "vcnctl image build --rolls slurm --packages gfortran",
			"With what Debian has corrected since", "vcnctl image build --rolls slurm --fresh"),
		Args: exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error { return a.imageBuild(ctx, req, noWait) }),
	}
	osFlag(c.Flags(), &req.OS, "operating system")
	c.Flags().StringSliceVar(&req.Rolls, "rolls", nil, "rolls, as slurm or slurm@1.2, with commas")
	c.Flags().StringSliceVar(&req.Packages, "packages", nil, "Debian packages beside those of the rolls, with commas")
	c.Flags().StringSliceVar(&req.Appliances, "appliances", nil, "appliances (default frontend,worker)")
	c.Flags().BoolVar(&req.Fresh, "fresh", false, "build images that exist once more, from the packages of today")
	c.Flags().BoolVar(&noWait, "no-wait", false, "do not wait until they are built")
	return c
}

func (a *app) imageBuild(ctx context.Context, req api.ImageRequest, noWait bool) error {
	req.Packages = namesIn(req.Packages)
	if errs := req.Validate(); len(errs) > 0 {
		for i := range errs {
			errs[i].Field = "--" + errs[i].Field
		}
		return usage("the request is not right", "Try: vcnctl image build --help", errs...)
	}
	return a.withClient(ctx, func(c *client.Client) error {
		began := a.now()
		images, err := c.BuildImages(ctx, req)
		if err != nil {
			return err
		}
		if !noWait {
			if images, err = a.waitImages(ctx, c, images); err != nil {
				return err
			}
			a.note("done in %s", span(a.now().Sub(began)))
		}
		if err := printList(a, images, imageHeader, imageRow); err != nil {
			return err
		}
		return a.imagesEnded(images)
	})
}

// waitImages looks again and again until all are ready or failed, and says
// what changes.
func (a *app) waitImages(ctx context.Context, c *client.Client, images []api.Image) ([]api.Image, error) {
	told := map[string]string{}
	since := map[string]time.Time{}
	beat := a.now()
	for {
		open := 0
		for _, m := range images {
			now := a.now()
			say := m.State + dash(m.Message)
			if _, ok := since[m.Recipe]; !ok {
				since[m.Recipe] = now
			}
			if m.State != "ready" && m.State != "failed" {
				open++
			}
			if told[m.Recipe] != say || open > 0 && now.Sub(beat) >= a.beatEvery {
				a.note("image of %s: %s (%s)", m.Appliance, printable(say), span(now.Sub(since[m.Recipe])))
				told[m.Recipe], beat = say, now
			}
		}
		if open == 0 {
			return images, nil
		}
		if !pause.For(ctx, a.pollEvery) {
			a.note("the build goes on; see: vcnctl image list")
			return images, context.Cause(ctx)
		}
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
}

func (a *app) statusCommand() *cobra.Command {
	return &cobra.Command{
		Use: "status", Short: "Show the cluster of hosts at a glance", Long: "Shows the cluster of hosts at a glance: who leads, how many hosts live.",
		Example: examples("At a glance", "vcnctl status", "Is there a leader?", "vcnctl status -o json | jq -r .leader"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			s, err := asking(ctx, a, "the status", func(c *client.Client) (api.Status, error) { return c.Status(ctx) })
			if err != nil {
				return err
			}
			return a.print(s, func() {
				state := "ready"
				switch {
				case s.Forming:
					state = fmt.Sprintf("forming: %d of %d voters are here", s.Voters, s.Expect)
				case s.Leader == "":
					state = "without a leader: read only"
				case s.Trouble != "":
					state = s.Trouble
				}
				leader := s.Leader
				if leader == "" {
					leader = "none"
				}
				about := []string{"Cluster", s.Name + " (" + s.ClusterID + ")", "State", state, "Answered by", s.Host, "Leader", leader,
					"Voters", fmt.Sprintf("%d of %d", s.Voters, max(s.Expect, s.Seats)), "Hosts", fmt.Sprintf("%d alive of %d", s.HostsAlive, s.Hosts),
					"Reservations", strconv.Itoa(s.Reservations), "Index", strconv.FormatUint(s.Index, 10), "Version", s.Version}
				if s.Rotation != "" {
					about = append(about, "Rotation", s.Rotation)
				}
				for _, text := range s.OutOfService {
					about = append(about, "Out of service", text)
				}
				for _, text := range s.Warnings {
					about = append(about, "Warning", text)
				}
				a.pairs(about...)
			})
		}),
	}
}

// eventsLastMax is how many of the latest events the hosts answer with.
const eventsLastMax = 1000

func (a *app) eventsCommand() *cobra.Command {
	var follow bool
	var after uint64
	var only client.EventFilter
	c := &cobra.Command{
		Use: "events [NAME]", Short: "Show what happened", Long: "Shows what happened, on the whole or to one reservation; with --follow also what happens from now on, until Ctrl-C.\nWithout --last it begins with the oldest event that is kept, and shows 1000 at most.",
		Example: examples("What happened to it", "vcnctl events mine", "All that happens", "vcnctl events --follow", "What happened to hosts lately", "vcnctl events --last 20 --kind host",
			"What failed on one host", "vcnctl events --last 20 --failures --on h3"),
		Args: atMost(1, "at most a NAME"), ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			ref := ""
			if len(args) == 1 {
				ref = args[0]
			}
			if only.Last > 0 || only.Kind != "" || only.Host != "" || only.Failures {
				only.Reservation = ref
				return a.lastEvents(ctx, only, follow)
			}
			return a.events(ctx, ref, after, follow)
		}),
	}
	c.Flags().BoolVarP(&follow, "follow", "F", false, "go on with what happens")
	c.Flags().Uint64Var(&after, "after", 0, "only what came after this index")
	c.Flags().IntVar(&only.Last, "last", 0, "only so many of the latest, 1-1000")
	c.Flags().StringVar(&only.Kind, "kind", "", "with --last: only those whose kind begins so, such as host or reservation.failed")
	c.Flags().StringVar(&only.Host, "on", "", "with --last: only those of the host with this name")
	c.Flags().BoolVar(&only.Failures, "failures", false, "with --last: only what has failed, is lost, or has run full")
	c.MarkFlagsMutuallyExclusive("last", "after")
	c.MarkFlagsMutuallyExclusive("follow", "on")
	c.MarkFlagsMutuallyExclusive("follow", "failures")
	return c
}

func (a *app) lastEvents(ctx context.Context, only client.EventFilter, follow bool) error {
	if only.Last < 1 || only.Last > eventsLastMax {
		return usage("a flag's value is not right", "", api.FieldError{Field: "--last", Value: strconv.Itoa(only.Last), Want: fmt.Sprintf("a number from 1 to %d", eventsLastMax)})
	}
	if follow && only.Kind != "" {
		return usage("--follow shows all kinds", "Leave out --kind, or --follow.")
	}
	page, err := asking(ctx, a, "the events", func(c *client.Client) (api.EventList, error) { return c.FindEvents(ctx, only) })
	switch {
	case err != nil:
		return err
	case !follow:
		return a.print(page, func() { a.eventLines(page.Items) })
	}
	if err := a.eventsFollowed(page.Items); err != nil {
		return err
	}
	return a.events(ctx, only.Reservation, page.Index, true)
}

func (a *app) events(ctx context.Context, ref string, after uint64, follow bool) error {
	return a.withClient(ctx, func(c *client.Client) error {
		done := a.patience("the events")
		page, err := c.Events(ctx, ref, after, 0)
		done()
		if err != nil {
			return err
		}
		if !follow {
			if page.Items == nil {
				page.Items = []api.Event{}
			}
			return a.print(page, func() { a.eventLines(page.Items) })
		}
		for {
			if err := a.eventsFollowed(page.Items); err != nil {
				return err
			}
			after = max(after, page.Index)
			empty := len(page.Items) == 0
			if page, err = c.Events(ctx, ref, after, pollWait); err != nil {
				return err
			}
			if empty && len(page.Items) == 0 && !pause.For(ctx, 200*time.Millisecond) {
				return context.Cause(ctx)
			}
		}
	})
}

// eventsFollowed writes events as they come: lines, or a document each.
func (a *app) eventsFollowed(items []api.Event) error {
	if a.flags.output == outputTable {
		a.eventLines(items)
		return nil
	}
	for _, e := range items {
		a.printNext(e)
	}
	return nil
}

func (a *app) eventLines(items []api.Event) {
	for _, e := range items {
		about := strings.TrimSpace(e.Reservation + " " + e.Host)
		line := fmt.Sprintf("%s  %-24s  %s%s", e.Time.In(a.zone).Format("2006-01-02T15:04:05Z07:00"), e.Kind, a.inReaderZone(e.Message), bracket(about))
		fmt.Fprintln(a.stdout, strings.ReplaceAll(printable(line), "\n", " "))
	}
}

func bracket(s string) string {
	if s == "" {
		return ""
	}
	return " [" + s + "]"
}
