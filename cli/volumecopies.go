package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/internal/pause"
)

// cancelTimeMax bounds the call that gives a transfer up after Ctrl-C.
const cancelTimeMax = 15 * time.Second

// copyFlags are those of commands that begin a transfer, or set a schedule instead.
type copyFlags struct {
	noWait   bool
	schedule api.VolumeSchedule
}

func (f *copyFlags) registerWait(c *cobra.Command) {
	c.Flags().BoolVar(&f.noWait, "no-wait", false, "return once the copying has begun; vcnctl volume show says how far it is")
}

func (f *copyFlags) registerSchedule(c *cobra.Command, what string) {
	c.Flags().StringVar(&f.schedule.Every, "every", "", "make "+what+" at this interval, 15m-1y, such as 1d; the value never ends the schedule")
	c.Flags().IntVar(&f.schedule.Keep, "keep", 7, "with --every: how many of these "+what+" stay")
}

// awaitTransfer follows the transfer of a data volume until it is over, and returns the volume as it is then.
// Ctrl-C gives the transfer up, unless the command has only joined that of a schedule or a drain.
func (a *app) awaitTransfer(ctx context.Context, f *copyFlags, v api.Volume) (api.Volume, error) {
	if f.noWait || v.Transfer == nil || f.schedule.Every != "" {
		return v, nil
	}
	began, joined, told, err := v.Transfer.Began, v.Transfer.Automatic, "", error(nil)
	for id, name := v.ID, v.Name; err == nil && v.Transfer != nil && v.Transfer.Began.Equal(began); {
		if v.Transfer.Failed {
			return v, &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: v.Name + ": its " + v.Transfer.Text(), Next: "The original is as it was."}
		}
		if text := v.Transfer.Text(); text != told {
			a.note("%s: %s", printable(v.Name), printable(text))
			told = text
		}
		if pause.For(ctx, a.pollEvery) {
			v, err = asking(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.Volume(ctx, id, "") })
		}
		if ctx.Err() != nil && joined {
			a.note("it goes on, because a schedule or a drain has begun it; vcnctl volume cancel %s ends it", printable(name))
			return v, context.Cause(ctx)
		} else if ctx.Err() != nil {
			return v, a.cancelTransfer(ctx, id, name)
		}
	}
	return v, err
}

func (a *app) cancelTransfer(interrupted context.Context, id, name string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interrupted), cancelTimeMax)
	defer cancel()
	if err := a.withClient(ctx, func(c *client.Client) error { _, err := c.CancelTransfer(ctx, id, ""); return err }); err != nil {
		a.note("it may go on; vcnctl volume cancel %s ends it", printable(name))
	} else {
		a.note("it is given up; the original is as it was")
	}
	return context.Cause(interrupted)
}

// transferCommand completes a command that begins a transfer of one data volume, and follows it.
func (a *app) transferCommand(c *cobra.Command, f *copyFlags, begin func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error), done func(api.Volume)) *cobra.Command {
	f.registerWait(c)
	return a.oneVolumeThen(c, begin, func(ctx context.Context, v api.Volume) (api.Volume, error) {
		return a.awaitTransfer(ctx, f, v)
	}, func(v api.Volume) {
		if f.schedule.Every != "" || v.Transfer != nil {
			a.showVolume(v)
		} else {
			done(v)
		}
	})
}

func (a *app) volumeSnapshotCommand() *cobra.Command {
	var req api.VolumeRequest
	var f copyFlags
	c := a.transferCommand(&cobra.Command{
		Use: "snapshot NAME", Short: "Keep a dated copy of a data volume",
		Long: `Copies a data volume to one that has the time in its name, such as course-20301008-091500.
A cluster that has the volume goes on: its writes wait for a moment. CLUSTER.homes names the
homes of a cluster. The snapshot is a data volume as any other: a cluster can mount it, and
vcnctl volume clone copies it back. It lies in the same store if that has room, so it is no backup.`,
		Example: examples("Before a risky step", "vcnctl volume snapshot course --for 30d",
			"The homes of a cluster, each day, for a week", "vcnctl volume snapshot mine.homes --every 1d --keep 7",
			"Fetch a file from one", "vcnctl change mine --add-volume course-20301008-091500:/mnt/old"),
	}, &f, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		if f.schedule.Every != "" {
			return a.changeVolume(ctx, c, ref, project, api.VolumeChange{Snapshots: &f.schedule})
		}
		v, err := c.Volume(ctx, ref, project)
		if err != nil {
			return v, err
		}
		req.From, req.Project, req.Name = v.Name, v.Project, api.SnapshotName(v.Name, a.now().In(a.zone))
		if err := a.checkVolume(&req, "snapshot"); err != nil {
			return v, err
		}
		return c.CreateVolume(ctx, req, client.NewKey())
	}, func(v api.Volume) {
		verb := "Made"
		if v.State == api.VolumeCreating {
			verb = "Making"
		}
		fmt.Fprintf(a.stdout, "%s snapshot %s: %s on %s, kept %s.\n", verb, printable(v.Name), v.Size.Short(), printable(v.Host), a.volumeKept(v))
	})
	registerExpiry(c, &req.For, &req.Expires)
	f.registerSchedule(c, "snapshots")
	c.MarkFlagsMutuallyExclusive("every", "for")
	c.MarkFlagsMutuallyExclusive("every", "expires")
	return c
}

