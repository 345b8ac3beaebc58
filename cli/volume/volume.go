package volume

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/ownership"
	"vcn/cli/progress"
)

func Command(a *app.App) *cobra.Command {
	return app.Group("volume", "Make data volumes that outlive clusters",
		`A data volume is a disk that stays when a cluster ends. The next cluster that names it
finds everything on it. One cluster at a time has it; the frontend mounts it and exports
it to the workers. A volume is private until its owner shares it.`,
		app.Examples("The homes of a course, kept from week to week", `vcnctl volume create course --size 100GiB --for 180d
  vcnctl reserve monday --workers 8 --for 4h --volume course:/home
  vcnctl reserve tuesday --workers 8 --start 2030-10-08T09:00 --for 4h --volume course:/home`,
			"In a specification", "home: {volume: course}\n  volumes: [{name: results, mount: /data}]"),
		volumeCreateCommand(a), volumeCloneCommand(a), volumeSnapshotCommand(a),
		volumeBackupCommand(a), volumeBackupsCommand(a), volumeRestoreCommand(a), volumeMoveCommand(a), volumeCancelCommand(a),
		volumeListCommand(a), volumeShowCommand(a), volumeOpenCommand(a), volumeResizeCommand(a), volumeKeepCommand(a), volumeDeleteCommand(a),
		volumeShareCommand(a), volumeUnshareCommand(a), volumes(a).CoOwnerCommand(a), volumes(a).HandOverCommand(a),
		volumeUndeleteCommand(a), volumeEraseCommand(a), volumeAdoptCommand(a), volumeDiscardCommand(a))
}

func volumeCreateCommand(a *app.App) *cobra.Command {
	var req api.VolumeRequest
	var wait bool
	c := &cobra.Command{
		Use: "create NAME --size SIZE", Short: "Make a data volume",
		Long: `Makes an empty data volume on a storage host with room. It is kept until --for or --expires, or until it is deleted.
It is yours, and private until vcnctl volume share. What a token makes belongs to the project's tokens and managers.`,
		Example: app.Examples("For a term", "vcnctl volume create course --size 100GiB --for 180d",
			"Until somebody deletes it", "vcnctl volume create results --size 1TiB", "A home of your own", "vcnctl volume create home-anna --size 20GiB --home"),
		Args: app.ExactArgs(1, "a NAME"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			req.Name = args[0]
			v, err := makeVolume(ctx, a, req, "create")
			if err == nil && wait {
				v, err = awaitCreation(ctx, a, v)
			}
			if err != nil {
				return err
			}
			return a.Print(v, func() {
				fmt.Fprintf(a.Stdout, "Made data volume %s: %s on %s, kept %s.\n", v.Name, v.Size.Short(), app.Printable(v.Host), volumeKept(a, v))
				if v.May.Change {
					fmt.Fprintln(a.Stdout, app.OneLine(newVolumeAccess(v)))
				}
				fmt.Fprintf(a.Stdout, "Use it: vcnctl reserve NAME --volume %s:/home, or %s:/data\n", v.Name, v.Name)
			})
		}),
	}
	registerNewVolume(c, &req, "its size, 256MiB-60TiB")
	c.Flags().BoolVar(&req.Home, "home", false, "it is your personal home, which the forms propose; this needs a login as a person")
	c.Flags().BoolVar(&wait, "wait", false, "wait until its host has made it; Ctrl-C ends only the waiting")
	return c
}

// newVolumeAccess says who can mount a new volume, and how to share it.
func newVolumeAccess(v api.Volume) string {
	if v.Shared {
		return "It is shared. " + whoMounts(v)
	}
	return "It is private. To let all members mount it: vcnctl volume share " + v.Name
}

