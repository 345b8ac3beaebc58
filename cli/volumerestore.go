package cli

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
	"vcn/internal/copies"
)

type restoreFlags struct {
	copyFlags
	req api.VolumeRequest
	yes bool
}

func (a *app) volumeRestoreCommand() *cobra.Command {
	var f restoreFlags
	c := &cobra.Command{
		Use: "restore SOURCE NAME", Short: "Restore a backup or a snapshot",
		Long: `Makes the data volume NAME with all that SOURCE has. SOURCE is the id of a backup, the name of
a volume, which means its latest backup, or a snapshot. The command says which one it takes.
An operator can also restore what another installation has saved in the same repository.

If NAME is a lost volume, or with --in-place, NAME is restored in place: its reservations and
schedules go on, and its old content becomes a deleted volume. No cluster may have it now.
At a terminal the command asks before that.`,
		Example: examples("The latest backup, as a new volume", "vcnctl volume restore course course-restored",
			"An earlier one", "vcnctl volume backups course\n  vcnctl volume restore 4f2a91c7 course-monday --for 7d",
			"Its host is lost", "vcnctl volume restore course course",
			"Back to a snapshot", "vcnctl volume restore course-20301008-091500 course --in-place"),
		Args: exactly(2, "a SOURCE and a NAME"), ValidArgsFunction: a.completeVolume(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			f.req.Name = args[1]
			v, err := a.restore(ctx, f, args[0])
			if err != nil {
				return err
			}
			return a.print(v, func() { a.showVolume(v) })
		}),
	}
	f.registerWait(c)
	registerNewVolume(c, &f.req, "its size (default: that of SOURCE)")
	c.Flags().BoolVar(&f.inPlace, "in-place", false, "replace the content of the volume NAME")
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask")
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

func (a *app) restore(ctx context.Context, f restoreFlags, ref string) (api.Volume, error) {
	from, err := asking(ctx, a, "the backups", func(c *client.Client) (restoreSource, error) { return a.findSource(ctx, c, f, ref) })
	if err != nil {
		return api.Volume{}, err
	}
	var exists bool
	target, err := asking(ctx, a, "the data volume", func(c *client.Client) (v api.Volume, err error) {
		v, exists, err = copies.Find(ctx, c, f.req.Name, cmp.Or(f.req.Project, from.project))
		return v, err
	})
	switch f.inPlace = f.inPlace || exists && target.Lost; {
	case err != nil:
		return target, err
	case f.inPlace && !exists:
		return target, notFound("there is no data volume "+f.req.Name, "Without --in-place it is made.")
	case !f.inPlace && exists:
		return target, conflict("project "+target.Project+" has a data volume named "+target.Name, "Choose another name. To replace its content, add --in-place.")
	case f.inPlace && from.guessed:
		return target, conflict(ref+" has no backup of its own; an earlier volume of that name has", "Nothing was changed. Give the id of a backup: vcnctl volume backups "+ref)
	case f.inPlace && (f.req.Size != 0 || f.req.For+f.req.Expires != ""):
		return target, usage("a restore in place takes none of --size, --for and --expires", "Afterwards use vcnctl volume resize, or vcnctl volume keep")
	}
	a.note("taking %s", printable(from.text))
	if from.guessed {
		a.note("warning: it is of an earlier volume named %s; the present one has no backup", printable(ref))
	}
	if from.others > 0 {
		a.note("an earlier volume named %s has backups too; to take one, give its id: vcnctl volume backups %[1]s", printable(ref))
	}
	if f.inPlace {
		return a.restoreInPlace(ctx, f, from, target)
	}
	if f.req.Backup, f.req.From = from.Backup, from.From; from.named {
		f.req.Project = from.project
	}
	v, err := a.makeVolume(ctx, f.req, "restore")
	if err != nil {
		return v, err
	}
	return a.awaitTransfer(ctx, &f.copyFlags, v)
}

