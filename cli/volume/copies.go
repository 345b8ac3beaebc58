package volume

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
	"vcn/cli/app"
)

// cancelTimeMax bounds the call that gives a transfer up after Ctrl-C.
const cancelTimeMax = 15 * time.Second

// backupIDShown is how many characters of its id name a backup.
const backupIDShown = 8

// copyFlags are those of commands that begin a transfer.
type copyFlags struct {
	noWait  bool
	inPlace bool // the volume gets a new id, so it is followed by name
}

func (f *copyFlags) registerWait(c *cobra.Command) {
	c.Flags().BoolVar(&f.noWait, "no-wait", false, "return once the copying has begun; vcnctl volume show says how far it is")
}

// leftOfFailedTransfer says what a person has after a transfer of v has failed.
func (f *copyFlags) leftOfFailedTransfer(v api.Volume) string {
	switch {
	case v.Lost:
		return v.Name + " is still lost. vcnctl volume show " + v.Name + " has the choices."
	case v.Transfer.Kind == "restore" && !f.inPlace && v.State == api.VolumeUnavailable:
		return v.Name + " has no content. To remove it: vcnctl volume delete " + v.Name
	}
	return "The original is as it was."
}

// awaitTransfer follows the transfer of a data volume until it is over, and returns the volume as it is then.
// Ctrl-C gives the transfer up, unless the command has only joined that of a schedule or a drain.
func awaitTransfer(ctx context.Context, a *app.App, f *copyFlags, v api.Volume) (api.Volume, error) {
	if f.noWait || v.Transfer == nil {
		return v, nil
	}
	first, note := v, a.NoteChanges()
	for again := range app.Poll(ctx, a.PollEvery) {
		if again {
			now, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return f.poll(ctx, c, v) })
			if ctx.Err() != nil {
				break
			}
			if v = now; err != nil || v.Transfer == nil || !v.Transfer.Began.Equal(first.Transfer.Began) {
				return v, err
			}
		}
		if v.Transfer.Failed {
			return v, app.Conflict(v.Name+": its "+v.Transfer.Text(), f.leftOfFailedTransfer(v))
		}
		note("%s: %s", v.Name, v.Transfer.Text())
	}
	switch {
	case v.Deleted != nil:
		a.Note("it goes on, because %s is deleted and this may be its last copy", app.Printable(first.Name))
	case first.Transfer.Automatic:
		a.Note("it goes on, because a schedule or a drain has begun it; vcnctl volume cancel %s ends it", app.Printable(first.Name))
	default:
		return v, cancelTransfer(ctx, a, first.ID, first.Name)
	}
	return v, context.Cause(ctx)
}

// poll returns a volume with a transfer as it is now. A backup goes on when its volume is deleted.
func (f *copyFlags) poll(ctx context.Context, c *client.Client, was api.Volume) (api.Volume, error) {
	if f.inPlace {
		return c.Volume(ctx, was.Name, was.Project)
	}
	v, err := c.Volume(ctx, was.ID, "")
	if !app.IsNotFound(err) || was.Transfer.Kind != "backup" {
		return v, err
	}
	if v, err = c.DeletedVolume(ctx, was.ID, ""); !app.IsNotFound(err) {
		return v, err
	}
	all, err := c.Backups(ctx, was.Project, "")
	for _, b := range slices.Backward(all) {
		if b.VolumeID == was.ID && !b.Time.Before(was.Transfer.Began.Truncate(time.Second)) {
			was.State, was.Message, was.Transfer, was.Saved, was.SavedAs = api.VolumeDeleting, "", nil, &b.Time, b.ID
			return was, nil
		}
	}
	return was, cmp.Or(err, app.Conflict(was.Name+" is gone, and its backup is not in the repository", "vcnctl events says why."))
}