func (a *app) volumeMoveCommand() *cobra.Command {
	var req api.VolumeMove
	c := a.transferCommand(&cobra.Command{
		Use: "move NAME --to STORE", Short: "Move a data volume to another storage host (operators)",
		Long: `Moves a data volume to another storage host, or into Ceph. A cluster that has it goes on, and
pauses once for a moment. CLUSTER.homes moves the homes of a cluster, with the disk of its
frontend. Until the copy is whole the original counts, so Ctrl-C or a lost host loses nothing.`,
		Example: examples("To another host, gently", "vcnctl volume move course --to s2 --rate 100MiB", "All disks of a host", "vcnctl host drain s1 --reason 'it is retired' --wait"),
	}, &copyFlags{}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		if err := flagErrors(req.Validate()); err != nil {
			return api.Volume{}, err
		}
		return c.MoveVolume(ctx, ref, project, req)
	}, func(v api.Volume) { fmt.Fprintf(a.stdout, "%s is on %s.\n", printable(v.Name), printable(v.Host)) })
	c.Flags().StringVar(&req.To, "to", "", "the store that gets the volume; vcnctl storage list shows the stores")
	c.Flags().Var((*quantityValue)(&req.Rate), "rate", "bytes a second, such as 100MiB (default: no bound)")
	return c
}

func (a *app) volumeBackupCommand() *cobra.Command {
	var f copyFlags
	c := a.transferCommand(&cobra.Command{
		Use: "backup NAME", Short: "Back up a data volume",
		Long: `Stores a snapshot of a data volume in the site's repository, where it outlives the volume and
its host. Only what has changed since an earlier backup takes room. A cluster that has the
volume goes on. CLUSTER.homes names the homes of a cluster.`,
		Example: examples("Now", "vcnctl volume backup course", "Each day, for a month", "vcnctl volume backup course --every 1d --keep 30"),
	}, &f, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		if f.schedule.Every != "" {
			return a.changeVolume(ctx, c, ref, project, api.VolumeChange{Backups: &f.schedule})
		}
		return c.BackUpVolume(ctx, ref, project)
	}, func(v api.Volume) {
		fmt.Fprintf(a.stdout, "Backed up %s as %.8s.\n", printable(v.Name), printable(v.SavedAs))
	})
	f.registerSchedule(c, "backups")
	return c
}

func (a *app) volumeBackupsCommand() *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "backups [NAME]", Short: "List backups", Long: "Lists the backups in the site's repository, the oldest first. Those of deleted volumes are among them.",
		Example: examples("Of one volume", "vcnctl volume backups course"),
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: a.completeVolume,
		RunE: a.run(func(ctx context.Context, args []string) error {
			list, err := a.backups(ctx, project, append(args, "")[0])
			if err != nil {
				return err
			}
			return printList(a, list, []string{"ID", "PROJECT", "VOLUME", "SIZE", "TIME", "BY"}, func(b api.Backup) []string {
				return []string{b.ID[:min(len(b.ID), 8)], b.Project, b.Volume, b.Size.Short(), a.clockTime(b.Time), map[bool]string{true: "schedule", false: "hand"}[b.Scheduled]}
			})
		}),
	}
	c.Flags().StringVar(&project, "project", "", "of this project only")
	return c
}

func (a *app) backups(ctx context.Context, project, volume string) ([]api.Backup, error) {
	return asking(ctx, a, "the backups", func(c *client.Client) ([]api.Backup, error) { return c.Backups(ctx, project, volume) })
}

// noteBackup says which backup a name stands for. Installations that share a repository may have the same names.
func (a *app) noteBackup(ctx context.Context, b api.Backup) error {
	here, err := asking(ctx, a, "the status", func(c *client.Client) (api.Status, error) { return c.Status(ctx) })
	if err != nil {
		return err
	}
	by := ""
	if b.Site != here.ClusterID {
		by = " by another installation (" + printable(b.Site) + ")"
	}
	a.note("taking backup %.8s of %s/%s, made %s%s", printable(b.ID), printable(b.Project), printable(b.Volume), a.clockTime(b.Time), by)
	return nil
}

