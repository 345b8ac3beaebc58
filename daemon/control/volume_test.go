package control_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func createVolume(t *testing.T, r *controltest.Rig, name string, size api.Quantity, life string) model.DataVolume {
	t.Helper()
	d, err := r.Control.CreateVolume(t.Context(), caller.Caller{Token: "op"}, api.VolumeRequest{Name: name, Project: "studio", Size: size, For: life})
	if err != nil {
		t.Fatalf("create volume %s: %v", name, err)
	}
	return d
}

// homesOf is a specification whose homes are on the data volume "course".
func homesOf(name, start string) api.Spec {
	s := controltest.Spec(name, 1)
	s.Slot = api.Slot{Start: start, For: "2h"}
	s.Volumes = []api.VolumeMount{{Name: "course", Mount: "/home"}}
	return s
}

func TestHomesOfLastWeekComeToThisWeeksClass(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	d := createVolume(t, r, "course", 10*api.GiB, "180d")
	if h, _ := r.FSM.View().Host(d.Host); len(d.ID) > 20 || !slices.Contains(h.Classes, api.ClassStorage) || d.Expires.IsZero() {
		t.Fatalf("it is %+v", d)
	}
	r.Settle()
	for _, week := range []string{"first", "second"} {
		res := reserve(t, r, homesOf(week, api.StartAsap))
		r.Settle()
		if now, _ := r.FSM.View().DataVolume(d.ID); booked(t, r, res.ID).State != api.StateReady && booked(t, r, res.ID).State != api.StateActive || now.Reservation != res.ID {
			t.Fatalf("%s is %s, and the volume is of %q", week, booked(t, r, res.ID).State, now.Reservation)
		}
		release(t, r, res.ID)
		if now, ok := r.FSM.View().DataVolume(d.ID); !ok || now.Reservation != "" {
			t.Fatalf("after %s it is %+v", week, now)
		}
	}
}

func TestOverlapOfADataVolumeIsRefusedWithWhatWouldFit(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	createVolume(t, r, "course", 10*api.GiB, "")
	at := func(d time.Duration) string {
		return time.Now().Add(d).UTC().Truncate(time.Minute).Format(time.RFC3339)
	}
	first := reserve(t, r, homesOf("monday", at(10*time.Hour)))
	op := caller.Caller{Token: "op", Grants: operators}
	_, err := r.Control.Reserve(t.Context(), op, homesOf("clash", at(11*time.Hour)))
	p := problem(t, err, api.CodeNoFit)
	if text := strings.Join(p.Reasons, " "); !strings.Contains(text, "course is used by reservation monday from "+first.Provision.Format(time.RFC3339)) {
		t.Errorf("the reasons are %q", p.Reasons)
	}
	if len(p.Nearest) == 0 || !p.Nearest[0].Parts[0].Provision.After(first.End) {
		t.Errorf("what would fit is %+v, want a slot after the other one", p.Nearest)
	}
	later := homesOf("later", at(11*time.Hour))
	later.Slot.Latest = at(30 * time.Hour)
	if res := reserve(t, r, later); !res.Provision.After(first.End) {
		t.Errorf("with a window it is provisioned at %s, and the other one ends at %s", res.Provision, first.End)
	}
	longer := "3h"
	_, err = r.Control.Change(t.Context(), op, first.ID, api.Change{Extend: &longer}, "")
	if p := problem(t, err, api.CodeNoFit); !strings.Contains(strings.Join(p.Reasons, " "), "later") || p.Until == "" {
		t.Errorf("a longer slot is refused with %+v", p)
	}
	if x, err := r.Control.Explain(op, first.ID); err != nil || len(x.Blocked) != 1 || !strings.HasPrefix(x.Blocked[0], "later needs the data volume course from ") {
		t.Errorf("in the way of a longer slot is %q, %v", x.Blocked, err)
	}
	none := homesOf("none", at(50*time.Hour))
	none.Volumes[0].Name = "curse"
	_, err = r.Control.Reserve(t.Context(), op, none)
	if p := problem(t, err, api.CodeInvalid); len(p.Errors) != 1 || p.Errors[0].Field != "volumes[0].name" || !strings.HasSuffix(p.Errors[0].Want, ": course") {
		t.Errorf("a volume that does not exist is refused with %+v", p.Errors)
	}
	old := homesOf("old", at(50*time.Hour))
	old.Rolls = []string{"home@1.0"}
	_, err = r.Control.Reserve(t.Context(), op, old)
	if p := problem(t, err, api.CodeInvalid); len(p.Errors) != 1 || p.Errors[0].Field != "rolls" {
		t.Errorf("a roll that mounts no data volumes is refused with %+v", p.Errors)
	}
}