func cancelTransfer(interrupted context.Context, a *app.App, id, name string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interrupted), cancelTimeMax)
	defer cancel()
	if err := a.WithClient(ctx, func(c *client.Client) error { _, err := c.CancelTransfer(ctx, id, ""); return err }); err != nil {
		a.Note("it may go on; vcnctl volume cancel %s ends it", app.Printable(name))
	} else {
		a.Note("it is given up; the original is as it was")
	}
	return context.Cause(interrupted)
}

// transferCommand completes a command that begins a transfer of one data volume, and follows it.
func transferCommand(a *app.App, c *cobra.Command, f *copyFlags, begin func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error), done func(api.Volume)) *cobra.Command {
	f.registerWait(c)
	return oneVolumeThen(a, c, begin, func(ctx context.Context, v api.Volume) (api.Volume, error) {
		return awaitTransfer(ctx, a, f, v)
	}, func(v api.Volume) {
		if goesOn := v.Transfer != nil && !v.Transfer.Failed; goesOn { // a failure that is still listed is an earlier one
			showVolume(a, v)
		} else {
			done(v)
		}
	})
}

func volumeSnapshotCommand(a *app.App) *cobra.Command {
	var req api.VolumeRequest
	var f copyFlags
	c := transferCommand(a, &cobra.Command{
		Use: "snapshot NAME", Short: "Keep a dated copy of a data volume",
		Long: `Copies a data volume to one that has the time in UTC in its name, such as course-20301008-091500.
A cluster that has the volume goes on: its writes wait for a moment. CLUSTER.homes names the
homes of a cluster. A cluster can mount the snapshot only read-only, and
vcnctl volume restore goes back to it. It lies in the same store if that has room, so it is no backup.`,
		Example: app.Examples("Before a risky step", "vcnctl volume snapshot course --for 30d",
			"The homes of a cluster, each day, for a week", "vcnctl volume snapshot mine.homes --every 1d --keep 7",
			"Fetch a file from one", "vcnctl change mine --add-volume course-20301008-091500:/mnt/old:ro"),
		ValidArgsFunction: completeVolume(a, mayMount),
	}, &f, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		v, err := c.Volume(ctx, ref, project)
		if err != nil {
			return v, err
		}
		req.From, req.Project, req.Name = v.Name, v.Project, api.SnapshotName(v.Name, a.Now())
		if err := checkVolume(a, &req, "snapshot"); err != nil {
			return v, err
		}
		return c.CreateVolume(ctx, req, client.NewKey())
	}, func(v api.Volume) {
		verb := "Made"
		if v.State == api.VolumeCreating {
			verb = "Making"
		}
		fmt.Fprintf(a.Stdout, "%s snapshot %s: %s on %s, kept %s.\n", verb, app.Printable(v.Name), v.Size.Short(), app.Printable(v.Host), volumeKept(a, v))
	})
	registerExpiry(c, &req.For, &req.Expires)
	orSchedule(a, c, copies.Snapshots)
	c.MarkFlagsMutuallyExclusive("every", "for")
	c.MarkFlagsMutuallyExclusive("every", "expires")
	return c
}

func volumeMoveCommand(a *app.App) *cobra.Command {
	var req api.VolumeMove
	c := transferCommand(a, &cobra.Command{
		Use: "move NAME --to STORE", Short: "Move a data volume to another storage host (operators)",
		Long: `Moves a data volume to another storage host, or into Ceph. A cluster that has it goes on, and
pauses once for a moment. CLUSTER.homes moves the homes of a cluster, with the disk of its
frontend. Until the copy is whole the original counts, so Ctrl-C or a lost host loses nothing.`,
		Example:           app.Examples("To another host, gently", "vcnctl volume move course --to s2 --rate 100MiB", "All disks of a host", "vcnctl host drain s1 --reason 'it is retired' --wait"),
		ValidArgsFunction: completeVolume(a, mayChange),
	}, &copyFlags{}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		if err := app.FlagErrors(req.Validate()); err != nil {
			return api.Volume{}, err
		}
		return c.MoveVolume(ctx, ref, project, req)
	}, func(v api.Volume) {
		fmt.Fprintf(a.Stdout, "%s is on %s.\n", app.Printable(v.Name), app.Printable(v.Host))
	})
	c.Flags().StringVar(&req.To, "to", "", "the store that gets the volume; vcnctl storage list shows the stores")
	c.Flags().Var((*app.RateValue)(&req.Rate), "rate", "bytes a second, such as 100MiB (default: no bound)")
	return c
}