// findSource returns what ref means: the latest backup under this name, a snapshot, or the backup with this id.
func (a *app) findSource(ctx context.Context, c *client.Client, f restoreFlags, ref string) (restoreSource, error) {
	named, unlisted := copies.List(ctx, c, f.req.Project, ref) // a snapshot needs no repository
	project := f.req.Project
	if len(named) > 0 {
		project = named[0].Project
	}
	if slices.ContainsFunc(named, func(b copies.Listed) bool { return b.Project != project }) {
		return restoreSource{}, usage("several projects have backups of "+ref, "Add --project, or give the id of a backup")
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
	here, err := c.Status(ctx)
	if err != nil {
		return restoreSource{}, err
	} else if len(named) > 0 {
		return a.latestBackup(named, v, live, here.ClusterID), nil
	}
	all, err := c.Backups(ctx, "", "")
	all = slices.DeleteFunc(all, func(b api.Backup) bool { return len(ref) < backupIDShown || !strings.HasPrefix(b.ID, ref) })
	if len(all) != 1 {
		return restoreSource{}, cmp.Or(err, usage("there is nothing to restore", "See what there is: vcnctl volume backups",
			api.FieldError{Field: "SOURCE", Value: ref, Want: "the id of one backup, the name of a volume that has one, or a snapshot"}))
	}
	return a.backupSource(all[0], here.ClusterID), nil
}

// latestBackup picks among the backups under one name. Those of v, which has the name now, come first.
func (a *app) latestBackup(named []copies.Listed, v api.Volume, live bool, site string) restoreSource {
	own := slices.DeleteFunc(slices.Clone(named), func(b copies.Listed) bool { return !live || b.Site != site || !copies.IsBackup(b.Backup, v) })
	guessed := live && len(own) == 0
	if last := named[len(named)-1]; len(own) == 0 {
		own = slices.DeleteFunc(slices.Clone(named), func(b copies.Listed) bool { return b.VolumeID != last.VolumeID })
	}
	from := a.backupSource(own[len(own)-1].Backup, site)
	from.named, from.guessed, from.others = true, guessed, len(named)-len(own)
	return from
}

// backupSource describes a backup. Installations that share a repository may have the same names.
func (a *app) backupSource(b api.Backup, site string) restoreSource {
	text := fmt.Sprintf("backup %.*s of %s/%s, made %s", backupIDShown, b.ID, b.Project, b.Volume, a.clockTime(b.Time))
	if b.Site != site {
		text += " by another installation (" + b.Site + ")"
	}
	return restoreSource{VolumeRestore: api.VolumeRestore{Backup: b.ID}, project: b.Project, text: text}
}

func (a *app) restoreInPlace(ctx context.Context, f restoreFlags, from restoreSource, old api.Volume) (api.Volume, error) {
	from.Storage = f.req.Storage
	if err := flagErrors(from.Validate()); err != nil {
		return old, err
	}
	keep, err := a.keepDeleted(ctx)
	if err != nil {
		return old, err
	}
	if !f.yes && a.atTerminal() {
		question := fmt.Sprintf("Restore data volume %s of project %s from %s? %s", old.Name, old.Project, from.text, replacedFate(old, keep))
		if err := a.confirm(ctx, question, old.Name+" was not restored"); err != nil {
			return old, err
		}
	}
	v, err := asking(ctx, a, "the restore", func(c *client.Client) (api.Volume, error) {
		return c.RestoreVolume(ctx, old.ID, "", from.VolumeRestore)
	})
	if err == nil {
		v, err = a.awaitTransfer(ctx, &f.copyFlags, v)
	}
	switch {
	case err != nil || f.noWait:
	case !slices.Contains(v.FormerIDs, old.ID):
		err = conflict(old.Name+" was not restored", "vcnctl events says why.")
	case keep > 0 && !old.Lost && !old.Blank:
		a.note("its old content can be taken back for %s%s: vcnctl volume undelete %s NEW-NAME", span(keep), unlessRoom, printable(old.ID))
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
	return "What is on it now can be taken back for " + span(keep) + unlessRoom + "."
}

func (a *app) keepDeleted(ctx context.Context) (time.Duration, error) {
	return asking(ctx, a, "the policy", func(c *client.Client) (time.Duration, error) { return copies.KeepDeleted(ctx, c) })
}