func (a *app) volumeRestoreCommand() *cobra.Command {
	var req api.VolumeRequest
	var f copyFlags
	c := &cobra.Command{
		Use: "restore BACKUP NEW", Short: "Make a data volume of a backup",
		Long: `Makes a new data volume with all that a backup has. BACKUP is the id of a backup, or the name of a
volume, which means its latest one. No volume is overwritten. An operator can also restore what
another installation has saved in the same repository.`,
		Example: examples("The latest one", "vcnctl volume restore course course-restored", "An earlier one", "vcnctl volume backups course\n  vcnctl volume restore 4f2a91c7 course-monday --for 7d"),
		Args:    exactly(2, "a BACKUP and a NEW name"),
		RunE: a.run(func(ctx context.Context, args []string) error {
			named, err := a.backups(ctx, req.Project, args[0])
			if err != nil {
				return err
			}
			if req.Backup, req.Name = args[0], args[1]; len(named) > 0 {
				latest := named[len(named)-1]
				if slices.ContainsFunc(named, func(b api.Backup) bool { return b.Project != latest.Project }) {
					return usage("several projects have backups of "+args[0], "Add --project, or give the id of a backup")
				}
				req.Backup, req.Project = latest.ID, latest.Project
				if err := a.noteBackup(ctx, latest); err != nil {
					return err
				}
			}
			v, err := a.makeVolume(ctx, req, "restore")
			if err == nil {
				v, err = a.awaitTransfer(ctx, &f, v)
			}
			if err != nil {
				return err
			}
			return a.print(v, func() { a.showVolume(v) })
		}),
	}
	f.registerWait(c)
	registerNewVolume(c, &req, "its size (default: that of the backup)")
	return c
}

func (a *app) volumeCancelCommand() *cobra.Command {
	return a.oneVolume(&cobra.Command{
		Use: "cancel NAME", Short: "Give up a move, snapshot, backup or restore", Long: "Gives up the move, snapshot, backup or restore of a data volume. The original stays as it is.",
		Example: examples("It takes too long", "vcnctl volume cancel course"),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.CancelTransfer(ctx, ref, project)
	}, a.showVolume)
}

func (a *app) storageCommand() *cobra.Command {
	return group("storage", "See where disks can be", "A store is a storage host, or a pool of Ceph. Specifications and data volumes ask for a class of stores.",
		examples("The classes, and how many copies each keeps", "vcnctl storage list"),
		&cobra.Command{
			Use: "list", Short: "List the stores", Long: "Lists the stores with their classes. A disk in a store with one copy is lost with its host.",
			Example: examples("All of them", "vcnctl storage list"), Args: exactly(0, "no arguments"),
			RunE: a.run(func(ctx context.Context, _ []string) error {
				list, err := asking(ctx, a, "the list", func(c *client.Client) ([]api.Store, error) { return c.Stores(ctx) })
				if err != nil {
					return err
				}
				return printList(a, list, []string{"NAME", "CLASS", "DRIVER", "COPIES", "SNAPSHOTS", "SIZE", "FREE", "NOTE"}, func(s api.Store) []string {
					return []string{s.Name, s.Class, s.Driver, strconv.Itoa(s.Copies), map[bool]string{true: "instant", false: "copied"}[s.Instant], s.Size.Short(), s.Free.Short(), s.Unusable}
				})
			}),
		})
}

// copiesText is empty if a host does not say.
func copiesText(copies int) string {
	if copies == 0 {
		return ""
	}
	return strconv.Itoa(copies)
}

// storageText names the store of a node's disk, with its copies.
func storageText(n api.Node) string {
	switch n.Copies {
	case 0:
		return n.Storage
	case 1:
		return n.Storage + ", 1 copy"
	}
	return fmt.Sprintf("%s, %d copies", n.Storage, n.Copies)
}

// savedText says when a disk was last backed up.
func (a *app) savedText(s api.Safety) string {
	switch {
	case s.Saved != nil:
		return a.clockTime(*s.Saved)
	case s.Copies == 0:
		return ""
	}
	return "never"
}

func scheduleText(s *api.VolumeSchedule) string {
	if s == nil {
		return ""
	}
	text := fmt.Sprintf("every %s, %d stay", s.Every, s.Keep)
	if s.Missed != "" {
		text += "; the last one was not made: " + s.Missed
	}
	return text
}

// dataTable says what the homes and the data volumes of a cluster survive.
func (a *app) dataTable(data []api.ClusterData) string {
	rows := make([][]string, len(data))
	for i, d := range data {
		rows[i] = []string{d.Name, d.Mount, copiesText(d.Copies), a.savedText(d.Safety)}
	}
	return renderTable([]string{"DATA", "AT", "COPIES", "BACKED UP"}, rows)
}