// awaitCreation returns a new data volume once it can be used.
func awaitCreation(ctx context.Context, a *app.App, made api.Volume) (api.Volume, error) {
	for range app.Poll(ctx, a.PollEvery) {
		v, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.Volume(ctx, made.ID, "") })
		switch {
		case err != nil || v.State == api.VolumeFree || v.State == api.VolumeUsed:
			return v, err
		case v.State != api.VolumeCreating:
			return v, app.Conflict("the data volume "+v.Name+" is "+volumeState(v), "See why: vcnctl volume show "+v.Name)
		}
	}
	return made, app.Interrupted("interrupted; the data volume "+made.Name+" is still being made", "See how far it is: vcnctl volume show "+made.Name)
}

func registerNewVolume(c *cobra.Command, req *api.VolumeRequest, size string) {
	c.Flags().Var((*app.QuantityValue)(&req.Size), "size", size)
	c.Flags().StringVar(&req.Project, "project", "", "whose it is (default: the token's)")
	c.Flags().StringVar(&req.Storage, "storage", "", "class of storage; see vcnctl storage list (default: the safest, or that of the original)")
	registerExpiry(c, &req.For, &req.Expires)
}

// checkVolume turns a request's expiry into the form of the API, and refuses wrong flags.
func checkVolume(a *app.App, req *api.VolumeRequest, command string) error {
	if err := expiryFlags(a, &req.Expires); err != nil {
		return err
	}
	if errs := req.Validate(); len(errs) > 0 {
		return app.Usage("invalid data volume", "Try: vcnctl volume "+command+" --help", volumeFields(errs)...)
	}
	return nil
}

// makeVolume asks for a data volume. command names the calling command.
func makeVolume(ctx context.Context, a *app.App, req api.VolumeRequest, command string) (api.Volume, error) {
	if err := checkVolume(a, &req, command); err != nil {
		return api.Volume{}, err
	}
	key := client.NewKey()
	return app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.CreateVolume(ctx, req, key) })
}

func volumeCloneCommand(a *app.App) *cobra.Command {
	var req api.VolumeRequest
	var f copyFlags
	c := &cobra.Command{
		Use: "clone NAME NEW", Short: "Copy a data volume",
		Long: `Makes a data volume with all that is on another one, in the same store if that has room.
Later the two have no files in common. A cluster that has the original goes on. The copy has
the owner, co-owners and sharing of the original. If you can copy that only because it is shared,
the copy is yours. To write to what a snapshot has, clone it.`,
		Example:           app.Examples("For a second class", "vcnctl volume clone course course-b --size 200GiB"),
		Args:              app.ExactArgs(2, "the NAME of a data volume and a NEW name"),
		ValidArgsFunction: completeVolume(a, mayMount),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			req.From, req.Name = args[0], args[1]
			if api.IsSnapshotName(req.Name) {
				return app.Usage("invalid name", "Nothing was changed.",
					api.FieldError{Field: "NEW", Value: req.Name, Want: "a name that does not end in a date and a time, as those of read-only snapshots do"})
			}
			v, err := makeVolume(ctx, a, req, "clone")
			if err == nil {
				v, err = awaitTransfer(ctx, a, &f, v)
			}
			if err != nil {
				return err
			}
			return a.Print(v, func() {
				verb := "Copied"
				if v.State == api.VolumeCreating {
					verb = "Copying"
				}
				fmt.Fprintf(a.Stdout, "%s data volume %s to %s: %s on %s, kept %s.\n", verb, req.From, v.Name, v.Size.Short(), app.Printable(v.Host), volumeKept(a, v))
			})
		}),
	}
	f.registerWait(c)
	registerNewVolume(c, &req, "its size (default: that of NAME)")
	return c
}

func registerExpiry(c *cobra.Command, life, expires *string) {
	app.LengthVar(c.Flags(), life, "for", "", "how long it is kept from now on, 1h-10y, such as 180d")
	c.Flags().StringVar(expires, "expires", "", "until when it is kept, such as 2031-02-28 or 2031-02-28T18:00, or never")
}

