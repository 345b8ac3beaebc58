package volume

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/copies"
	"vcn/cli/app"
)

var wantKeep = fmt.Sprintf("1 to %d", api.ScheduleKeepMax)

func validKeep(n int) bool { return n >= 1 && n <= api.ScheduleKeepMax }

// KeepValue is the flag for how many copies stay. It refuses 0, which the API reads as "not given".
type KeepValue int

func (k *KeepValue) String() string { return strconv.Itoa(int(*k)) }
func (k *KeepValue) Type() string   { return "int" }
func (k *KeepValue) Set(s string) error {
	n, err := strconv.Atoi(s)
	if err != nil || !validKeep(n) {
		return api.FieldError{Value: s, Want: wantKeep}
	}
	*k = KeepValue(n)
	return nil
}

var keepHelp = fmt.Sprintf("how many of these stay (default: as before, or %d)", api.ScheduleKeepDefault)

// orSchedule lets a command that makes one copy change the schedule instead, if --every or --keep is given.
func orSchedule(a *app.App, c *cobra.Command, kind copies.Kind) {
	var given api.Schedule
	var yes bool
	fl := c.Flags()
	app.LengthVar(fl, &given.Every, "every", "", "make "+string(kind)+" at this interval, 15m-1y, such as 1d; never ends the schedule, and site restores the site's default")
	fl.IntVar(&given.Keep, "keep", 0, keepHelp)
	app.YesFlag(fl, &yes, "do not ask before a change of the schedule deletes "+string(kind))
	once := c.RunE
	schedule := a.Run(func(ctx context.Context, args []string) error {
		if given.Every != api.ScheduleNever && fl.Changed("keep") && !validKeep(given.Keep) {
			return app.Usage("invalid change", "", api.FieldError{Field: "--keep", Value: strconv.Itoa(given.Keep), Want: wantKeep})
		}
		return client.Update(ctx, func(ctx context.Context) error {
			return changeSchedule(ctx, a, args[0], c.Flag("project").Value.String(), kind, &given, yes)
		})
	})
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if err := app.RefuseEmpty(fl, "a length such as 1d, or never", "every"); err != nil {
			return err
		}
		if fl.Changed("keep") && (fl.Changed("for") || fl.Changed("expires")) {
			return app.Usage("--keep is for a schedule, and --for and --expires are for one copy", "Leave one of them out")
		}
		if fl.Changed("every") || fl.Changed("keep") {
			return schedule(cmd, args)
		}
		return once(cmd, args)
	}
}

// noSchedule refuses --keep without --every, for a volume that has no schedule.
func noSchedule(volume string, kind copies.Kind) error {
	return app.Usage(fmt.Sprintf("%s has no schedule of %s", volume, kind), "For a schedule add --every, such as --every 1d. For one copy leave --keep out")
}

func scheduleChange(kind copies.Kind, s *api.Schedule) api.VolumeChange {
	to := &api.VolumeSchedule{Every: s.Every, Keep: s.Keep}
	if kind == copies.Snapshots {
		return api.VolumeChange{Snapshots: to}
	}
	return api.VolumeChange{Backups: to}
}

