package volume

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
	"vcn/api/wording"
	"vcn/cli/app"
)

type restoreFlags struct {
	copyFlags
	req        api.VolumeRequest
	yes, empty bool
}

func volumeRestoreCommand(a *app.App) *cobra.Command {
	var f restoreFlags
	c := &cobra.Command{
		Use: "restore [SOURCE] NAME", Short: "Restore a backup or a snapshot",
		Long: `Makes the data volume NAME with all that SOURCE has. SOURCE is the id of a backup, the name of
a volume, which means its latest backup, or a snapshot. The command says which one it takes.
An operator can also restore what another installation has saved in the same repository.

If NAME is a lost volume, or with --in-place, NAME is restored in place: its reservations and
schedules go on, and its old content becomes a deleted volume. No cluster may have it now.
At a terminal the command asks before that.

For a lost volume NAME alone takes its latest backup, and --empty starts without one. The
lost homes of a cluster are named CLUSTER.homes. A cluster that waits for it then starts again.`,
		Example: app.Examples("The latest backup, as a new volume", "vcnctl volume restore course course-restored",
			"An earlier one", "vcnctl volume backups course\n  vcnctl volume restore 4f2a91c7 course-monday --for 7d",
			"Its host is lost", "vcnctl volume restore course",
			"The homes of a cluster are lost, and have no backup", "vcnctl volume restore lab.homes --empty",
			"Back to a snapshot", "vcnctl volume restore course-20301008-091500 course --in-place"),
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 1 {
				return nil
			}
			return app.ExactArgs(2, "a SOURCE and a NAME")(c, args)
		},
		ValidArgsFunction: completeVolume(a, mayMount),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			f.req.Name = args[len(args)-1]
			do := restore
			if len(args) == 1 {
				do = restoreLost
			} else if f.empty {
				return app.Usage("--empty takes no SOURCE", "vcnctl volume restore "+f.req.Name+" --empty")
			}
			v, err := do(ctx, a, f, args[0])
			if err != nil {
				return err
			}
			return a.Print(v, func() { showVolume(a, v) })
		}),
	}
	f.registerWait(c)
	registerNewVolume(c, &f.req, "its size (default: that of SOURCE)")
	c.Flags().BoolVar(&f.inPlace, "in-place", false, "replace the content of the volume NAME")
	c.Flags().BoolVar(&f.empty, "empty", false, "let the lost volume NAME start empty")
	app.YesFlag(c.Flags(), &f.yes, "do not ask")
	return c
}

// restoreSource is the backup or the volume that a restore reads.
type restoreSource struct {
	api.VolumeRestore
	project string
	text    string // for people
	named   bool   // it was not given by its id
	guessed bool   // the volume that has this name has not made it
	others  int    // backups of other volumes of this name
}

// restoreLost gives a lost volume its latest backup, or lets it start empty.
func restoreLost(ctx context.Context, a *app.App, f restoreFlags, name string) (api.Volume, error) {
	v, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.Volume(ctx, name, f.req.Project) })
	switch {
	case err != nil:
		return v, err
	case !v.Lost && !f.empty:
		return v, app.Usage(name+" is not lost, so the command needs a SOURCE and a NAME", "vcnctl volume restore "+name+" NEW-NAME")
	case !f.empty:
		f.req.Project, f.req.Name = v.Project, v.Name
		return restore(ctx, a, f, v.Name)
	}
	empty := app.Request[api.Volume](func(ctx context.Context, c *client.Client) (api.Volume, error) {
		return c.RestoreVolume(ctx, v.ID, "", api.VolumeRestore{Empty: true, Storage: f.req.Storage})
	})
	if v.Lost && !f.yes && a.AtTerminal() { // the leader refuses any other
		question := fmt.Sprintf("Let %s of project %s start empty?", v.Name, v.Project)
		if v.Saved != nil {
			question += " It has a backup of " + a.ClockTime(*v.Saved) + ", which stays for 30 days at least."
		}
		if err := a.ConfirmChange(ctx, question, v.Name+" stays lost", empty.Change); err != nil {
			return v, err
		}
	}
	return empty.Send(ctx, a, "the restore")
}

