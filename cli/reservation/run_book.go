package reservation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/remote"
	"vcn/cli/treecopy"
)

// runBooking books a run together with the data volume for its homes.
type runBooking struct {
	runFlags
	app   *app.App
	c     *client.Client
	spec  api.Spec // without that volume, which a dry run would not find
	files *treecopy.Project
}

func (b *runBooking) filesText() string {
	return fmt.Sprintf("%s (%s)", wording.Count(b.files.Files, "file"), wording.Size(api.Quantity(b.files.Bytes)))
}

// reuseKeptHomes mounts the data volume that --keep-homes has made for an earlier run of this name.
func (b *runBooking) reuseKeptHomes(ctx context.Context) error {
	if b.keepHomes == 0 || b.spec.HomeVolume() != "" {
		return nil
	}
	v, err := b.c.Volume(ctx, b.spec.Name, b.spec.Project)
	if app.IsNotFound(err) || err == nil && v.Deleted != nil {
		return nil
	} else if err != nil {
		return err
	}
	account := cmp.Or(b.spec.Run.User, b.spec.AccountOf(""))
	me := b.app.LoggedIn(ctx).ID
	isOwn := func(h api.Home) bool { return h.Account == account || me != "" && h.Member == me }
	isOwnBlank := v.Blank && v.May.Change
	if !isOwnBlank && !slices.ContainsFunc(v.Homes, isOwn) {
		next := "Give the run another name"
		if v.May.Mount {
			next += ". To use that volume, give --volume " + v.Name + ":" + api.HomeMount + " instead"
		}
		return app.Conflict("--keep-homes makes the data volume "+v.Name+", but there is one already, without a home of "+account, next)
	}
	b.app.Note("the homes are on the data volume %s (%s), which is there already", v.Name, v.Size)
	b.keepHomes, b.spec.Home = 0, 0
	b.spec.Volumes = append(slices.Clone(b.spec.Volumes), api.VolumeMount{Name: v.Name, Mount: api.HomeMount})
	return nil
}

// planHomes gives new homes their size, and refuses homes that are too small for the directory.
func (b *runBooking) planHomes(ctx context.Context) error {
	if err := b.reuseKeptHomes(ctx); err != nil {
		return err
	}
	need := api.Quantity(b.files.DiskBytes())
	field, room := "--home", cmp.Or(b.keepHomes, b.spec.Home, b.spec.Defaults().HomeSize()+need/api.GiB*api.GiB)
	if name := b.spec.HomeVolume(); name != "" && b.keepHomes != 0 {
		return app.Usage("--keep-homes makes a data volume, and the homes are on "+name+" already", "Leave it out")
	} else if name != b.spec.KeptHomes() {
		v, err := b.c.Volume(ctx, name, b.spec.Project)
		if err != nil {
			return err
		}
		field, room = "the size of "+name, v.Size
	} else {
		b.spec.Home = room
	}
	if b.keepHomes != 0 {
		field = "--keep-homes"
	}
	if quota := b.spec.HomeQuota; quota != 0 && quota < room {
		field, room = "--home-quota", quota
	}
	if need <= room {
		return nil
	}
	return app.Usage("the homes are too small for "+b.filesText(), "Nothing was booked. Name what shall not be sent in .vcnignore",
		api.FieldError{Field: field, Value: room.String(), Want: "more than " + wording.Size(need) + ", and room for the results"})
}

// showDryRun says what the run would send and cost, and why it would not work.
func (b *runBooking) showDryRun(ctx context.Context, set *pflag.FlagSet) error {
	if b.listFiles {
		b.app.Note("%s would be sent", b.filesText())
		if err := listFiles(b.app, b.files, true); err != nil {
			return err
		}
	} else {
		b.app.Note("--list-files names the %s that would be sent", b.filesText())
	}
	if plan, err := b.estimate(ctx); err == nil { // else the dry run says why
		b.warnOfFaults(plan)
	}
	return reserveSpec(ctx, b.app, b.reserveFlags, b.spec, set)
}

// book returns the id of the run, or of the first date of its series.
func (b *runBooking) book(ctx context.Context) (id string, err error) {
	done := b.app.Patience("the copy of the files")
	err = b.files.RecordUpload(ctx, b.spec.Run.Upload)
	done()
	if errors.Is(err, treecopy.ErrUnreadable) {
		return "", unreadableDirectory(ctx, err)
	} else if err != nil {
		return "", cmp.Or(context.Cause(ctx), app.Usage("the directory cannot take results: "+app.OneLine(err.Error()), "Nothing was booked. Run it from a copy that you may write to"))
	}
	plan, err := b.plan(ctx)
	if err != nil {
		treecopy.ForgetUpload(b.Dir, b.spec.Run.Upload)
		if ctx.Err() != nil { // the wait for the last run of this name would speak of that one
			return "", app.Interrupted("interrupted; nothing was booked", "")
		}
		return "", err
	}
	b.warnOfFaults(plan)
	var first api.Reservation
	if b.spec.HomeVolume() != "" {
		first, err = b.reserve(ctx, b.spec)
	} else {
		first, err = b.reserveWithVolume(ctx, plan.End)
	}
	if err != nil {
		if unknownEnd(ctx, err) || app.IsUnavailable(err) {
			b.app.Note("whether %s was booked is not known; see: vcnctl list", b.spec.Name)
		} else {
			treecopy.ForgetUpload(b.Dir, b.spec.Run.Upload)
		}
		return "", err
	}
	b.app.Note("%s", bookedLine(b.app, first))
	if plan.Cost != nil {
		b.app.Note("All its time would cost %s. Its data volume counts separately.", plan.Cost.Brief())
	}
	if b.spec.Several() {
		b.app.Note("all dates work in one directory, so each replaces the results of the last; to keep them apart, put $VCN_RUN_ID into their names")
	}
	if unattended := b.Detach || b.spec.Slot.Start != api.StartAsap || b.waitFor != ""; unattended && len(first.Receivers) == 0 && b.spec.Notify == nil {
		b.app.Note("no mail will tell you of the outcome: that needs --mail ADDRESS, which vcnctl change takes too")
	}
	return first.ID, nil
}