// TestSeriesUsesOneDataVolume on every date.
func TestSeriesUsesOneDataVolume(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	d := createVolume(t, r, "course", 10*api.GiB, "30d")
	s := homesOf("course", time.Now().Add(24*time.Hour).UTC().Format("2006-01-02T15:00"))
	s.Slot.Zone, s.Slot.Repeat = "UTC", "FREQ=WEEKLY;COUNT=6"
	res, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, s, false, false)
	if err != nil || len(res.Booked) != 6 {
		t.Fatalf("%+v, %v", res, err)
	}
	now, _ := r.FSM.View().DataVolume(d.ID)
	if users := r.FSM.View().DataUsers(now); len(users) != 6 || !now.Until.After(users[5].End) {
		t.Errorf("%d dates name it, and it is kept until %s", len(users), now.Until)
	}
}

func TestDataVolumeThatDoesNotFitIsRefused(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	who := caller.Caller{Token: "op"}
	_, err := r.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Name: "huge", Project: "studio", Size: 15 * api.TiB})
	if p := problem(t, err, api.CodeNoFit); len(p.Reasons) == 0 || !strings.Contains(p.Reasons[0], "free in all that time") {
		t.Errorf("reasons are %q", p.Reasons)
	}
	d := createVolume(t, r, "course", 10*api.GiB, "")
	_, err = r.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Name: "course", Project: "studio", Size: api.GiB})
	problem(t, err, api.CodeConflict)
	size := 15 * api.TiB
	p := problem(t, r.Control.ChangeVolume(t.Context(), who, d.ID, api.VolumeChange{Size: &size}), api.CodeNoFit)
	if h, _ := r.FSM.View().Host(d.Host); len(p.Reasons) != 1 || p.Reasons[0] != "host "+h.Name+" has room for "+api.Quantity(h.StorageBytes).Short()+" of it in all that time" {
		t.Errorf("a size beyond its host is refused with %q", p.Reasons)
	}
	past := "2020-01-01T00:00:00Z"
	if p := problem(t, r.Control.ChangeVolume(t.Context(), who, d.ID, api.VolumeChange{Expires: &past}), api.CodeInvalid); strings.Contains(p.Detail, "slot") {
		t.Errorf("an expiry in the past is refused with %q", p.Detail)
	}
	size = api.GiB
	problem(t, r.Control.ChangeVolume(t.Context(), who, d.ID, api.VolumeChange{Size: &size}), api.CodeInvalid)
	size = 20 * api.GiB
	if err := r.Control.ChangeVolume(t.Context(), who, d.ID, api.VolumeChange{Size: &size}); err != nil {
		t.Error(err)
	}
	res := reserve(t, r, homesOf("class", api.StartAsap))
	p = problem(t, r.Control.DeleteVolume(t.Context(), who, d.ID), api.CodeConflict)
	if len(p.Reasons) != 1 || !strings.HasPrefix(p.Reasons[0], "class is provisioning, from ") {
		t.Errorf("to delete a volume in use is refused with %q, %q", p.Detail, p.Reasons)
	}
	release(t, r, res.ID)
	if err := r.Control.DeleteVolume(t.Context(), who, d.ID); err != nil {
		t.Error(err)
	}
	r.Settle()
	if n := len(r.FSM.View().DataVolumes("")); n != 0 {
		t.Errorf("%d volumes are left", n)
	}
}