func restore(ctx context.Context, a *app.App, f restoreFlags, ref string) (api.Volume, error) {
	from, err := app.Ask(ctx, a, "the backups", func(c *client.Client) (restoreSource, error) { return findSource(ctx, a, c, f, ref) })
	if err != nil {
		return api.Volume{}, err
	}
	var exists bool
	target, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (v api.Volume, err error) {
		v, exists, err = copies.Find(ctx, c, f.req.Name, cmp.Or(f.req.Project, from.project))
		return v, err
	})
	switch f.inPlace = f.inPlace || exists && target.Lost; {
	case err != nil:
		return target, err
	case f.inPlace && !exists:
		return target, app.NotFound("there is no data volume "+f.req.Name, "Without --in-place it is made.")
	case !f.inPlace && exists:
		return target, app.Conflict("project "+target.Project+" has a data volume named "+target.Name, "Choose another name. To replace its content, add --in-place.")
	case f.inPlace && from.guessed:
		return target, app.Conflict(ref+" has no backup of its own; an earlier volume of that name has", "Nothing was changed. Give the id of a backup: vcnctl volume backups "+ref)
	case f.inPlace && (f.req.Size != 0 || f.req.For+f.req.Expires != ""):
		return target, app.Usage("a restore in place takes none of --size, --for and --expires", "Afterwards use vcnctl volume resize, or vcnctl volume keep")
	}
	a.Note("taking %s", app.Printable(from.text))
	if from.guessed {
		a.Note("warning: it is of an earlier volume named %s; the present one has no backup", app.Printable(ref))
	}
	if from.others > 0 {
		a.Note("an earlier volume named %s has backups too; to take one, give its id: vcnctl volume backups %[1]s", app.Printable(ref))
	}
	if f.inPlace {
		return restoreInPlace(ctx, a, f, from, target)
	}
	if f.req.Backup, f.req.From = from.Backup, from.From; from.named {
		f.req.Project = from.project
	}
	v, err := makeVolume(ctx, a, f.req, "restore")
	if err != nil {
		return v, err
	}
	return awaitTransfer(ctx, a, &f.copyFlags, v)
}

// findSource returns what ref means: the latest backup under this name, a snapshot, or the backup with this id.
func findSource(ctx context.Context, a *app.App, c *client.Client, f restoreFlags, ref string) (restoreSource, error) {
	named, unlisted := copies.List(ctx, c, f.req.Project, ref) // a snapshot needs no repository
	named = app.Prefer(named, func(b copies.Listed) bool { return b.May.Mount })
	project := f.req.Project
	if len(named) > 0 {
		project = named[0].Project
	}
	if slices.ContainsFunc(named, func(b copies.Listed) bool { return b.Project != project }) {
		return restoreSource{}, app.Usage("several projects have backups of "+ref, "Add --project, or give the id of a backup")
	}
	v, live, err := copies.Find(ctx, c, ref, project)
	// Snapshots of earlier releases name no original, so --in-place takes any volume that has no backup.
	snapshot := live && ref != f.req.Name && (v.SnapshotOf != nil || f.inPlace && v.Saved == nil && len(named) == 0)
	switch {
	case err != nil:
		return restoreSource{}, err
	case snapshot && !slices.ContainsFunc(named, func(b copies.Listed) bool { return copies.IsBackup(b.Backup, v) }):
		text := fmt.Sprintf("%s (%s)", v.Name, cmp.Or(snapshotNote(v), "as it is now"))
		return restoreSource{VolumeRestore: api.VolumeRestore{From: v.Name}, project: v.Project, text: text, named: true}, nil
	case unlisted != nil:
		return restoreSource{}, unlisted
	}
	here, err := c.Status(ctx, client.StatusQuery{})
	if err != nil {
		return restoreSource{}, err
	} else if len(named) > 0 {
		return latestBackup(a, named, v, live, here.ClusterID), nil
	}
	if live && v.Lost {
		return restoreSource{}, app.Conflict(v.Name+" has no backup", "To go on without its files: vcnctl volume restore "+v.Name+" --empty")
	}
	all, err := c.Backups(ctx, "", "")
	all = slices.DeleteFunc(all, func(b api.Backup) bool { return len(ref) < backupIDShown || !strings.HasPrefix(b.ID, ref) })
	if len(all) != 1 {
		return restoreSource{}, cmp.Or(err, app.Usage("there is nothing to restore", "See what there is: vcnctl volume backups",
			api.FieldError{Field: "SOURCE", Value: ref, Want: "the id of one backup, the name of a volume that has one, or a snapshot"}))
	}
	return backupSource(a, all[0], here.ClusterID), nil
}