// expiryFlags turns a date or a local time into one that hosts understand. A date is kept to its end.
func expiryFlags(a *app.App, expires *string) error {
	s := *expires
	if s == "" || s == api.ExpiresNever {
		return nil
	}
	if d, err := time.ParseInLocation(time.DateOnly, s, a.Zone); err == nil {
		*expires = d.AddDate(0, 0, 1).Format(time.RFC3339)
		return nil
	}
	t, err := api.ParseTimeIn(s, a.Zone)
	if err != nil {
		return app.Usage("invalid flag value", "", api.FieldError{Field: "--expires", Value: s, Want: "a date or time such as 2031-02-28 or 2031-02-28T18:00, or never"})
	}
	*expires = t.Format(time.RFC3339)
	return nil
}

// volumeFields names the flags that wrong fields came from.
func volumeFields(errs []api.FieldError) []api.FieldError {
	for i, e := range errs {
		if errs[i].Field = "--" + e.Field; e.Field == "name" || e.Field == "from" {
			errs[i].Field = "NAME"
		} else if _, part, nested := strings.Cut(e.Field, "."); nested {
			errs[i].Field = "--" + part
		}
	}
	return errs
}

func volumeKept(a *app.App, v api.Volume) string {
	if v.Expires == nil && v.KeptUntil != nil {
		return "at least until " + a.ClockTime(*v.KeptUntil)
	}
	if v.Expires == nil {
		return "until it is deleted"
	}
	return "until " + a.ClockTime(*v.Expires)
}

func volumeListCommand(a *app.App) *cobra.Command {
	var project string
	var deleted, unknown, myFiles bool
	c := &cobra.Command{
		Use: "list", Short: "List data volumes", Long: "Lists the data volumes that the token may see, with the cluster that has each now, or the next one that will.",
		Example: app.Examples("All of them", "vcnctl volume list", "Of one project", "vcnctl volume list --project studio", "Those that can be taken back", "vcnctl volume list --deleted"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			if deleted {
				return listDeleted(ctx, a, project)
			} else if unknown {
				return listUnknown(ctx, a, project)
			} else if myFiles {
				return listMyFiles(ctx, a, project)
			}
			ask := func(c *client.Client) ([]api.Volume, error) { return c.Volumes(ctx, project) }
			header := []string{"NAME", "PROJECT", "SIZE", "HOST", "STATE", "CLUSTER", "EXPIRES", "COPIES", "BACKED UP", "OWNER", "SHARING", "NOTE"}
			return app.ShowList(ctx, a, "the list", ask, header, func(v api.Volume) []string {
				expires := api.ExpiresNever
				if v.Expires != nil {
					expires = a.ClockTime(*v.Expires)
				}
				return []string{v.Name, v.Project, v.Size.Short(), v.Host, volumeState(v), clusterOf(a, v), expires, copiesText(v.Copies), savedText(a, v.Safety),
					ownership.OfVolume(v).Owner(), sharingText(v), joinNotes(homeNote(v), snapshotNote(v), v.Message)}
			})
		}),
	}
	c.Flags().StringVar(&project, "project", "", "of this project only")
	c.Flags().BoolVar(&deleted, "deleted", false, "the deleted volumes and homes that vcnctl volume undelete takes back")
	c.Flags().BoolVar(&unknown, "unknown", false, "what stores have and a restored control state does not know; see vcnctl volume adopt (operators)")
	c.Flags().BoolVar(&myFiles, "my-files", false, "those on which you have files, in all your projects; see vcnctl volume open")
	c.MarkFlagsMutuallyExclusive("deleted", "unknown", "my-files")
	return c
}

// clusterOf names the reservation that has a data volume, or the next one that will have it.
func clusterOf(a *app.App, v api.Volume) string {
	if v.Reservation != "" {
		return v.Reservation
	}
	for _, u := range v.Uses {
		if u.State == api.StateBooked {
			return fmt.Sprintf("%s from %s", u.Name, a.ClockTime(u.Start))
		}
	}
	return ""
}