func TestCopyOfADataVolume(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	who := caller.Caller{Token: "op"}
	d := createVolume(t, r, "course", 10*api.GiB, "")
	clone := api.VolumeRequest{Name: "kept", Project: "studio", From: "course", For: "30d"}
	_, err := r.Control.CreateVolume(t.Context(), who, clone)
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "not ready yet") {
		t.Errorf("to copy what is not made yet is refused with %q", p.Detail)
	}
	r.Settle()
	for field, q := range map[string]api.VolumeRequest{
		"size": {Name: "small", Project: "studio", From: "course", Size: api.GiB}, "from": {Name: "none", Project: "studio", From: "curse"},
	} {
		_, err := r.Control.CreateVolume(t.Context(), who, q)
		if p := problem(t, err, api.CodeInvalid); len(p.Errors) != 1 || p.Errors[0].Field != field {
			t.Errorf("%+v is refused with %+v", q, p.Errors)
		}
	}
	c, err := r.Control.CreateVolume(t.Context(), who, clone)
	if err != nil || c.Host != d.Host || c.SizeBytes != d.SizeBytes || c.From != d.ID {
		t.Fatalf("the copy is %+v, %v", c, err)
	}
	if p := problem(t, r.Control.DeleteVolume(t.Context(), who, d.ID), api.CodeConflict); !strings.Contains(p.Detail, "copied to kept") {
		t.Errorf("to delete what is copied is refused with %q", p.Detail)
	}
	r.Settle()
	reserve(t, r, homesOf("class", api.StartAsap))
	r.Settle()
	clone.Name = "late"
	if _, err = r.Control.CreateVolume(t.Context(), who, clone); err != nil {
		t.Fatalf("to copy what a cluster uses: %v", err)
	}
	clone.Name = "later"
	_, err = r.Control.CreateVolume(t.Context(), who, clone)
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "a snapshot of course is under way") {
		t.Errorf("a second copy at a time is refused with %q", p.Detail)
	}
}

// TestWhoWaitsForADataVolumeIsBookedWhenItComesFree although the hosts had room all the time.
func TestWhoWaitsForADataVolumeIsBookedWhenItComesFree(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		createVolume(t, r, "course", 10*api.GiB, "")
		busy := reserve(t, r, homesOf("busy", api.StartAsap))
		r.Settle()
		none, err := r.Control.ReserveWait(t.Context(), caller.Caller{Token: "op"}, homesOf("next", api.StartAsap), "1h")
		if err != nil || none.State != api.StateWaitlisted || !strings.Contains(none.Wait.Message, "data volume course") {
			t.Fatalf("it is %+v, %v", none, err)
		}
		release(t, r, busy.ID)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if now := booked(t, r, none.ID); now.State == api.StateWaitlisted {
			t.Errorf("it still waits: %+v", now.Wait)
		}
	})
}

// TestOffersKeepOffADataVolumeInUse and can be taken.
func TestOffersKeepOffADataVolumeInUse(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	createVolume(t, r, "course", 10*api.GiB, "")
	busy := reserve(t, r, homesOf("busy", api.StartAsap))
	who := caller.Caller{Token: "op", Project: "studio", Grants: operators}
	list, err := r.Control.Offers(t.Context(), who, api.OfferRequest{Spec: homesOf("next", api.StartAsap), Split: true})
	if err != nil || len(list.Items) == 0 || !list.Items[0].Parts[0].Provision.After(busy.End) {
		t.Fatalf("%+v, %v; the other one ends at %s", list, err, busy.End)
	}
	if _, err := r.Control.TakeOffer(t.Context(), who, list.Items[0].ID, ""); err != nil {
		t.Error(err)
	}
}

func TestACopyThatHasFailedIsRefusedToANewCluster(t *testing.T) {
	r, op := controltest.New(t, controltest.Options{}), caller.Caller{Token: "op", Name: "olga", Grants: operators}
	createVolume(t, r, "course", api.GiB, "")
	reserve(t, r, homesOf("first", api.StartAsap))
	r.Settle()
	d, err := r.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "copy", Project: "studio", From: "course"})
	if err == nil {
		err = r.Control.CancelTransfer(t.Context(), op, d.ID)
	}
	if err != nil {
		t.Fatal(err)
	}
	spec := homesOf("second", api.StartAsap)
	spec.Volumes[0].Name = "copy"
	if _, err := r.Control.Reserve(t.Context(), op, spec); err == nil || !strings.Contains(err.Error(), "has failed: cancelled by olga") {
		t.Errorf("the answer is %v", err)
	}
}