func volumeBackupCommand(a *app.App) *cobra.Command {
	var f copyFlags
	c := transferCommand(a, &cobra.Command{
		Use: "backup NAME", Short: "Back up a data volume",
		Long: `Stores a snapshot of a data volume in the site's repository, where it outlives the volume and
its host. Only what has changed since an earlier backup takes room. A cluster that has the
volume goes on. CLUSTER.homes names the homes of a cluster.`,
		Example:           app.Examples("Now", "vcnctl volume backup course", "Each day, for a month", "vcnctl volume backup course --every 1d --keep 30"),
		ValidArgsFunction: completeVolume(a, mayChange),
	}, &f, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.BackUpVolume(ctx, ref, project)
	}, func(v api.Volume) {
		fmt.Fprintf(a.Stdout, "Backed up %s as %.8s.\n", app.Printable(v.Name), app.Printable(v.SavedAs))
	})
	orSchedule(a, c, copies.Backups)
	return c
}

func volumeBackupsCommand(a *app.App) *cobra.Command {
	var project string
	c := &cobra.Command{
		Use: "backups [NAME]", Short: "List backups", Long: "Lists the backups in the site's repository, the oldest first. Those of deleted volumes are among them.\nVOLUME ID tells apart the volumes that had one name. EXPIRES has no date while a backup is among the latest\nones of a volume that exists, or while its volume is lost.",
		Example: app.Examples("Of one volume", "vcnctl volume backups course"),
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: completeVolume(a, anyVolume),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			listed, err := app.Ask(ctx, a, "the backups", func(c *client.Client) ([]copies.Listed, error) {
				return copies.List(ctx, c, project, append(args, "")[0])
			})
			if err != nil {
				return err
			}
			list, notes := make([]api.Backup, len(listed)), map[string]string{}
			for i, b := range listed {
				if list[i] = b.Backup; b.Of != nil && b.Of.Name != b.Volume {
					notes[b.ID] = "its volume is named " + b.Of.Name + " now"
				} else if b.Namesake {
					notes[b.ID] = "of an earlier volume of this name"
				}
				if b.Purged {
					notes[b.ID] = joinNotes("its volume was purged", notes[b.ID])
				}
				if b.Damaged {
					notes[b.ID] = joinNotes("it needs damaged data", notes[b.ID])
				}
			}
			return app.PrintList(a, list, []string{"ID", "PROJECT", "VOLUME", "SIZE", "TIME", "BY", "VOLUME ID", "EXPIRES", "NOTE"}, func(b api.Backup) []string {
				return []string{b.ID[:min(len(b.ID), backupIDShown)], b.Project, b.Volume, b.Size.Short(), a.ClockTime(b.Time), map[bool]string{true: "schedule", false: "hand"}[b.Scheduled], b.VolumeID,
					copies.BackupExpiry(b, a.Now(), a.ClockTime), notes[b.ID]}
			})
		}),
	}
	c.Flags().StringVar(&project, "project", "", "of this project only")
	return c
}

func volumeCancelCommand(a *app.App) *cobra.Command {
	return oneVolume(a, &cobra.Command{
		Use: "cancel NAME", Short: "Give up a move, snapshot, backup or restore", Long: "Gives up the move, snapshot, backup or restore of a data volume. The original stays as it is.",
		Example: app.Examples("It takes too long", "vcnctl volume cancel course"), ValidArgsFunction: completeVolume(a, mayChange),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.CancelTransfer(ctx, ref, project)
	}, func(v api.Volume) { showVolume(a, v) })
}

