package fsm

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"vcn/api"
	"vcn/fsm/model"
)

var weiWang = api.Identity{Name: "Wei Wang", Mail: "ww101@uni.example"}

func TestARemovedAccountKeepsItsPerson(t *testing.T) {
	w, _ := running(t)
	change := func(users ...api.User) []api.Home {
		r := w.get("r1")
		c := unchanged(&r)
		c.Spec.Users = users
		w.must(c)
		r = w.get("r1")
		return r.Removed()
	}
	alice, wei := api.User{Name: "alice"}, api.User{Name: "wei-wang", Person: weiWang}
	change(alice, wei)
	change(alice)
	if diff := cmp.Diff([]api.Home{wei.Home()}, change(alice, api.User{Name: "bo"})); diff != "" {
		t.Error(diff)
	}
	if got := change(alice, wei); len(got) != 1 || got[0].Account != "bo" {
		t.Errorf("after he came back the removed accounts are %+v", got)
	}
}

func TestADataVolumeKnowsItsHomesAfterItsClustersAreForgotten(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	want := []api.Home{{Account: "wei-wang", Person: weiWang}}
	for _, person := range []api.Identity{weiWang, {}} { // an account without a person erases none
		c := w.class("class", 0, time.Hour)
		r := &c.Reservations[0]
		r.Spec.Volumes[0].Mount, r.Spec.Users = api.HomeMount, []api.User{{Name: "wei-wang", Person: person}}
		r.Users = Accounts(r.Spec)
		w.must(c)
		if diff := cmp.Diff(want, w.f.View().Homes(w.volume("course"))); diff != "" {
			t.Errorf("while the class is booked: %s", diff)
		}
		w.work(4, abc...)
		w.pass(time.Hour)
		w.work(4, abc...)
		w.state(r.ID, api.StateEnded)
		want[0].PersonUntil = time.Date(2027, 5, 19, 0, 0, 0, 0, time.UTC)
	}
	w.pass(model.ClosedLife + day)
	w.must(VolumeCreate{ID: "d2", Name: "copy", Project: "studio", Owner: "op", Host: "b", SizeBytes: 10 * gib, From: "d1"})
	for _, name := range []string{"course", "copy"} {
		d := w.volume(name)
		if diff := cmp.Diff(want, w.f.View().Homes(d)); diff != "" || !d.HomesKnown {
			t.Errorf("%s: known %v: %s", name, d.HomesKnown, diff)
		}
	}
}
