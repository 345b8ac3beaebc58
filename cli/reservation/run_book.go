package reservation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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

// planHomes gives new homes their size, and refuses homes that are too small for the directory.
func (b *runBooking) planHomes(ctx context.Context) error {
	need := api.Quantity(b.files.DiskBytes())
	field, room := "--home", cmp.Or(b.keepHomes, b.spec.Home, b.spec.HomeSize()+need/api.GiB*api.GiB)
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

// book returns the id of the run, or of the first date of its series.
func (b *runBooking) book(ctx context.Context) (id string, err error) {
	if err := b.awaitFreeName(ctx); err != nil {
		return "", err
	}
	done := b.app.Patience("the run to be planned")
	b.addOwnersMail(ctx)
	end, cost, err := b.estimate(ctx)
	done()
	if err != nil {
		return "", err
	}
	if err := b.files.RecordUpload(b.spec.Run.Upload); err != nil {
		return "", app.Usage("the directory cannot take results: "+app.OneLine(err.Error()), "Nothing was booked. Run it from a copy that you may write to")
	}
	var first api.Reservation
	if b.spec.HomeVolume() != "" {
		first, err = b.reserve(ctx, b.spec)
	} else {
		first, err = b.reserveWithVolume(ctx, end)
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
	if cost != nil {
		b.app.Note("All its time would cost %s. Its data volume counts separately.", cost.Brief())
	}
	if b.lacksReceiver() {
		b.app.Note("no mail will tell of the outcome: that needs --mail ADDRESS, which vcnctl change takes too")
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
		_, err = progress.WaitUntil(ctx, b.app, b.c, last, 5*time.Minute, func(r api.Reservation) bool { return !endsNow(r) }, "over")
	}
	return err
}

// lacksReceiver reports whether nobody may learn of the outcome.
func (b *runBooking) lacksReceiver() bool {
	unattended := b.Detach || b.spec.Slot.Start != api.StartAsap || b.waitFor != ""
	return unattended && b.spec.Notify == nil
}

// addOwnersMail has the person who is logged in told of an unattended run, if the site can send mail there.
func (b *runBooking) addOwnersMail(ctx context.Context) {
	if !b.lacksReceiver() {
		return
	}
	address := b.app.LoggedIn(ctx).Mail
	if address == "" {
		return
	}
	b.spec.Notify = &api.Notify{Mail: address}
	_, _, err := b.estimate(ctx)
	if p, refused := errors.AsType[*api.Problem](err); refused && p.Code == api.CodeInvalid {
		b.spec.Notify = nil
	}
}

// estimate returns the latest end of the run's last slot, and its cost. A run that has to wait has no cost yet.
func (b *runBooking) estimate(ctx context.Context) (end time.Time, cost *api.Cost, err error) {
	if b.spec.Several() {
		plan, err := b.c.PlanSeries(ctx, b.spec, true)
		if err != nil || len(plan.Booked) == 0 {
			return b.app.Now(), nil, err // the booking says why none fits
		}
		return plan.Booked[len(plan.Booked)-1].End, plan.Cost, nil
	}
	plan, err := b.c.DryRun(ctx, b.spec)
	if p, refused := errors.AsType[*api.Problem](err); refused && p.Code == api.CodeNoFit && b.waitFor != "" {
		wait, _ := api.ParseDuration(b.waitFor) // checkWays has read it
		window, err := b.spec.ResolveWindow(b.app.Now())
		return window.Earliest.Add(wait + window.Length), nil, err
	}
	return plan.End, plan.Cost, err
}

func (b *runBooking) reserveWithVolume(ctx context.Context, end time.Time) (first api.Reservation, err error) {
	spec := b.spec
	volume := api.VolumeRequest{Name: spec.Name, Project: spec.Project, Size: spec.Home, Storage: cmp.Or(spec.HomeStorage, spec.Storage)}
	if b.keepHomes == 0 {
		volume.Name, volume.Expires = spec.Run.Upload, end.Add(remote.ResultsLife).Format(time.RFC3339)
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
	if len(result.Booked) == 0 {
		return api.Reservation{}, &app.SilentExit{Code: app.ExitNoFit}
	}
	b.app.Note("%s has %s", spec.Name, wording.Count(len(result.Booked), "date"))
	return result.Series.Reservations[0], nil
}