// latestBackup picks among the backups under one name. Those of v, which has the name now, come first, and then sound ones.
func latestBackup(a *app.App, named []copies.Listed, v api.Volume, live bool, site string) restoreSource {
	own := slices.DeleteFunc(slices.Clone(named), func(b copies.Listed) bool { return !live || b.Site != site || !copies.IsBackup(b.Backup, v) })
	guessed := live && len(own) == 0
	if last := named[len(named)-1]; len(own) == 0 {
		own = slices.DeleteFunc(slices.Clone(named), func(b copies.Listed) bool { return b.VolumeID != last.VolumeID })
	}
	latest := len(own) - 1
	sound := latest
	for sound >= 0 && own[sound].Damaged {
		sound--
	}
	if sound < 0 {
		sound = latest
	}
	from := backupSource(a, own[sound].Backup, site)
	if sound < latest {
		from.text += " (the later ones need damaged data of the repository)"
	}
	from.named, from.guessed, from.others = true, guessed, len(named)-len(own)
	return from
}

// backupSource describes a backup. Installations that share a repository may have the same names.
func backupSource(a *app.App, b api.Backup, site string) restoreSource {
	text := fmt.Sprintf("backup %.*s of %s/%s, made %s", backupIDShown, b.ID, b.Project, b.Volume, a.ClockTime(b.Time))
	if b.Site != site {
		text += " by another installation (" + b.Site + ")"
	}
	return restoreSource{VolumeRestore: api.VolumeRestore{Backup: b.ID}, project: b.Project, text: text}
}

func restoreInPlace(ctx context.Context, a *app.App, f restoreFlags, from restoreSource, old api.Volume) (api.Volume, error) {
	from.Storage = f.req.Storage
	if err := app.FlagErrors(from.Validate()); err != nil {
		return old, err
	}
	keep, err := KeepDeleted(ctx, a)
	if err != nil {
		return old, err
	}
	replace := app.Request[api.Volume](func(ctx context.Context, c *client.Client) (api.Volume, error) {
		return c.RestoreVolume(ctx, old.ID, "", from.VolumeRestore)
	})
	if !f.yes && a.AtTerminal() {
		question := fmt.Sprintf("Restore data volume %s of project %s from %s? %s", old.Name, old.Project, from.text, replacedFate(old, keep))
		if err := a.ConfirmChange(ctx, question, old.Name+" was not restored", replace.Change); err != nil {
			return old, err
		}
	}
	v, err := replace.Send(ctx, a, "the restore")
	if err == nil {
		v, err = awaitTransfer(ctx, a, &f.copyFlags, v)
	}
	switch {
	case err != nil || f.noWait:
	case old.Lost && !v.Lost: // the homes of a cluster keep their id
	case !slices.Contains(v.FormerIDs, old.ID):
		err = app.Conflict(old.Name+" was not restored", "vcnctl events says why.")
	case keep > 0 && !old.Lost && !old.Blank:
		a.Note("its old content can be taken back for %s: vcnctl volume undelete %s NEW-NAME", wording.Elapsed(keep), app.Printable(old.ID))
	}
	return v, err
}

func replacedFate(old api.Volume, keep time.Duration) string {
	switch {
	case old.Lost:
		return "It is lost, so nothing is overwritten."
	case keep == 0:
		return "What is on it now is lost for good."
	}
	return "What is on it now can be taken back for " + wording.Elapsed(keep) + "."
}

func KeepDeleted(ctx context.Context, a *app.App) (time.Duration, error) {
	return app.Ask(ctx, a, "the policy", func(c *client.Client) (time.Duration, error) { return copies.KeepDeleted(ctx, c) })
}