// awaitFreeName waits for the cluster of the last run of this name, which ends some seconds after its vcnctl.
func (b *runBooking) awaitFreeName(ctx context.Context) error {
	endsNow := func(r api.Reservation) bool {
		justFinished := r.Run != nil && b.app.Now().Sub(r.Run.Finished) < time.Minute
		return r.State == api.StateEnding || r.State == api.StateActive && justFinished
	}
	last, taken, err := app.ReservationNamed(ctx, b.c, b.spec)
	if err == nil && taken && endsNow(last) {
		_, err = progress.WaitIn(ctx, b.app, b.c, last, 5*time.Minute, progress.NewBriefView(b.app), func(r api.Reservation) bool { return !endsNow(r) }, "over")
	}
	return err
}

// plan is estimate, once the name is free.
func (b *runBooking) plan(ctx context.Context) (api.Plan, error) {
	if err := b.awaitFreeName(ctx); err != nil {
		return api.Plan{}, err
	}
	defer b.app.Patience("the run to be planned")()
	return b.estimate(ctx)
}

// estimate returns the run's plan. That of a series has only the cost and the end of the last slot, and that of a run that
// has to wait only the latest end.
func (b *runBooking) estimate(ctx context.Context) (api.Plan, error) {
	if b.spec.Several() {
		plan, err := b.c.PlanSeries(ctx, b.spec, true)
		if err != nil || len(plan.Booked) == 0 {
			return api.Plan{End: b.app.Now()}, err // the booking says why none fits
		}
		return api.Plan{End: plan.Booked[len(plan.Booked)-1].End, Cost: plan.Cost, Sizes: plan.Sizes}, nil
	}
	plan, err := b.c.DryRun(ctx, b.spec)
	if p, refused := errors.AsType[*api.Problem](err); refused && p.Code == api.CodeNoFit && b.waitFor != "" {
		wait, _ := api.ParseDuration(b.waitFor) // checkWays has read it
		window, err := b.spec.ResolveWindow(b.app.Now())
		return api.Plan{End: window.Earliest.Add(wait + window.Length)}, err
	}
	return plan, err
}

func (b *runBooking) reserveWithVolume(ctx context.Context, end time.Time) (first api.Reservation, err error) {
	spec := b.spec
	volume := api.VolumeRequest{Name: spec.Name, Project: spec.Project, Size: spec.Home, Storage: cmp.Or(spec.HomeStorage, spec.Storage)}
	if b.keepHomes == 0 {
		volume.Name, volume.Expires = spec.Run.Upload, end.Add(remote.ResultsLife).Format(time.RFC3339)
		_ = treecopy.RecordExpiry(b.Dir, volume.Name, end.Add(remote.ResultsLife)) // without it, the volume stays until then
	}
	spec.Home, spec.Volumes = 0, append(slices.Clone(spec.Volumes), api.VolumeMount{Name: volume.Name, Mount: api.HomeMount})
	withVolume := blueprint.WithVolume(ctx, b.c, volume, client.NewKey(), func() error {
		first, err = b.reserve(ctx, spec)
		return err
	})
	if errors.Is(withVolume, blueprint.ErrVolumeLeft) {
		b.app.Note("the data volume %s was made for the homes, and is still there", volume.Name)
	}
	return first, cmp.Or(err, withVolume)
}

func (b *runBooking) reserve(ctx context.Context, spec api.Spec) (api.Reservation, error) {
	defer b.app.Patience("the run to be booked")()
	if b.waitFor != "" {
		return b.c.ReserveWaiting(ctx, spec, b.waitFor, client.NewKey())
	}
	if !spec.Several() {
		return b.c.Reserve(ctx, spec, client.NewKey())
	}
	result, err := b.c.ReserveSeries(ctx, spec, b.partial, client.NewKey())
	if err != nil {
		return api.Reservation{}, err
	}
	for _, date := range result.Missing {
		b.app.Note("%s does not fit: %s", date.Name, app.OneLine(app.SomeOf(date.Reasons)))
	}
	for _, local := range result.Skipped {
		b.app.Note("%s", wording.SkippedOccurrence(local))
	}
	if len(result.Booked) == 0 {
		return api.Reservation{}, &app.SilentExit{Code: app.ExitNoFit}
	}
	b.app.Note("%s has %s", spec.Name, wording.Count(len(result.Booked), "date"))
	return result.Series.Reservations[0], nil
}