func StorageCommand(a *app.App) *cobra.Command {
	return app.Group("storage", "See where disks can be", "A store is a storage host, or a pool of Ceph. Specifications and data volumes ask for a class of stores.",
		app.Examples("The classes, and how many copies each keeps", "vcnctl storage list"),
		storageCheckCommand(a),
		&cobra.Command{
			Use: "list", Short: "List the stores", Long: "Lists the stores with their classes. A disk in a store with one copy is lost with its host.\n" +
				"FREE can be booked. LEFT is what the file system or pool really has left, and ROOM judges that:\n" +
				"a full store takes no new disks. DELETED is the size of the volumes that can still be taken back. They stay booked.\n" +
				"NOTE says how much data has no second copy, neither in its store nor in a recent backup.",
			Example: app.Examples("All of them", "vcnctl storage list"), Args: app.ExactArgs(0, "no arguments"),
			RunE: a.Run(func(ctx context.Context, _ []string) error {
				ask := func(c *client.Client) ([]api.Store, error) { return c.Stores(ctx) }
				return app.ShowList(ctx, a, "the list", ask, []string{"NAME", "CLASS", "DRIVER", "COPIES", "SNAPSHOTS", "SIZE", "FREE", "LEFT", "ROOM", "DELETED", "NOTE"}, func(s api.Store) []string {
					left := ""
					if s.Room != "" {
						left = api.Quantity(s.LeftBytes).Short()
					}
					return []string{s.Name, s.Class, s.Driver, strconv.Itoa(s.Copies), map[bool]string{true: "instant", false: "copied"}[s.Instant], s.Size.Short(), s.Free.Short(),
						left, string(s.Room), api.Quantity(s.DeletedBytes).Short(), joinNotes(s.Unusable, s.Warning, soleText(s))}
				})
			}),
		})
}

func soleText(s api.Store) string {
	if s.SoleBytes == 0 {
		return ""
	}
	return api.Quantity(s.SoleBytes).Short() + " without a second copy"
}

// copiesText is empty if a host does not say.
func copiesText(copies int) string {
	if copies == 0 {
		return ""
	}
	return strconv.Itoa(copies)
}

// StorageText names the store of a node's disk, with its copies.
func StorageText(n api.Node) string {
	switch n.Copies {
	case 0:
		return n.Storage
	case 1:
		return n.Storage + ", 1 copy"
	}
	return fmt.Sprintf("%s, %d copies", n.Storage, n.Copies)
}

// savedText says when a disk was last backed up.
func savedText(a *app.App, s api.Safety) string {
	switch {
	case s.Saved != nil:
		return a.ClockTime(*s.Saved)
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
	if s.Site {
		text += " (the site's default)"
	}
	if s.Missed != "" {
		text += "; the last one was not made: " + s.Missed
	}
	return text
}

// DataTable says what the homes and the data volumes of a cluster survive.
func DataTable(a *app.App, data []api.ClusterData) string {
	header := []string{"DATA", "AT", "COPIES", "BACKED UP"}
	if slices.ContainsFunc(data, func(d api.ClusterData) bool { return dataNote(d) != "" }) {
		header = append(header, "NOTE")
	}
	rows := make([][]string, len(data))
	for i, d := range data {
		if d.ReadOnly {
			d.Mount += ":ro"
		}
		rows[i] = []string{d.Name, d.Mount, copiesText(d.Copies), savedText(a, d.Safety), dataNote(d)}[:len(header)]
	}
	return app.RenderTable(header, rows)
}

// dataNote says which schedules hold, or why none can.
func dataNote(d api.ClusterData) string {
	named := func(kind copies.Kind, s *api.VolumeSchedule) string {
		switch {
		case s == nil:
			return ""
		case s.Site:
			return fmt.Sprintf("%s every %s (the site's default)", kind, s.Every)
		}
		return fmt.Sprintf("%s every %s", kind, s.Every)
	}
	return joinNotes(d.Note, named(copies.Snapshots, d.Snapshots), named(copies.Backups, d.Backups))
}