func volumeShowCommand(a *app.App) *cobra.Command {
	return oneVolume(a, &cobra.Command{
		Use: "show NAME", Short: "Show a data volume", Long: "Shows a data volume, by name or id, with the reservations that name it.",
		Example: app.Examples("One", "vcnctl volume show course"), ValidArgsFunction: completeVolume(a, anyVolume),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return c.Volume(ctx, ref, project)
	}, func(v api.Volume) { showVolume(a, v) })
}

const whoseVolume = "whose it is, where several projects have one of that name"

// oneVolume completes a command that asks for one data volume and shows it.
func oneVolume(a *app.App, c *cobra.Command, ask func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error), show func(api.Volume)) *cobra.Command {
	return oneVolumeThen(a, c, ask, func(_ context.Context, v api.Volume) (api.Volume, error) { return v, nil }, show)
}

// oneVolumeThen is oneVolume with a step between the answer and its printing.
func oneVolumeThen(a *app.App, c *cobra.Command, ask func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error),
	then func(context.Context, api.Volume) (api.Volume, error), show func(api.Volume)) *cobra.Command {
	var project string
	c.Args = app.ExactArgs(1, "the NAME or id of a data volume")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		v, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return ask(ctx, c, args[0], project) })
		if err == nil {
			v, err = then(ctx, v)
		}
		if err != nil {
			return err
		}
		return a.Print(v, func() { show(v) })
	})
	c.Flags().StringVar(&project, "project", "", whoseVolume)
	return c
}

func showVolume(a *app.App, v api.Volume) {
	var uses []string
	for _, u := range v.Uses {
		uses = append(uses, fmt.Sprintf("%s (%s, %s to %s)", u.Name, u.State, a.ClockTime(u.Start), a.ClockTime(u.End)))
	}
	copyOf, original, backups := "Snapshot of", "", scheduleText(v.Backups)
	if v.IsClone() {
		copyOf = "Clone of"
	}
	if o := v.SnapshotOf; o != nil {
		original = o.Name + " (" + o.ID + ")"
	}
	if backups != "" && v.Blank {
		backups += "; none is made until a cluster has had it"
	}
	owners, homeOf := ownership.OfVolume(v), ""
	if v.Person != "" {
		homeOf = owners.Owner()
	}
	a.Pairs("Name", v.Name, "ID", v.ID, copyOf, original, "Project", v.Project, "Owner", owners.OwnerInFull(), "Co-owners", owners.CoOwners(),
		"Home of", homeOf, "Sharing", sharingText(v), "Open in", strings.Join(v.OpenIn, ", "),
		"Size", v.Size.Short(), "Host", v.Host, "State", volumeState(v), "Note", a.InReaderZone(v.Message),
		"Cluster", v.Reservation, "Reservations", strings.Join(uses, ", "), "Created", a.ClockTime(v.Created), "Kept", volumeKept(a, v),
		"Storage", v.Storage, "Copies", copiesText(v.Copies), "Backed up", savedText(a, v.Safety), "Backups", backups, "Snapshots", scheduleText(v.Snapshots))
}

func volumeResizeCommand(a *app.App) *cobra.Command {
	var size api.Quantity
	var follow progress.WaitFlags
	c := oneVolumeThen(a, &cobra.Command{
		Use: "resize NAME --size SIZE", Short: "Make a data volume larger",
		Long: `Makes a data volume larger. It cannot become smaller. A cluster that has it now gets
the new size while it runs, and the command waits for that.`,
		Example: app.Examples("To 200 GiB", "vcnctl volume resize course --size 200GiB"), ValidArgsFunction: completeVolume(a, mayEnlarge),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		return changeVolume(ctx, a, c, ref, project, api.VolumeChange{Size: &size})
	}, func(ctx context.Context, v api.Volume) (api.Volume, error) {
		return v, awaitGrowth(ctx, a, follow, v)
	}, func(v api.Volume) {
		showVolume(a, v)
		if v.NeedsRestart {
			fmt.Fprintf(a.Stdout, "Cluster %s sees the new size when its frontend is restarted: vcnctl node restart %[1]s frontend\n", app.Printable(v.Reservation))
		}
	})
	c.Flags().Var((*app.QuantityValue)(&size), "size", "its new size, up to 60TiB")
	follow.Register(c.Flags(), "3m")
	return c
}

