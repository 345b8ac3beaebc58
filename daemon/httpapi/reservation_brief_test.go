package httpapi_test

import (
	"slices"
	"testing"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
)

func TestBriefListsCountAccountsAndShowPromisedAddresses(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	ctx, c := t.Context(), newClient(t, w, w.token(api.TokenProject, "studio").Secret)
	spec := controltest.Spec("lab", 1)
	spec.Slot, spec.KeepAddress = api.Slot{Start: "2033-10-15T09:00", For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=2"}, true
	must[api.SeriesResult](t)(c.ReserveSeries(ctx, spec, false, client.NewKey()))
	whole := must[[]api.Series](t)(c.ListSeries(ctx, false))[0].Reservations
	brief, _, err := c.FindReservations(ctx, client.Find{Brief: true})
	if err != nil || len(brief) != 2 || len(whole[1].Spec.Users) != 1 || whole[1].KeptAddress == "" {
		t.Fatalf("whole are %+v, and brief %+v, %v", whole, brief, err)
	}
	for _, r := range slices.Concat(brief, must[[]api.Series](t)(c.ListSeries(ctx, true))[0].Reservations) {
		if r.Accounts != 1 || len(r.Spec.Users) != 0 || r.KeptAddress != whole[1].KeptAddress {
			t.Errorf("%s has %d accounts, lists %d, and keeps %q", r.Name, r.Accounts, len(r.Spec.Users), r.KeptAddress)
		}
	}
	leases := must[[]api.Lease](t)(c.ListLeases(ctx))
	if len(leases) != 1 || leases[0].Value != whole[0].KeptAddress || leases[0].Reservation != whole[0].ID || !leases[0].KeptUntil.After(whole[1].End) {
		t.Errorf("the leases are %+v", leases)
	}
	if others := must[[]api.Lease](t)(newClient(t, w, w.token(api.TokenProject, "forge").Secret).ListLeases(ctx)); len(others) != 0 {
		t.Errorf("another project sees %+v", others)
	}
}

func TestBriefSeriesCountsAccounts(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	ctx, c := t.Context(), newClient(t, w, w.token(api.TokenProject, "studio").Secret)
	must[api.SeriesResult](t)(c.ReserveSeries(ctx, courseSpec("lab", 2, 2), false, client.NewKey()))
	add := func(name string) api.Change { return api.Change{AddUsers: []api.User{{Name: name, Link: true}}} }
	changed := must[api.SeriesResult](t)(c.ChangeSeriesBriefly(ctx, "lab", "", add("zoe"), false))
	for _, r := range slices.Concat(changed.Series.Reservations, must[api.Series](t)(c.BriefSeries(ctx, "lab")).Reservations) {
		if r.Accounts != 3 || len(r.Spec.Users) != 0 {
			t.Errorf("%s has %d accounts, and lists %d", r.Name, r.Accounts, len(r.Spec.Users))
		}
	}
	whole := must[api.SeriesResult](t)(c.ChangeSeries(ctx, "lab", "", add("yan"), false))
	if listed := len(whole.Series.Reservations[1].Spec.Users); listed != 4 {
		t.Errorf("the whole answer lists %d accounts, want 4", listed)
	}
}