func changeSchedule(ctx context.Context, a *app.App, ref, project string, kind copies.Kind, given *api.Schedule, yes bool) error {
	if err := app.UsageIf("invalid change", volumeFields(scheduleChange(kind, given).Validate())); err != nil {
		return err
	}
	v, err := app.Ask(ctx, a, "the data volume", func(c *client.Client) (api.Volume, error) { return c.Volume(ctx, ref, project) })
	if cluster, homes := api.HomesOf(ref); homes && app.IsNotFound(err) {
		return scheduleHomes(ctx, a, api.Spec{Name: cluster, Project: project}, kind, given, err)
	} else if err != nil {
		return err
	}
	if given.Every == "" && kind.Schedule(v) == nil {
		return noSchedule(v.Name, kind)
	}
	if given.Every == "" {
		a.NoteOnce("--keep changes the schedule, and makes no copy now")
	}
	var atOnce bool
	warning, err := app.Ask(ctx, a, "the "+string(kind), func(c *client.Client) (text string, _ error) {
		text, atOnce = surplusWarning(ctx, a, c, v, kind, given)
		return text, nil
	})
	reschedule := app.Request[api.Volume](func(ctx context.Context, c *client.Client) (api.Volume, error) {
		return c.ChangeVolume(ctx, v.ID, "", scheduleChange(kind, given))
	})
	if atOnce && !yes && a.AtTerminal() {
		err = a.ConfirmChange(ctx, "Change the schedule? Then "+warning+".", "the schedule was not changed", reschedule.Change)
	} else if warning != "" {
		a.Note("%s", warning)
	}
	if err == nil {
		v, err = reschedule.Send(ctx, a, "the change")
	}
	if err != nil {
		return err
	}
	return a.Print(v, func() { showVolume(a, v) })
}

// surplusWarning says how many copies the change of a schedule deletes, and whether any may be deleted at once. The
// text is empty if the change deletes none.
func surplusWarning(ctx context.Context, a *app.App, c *client.Client, v api.Volume, kind copies.Kind, change *api.Schedule) (text string, atOnce bool) {
	surplus, err := kind.DroppedBy(ctx, c, v, change, a.Now())
	if err != nil {
		return fmt.Sprintf("vcn deletes an unknown number of the %s of %s when their retention has ended", kind, app.Printable(v.Name)), true
	}
	return surplus.Text(app.Printable(v.Name)), surplus.Now > 0
}

// scheduleHomes puts a schedule into the specification of a cluster whose homes have no disk yet.
func scheduleHomes(ctx context.Context, a *app.App, cluster api.Spec, kind copies.Kind, s *api.Schedule, noDisk error) error {
	ch := api.Change{HomeBackups: s}
	if kind == copies.Snapshots {
		ch = api.Change{HomeSnapshots: s}
	}
	return app.Show(ctx, a, "the change", func(c *client.Client) (api.Reservation, error) {
		r, ok, err := app.ReservationNamed(ctx, c, cluster)
		if !ok {
			return r, cmp.Or(err, noDisk)
		}
		return c.Change(ctx, r.ID, ch, "")
	}, func(r api.Reservation) { a.Pairs("Name", r.Name, "Homes", HomesText(r)) })
}

// WarnOfSurplus says how many copies of the homes a change deletes.
func WarnOfSurplus(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, ch api.Change) {
	if ch.HomeSnapshots == nil && ch.HomeBackups == nil {
		return
	}
	v, err := c.Volume(ctx, cmp.Or(r.Spec.HomeVolume(), api.HomesName(r.Name)), r.Project)
	if err != nil { // homes without a disk have no copies
		return
	}
	snapshots, _ := surplusWarning(ctx, a, c, v, copies.Snapshots, ch.HomeSnapshots)
	backups, _ := surplusWarning(ctx, a, c, v, copies.Backups, ch.HomeBackups)
	if text := joinNotes(snapshots, backups); text != "" {
		a.Note("with this change %s", text)
	}
}

// HomesText says how large the homes are, and what holds for them.
func HomesText(r api.Reservation) string {
	var parts []string
	if r.HomeDisk > 0 {
		parts = append(parts, r.HomeDisk.Short())
	}
	if q := r.Spec.HomeQuota; q > 0 {
		parts = append(parts, "at most "+q.Short()+" for each account")
	}
	if name := r.Spec.KeptHomes(); name != "" {
		parts = append(parts, "kept as the data volume "+name)
	}
	if s := r.Spec.HomeSnapshots.Over(nil); s != nil {
		parts = append(parts, fmt.Sprintf("a snapshot every %s (%d stay)", s.Every, s.Keep))
	}
	if s := r.Spec.HomeBackups.Over(nil); s != nil {
		parts = append(parts, fmt.Sprintf("a backup every %s (%d stay)", s.Every, s.Keep))
	}
	return strings.Join(parts, ", ")
}