func changeVolume(ctx context.Context, a *app.App, c *client.Client, ref, project string, ch api.VolumeChange) (api.Volume, error) {
	if errs := ch.Validate(); len(errs) > 0 {
		return api.Volume{}, app.Usage("invalid change", "Nothing was changed.", volumeFields(errs)...)
	}
	return c.ChangeVolume(ctx, ref, project, ch)
}

func volumeKeepCommand(a *app.App) *cobra.Command {
	var life, expires string
	c := oneVolume(a, &cobra.Command{
		Use: "keep NAME", Short: "Keep a data volume longer, or less long",
		Long: `Gives a data volume another expiry. It is deleted then,
unless a reservation names it: then it goes with the last of these.`,
		Example:           app.Examples("Half a year from now", "vcnctl volume keep course --for 180d", "Until somebody deletes it", "vcnctl volume keep course --expires never"),
		ValidArgsFunction: completeVolume(a, mayChange),
	}, func(ctx context.Context, c *client.Client, ref, project string) (api.Volume, error) {
		var ch api.VolumeChange
		if err := expiryFlags(a, &expires); err != nil {
			return api.Volume{}, err
		}
		if life != "" {
			ch.For = &life
		}
		if expires != "" {
			ch.Expires = &expires
		}
		if life == "" && expires == "" {
			return api.Volume{}, app.Usage("how long is not said", "Add --for 180d, --expires DATE or --expires never")
		}
		return changeVolume(ctx, a, c, ref, project, ch)
	}, func(v api.Volume) { showVolume(a, v) })
	registerExpiry(c, &life, &expires)
	return c
}

// snapshotNote names the original of a snapshot or a clone.
func snapshotNote(v api.Volume) string {
	if v.SnapshotOf == nil {
		return ""
	}
	return v.CopyKind() + " of " + v.SnapshotOf.Name
}

// VolumesValue is the flag --volume.
type VolumesValue []api.VolumeMount

func (l *VolumesValue) String() string {
	var out []string
	for _, v := range *l {
		out = append(out, v.Text())
	}
	return strings.Join(out, ",")
}
func (l *VolumesValue) Repeatable()  {}
func (l *VolumesValue) Type() string { return "NAME:/MOUNT" }
func (l *VolumesValue) Set(s string) error {
	v, err := api.ParseVolumeMount(s)
	if err == nil {
		*l = append(*l, v)
	}
	return err
}

// volumeState tells a loss from an outage. The API has one state for both, because released programs know no other.
func volumeState(v api.Volume) string {
	if v.Lost {
		return "lost"
	}
	return v.State
}

// awaitGrowth waits until the cluster that has a data volume has its new size.
func awaitGrowth(ctx context.Context, a *app.App, f progress.WaitFlags, v api.Volume) error {
	i := slices.IndexFunc(v.Uses, func(u api.VolumeUse) bool { return u.Name == v.Reservation })
	if i < 0 || f.NoWait || v.NeedsRestart {
		return nil
	}
	return a.WithClient(ctx, func(c *client.Client) error {
		r, _, err := c.Reservation(ctx, v.Uses[i].ID, 0, 0)
		if err != nil {
			a.Note("%s was resized, but whether %s has the new size is not known", v.Name, v.Reservation)
			return err
		}
		_, err = progress.AwaitChange(ctx, a, c, f, r, false)
		return err
	})
}
