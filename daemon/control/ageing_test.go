package control_test

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// built counts the images that are built, of all editions.
func built(r *controltest.Rig) (n int) {
	for _, img := range r.FSM.View().Images() {
		if img.State == model.ImageReady && !img.Retired {
			n++
		}
	}
	return n
}

func TestImagesThatClustersUseAreBuiltAnewAtTheAgeOfThePolicy_NoRace(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		days := func(n int) {
			for range n * 24 {
				time.Sleep(time.Hour)
				synctest.Wait()
				r.Settle()
			}
		}
		op := caller.Caller{Token: "op"}
		spec := controltest.Spec("lab", 2)
		spec.Slot = api.Slot{Start: time.Now().Add(23 * 24 * time.Hour).Format(time.RFC3339), For: "8h"}
		res, err := r.Control.Reserve(t.Context(), op, spec)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"gridengine"}}); err != nil {
			t.Fatal(err)
		}
		days(8)
		if n := len(r.FSM.View().Images()); n != 4 {
			t.Fatalf("without a policy there are %d images after eight days, want the 4 that were asked for", n)
		}
		p := r.Control.Policy()
		p.FreshImages = "7d"
		if err := r.Control.SetPolicy(t.Context(), op, p); err != nil {
			t.Fatal(err)
		}
		days(1)
		first := res.Recipes[api.FrontendName]
		if e := r.FSM.View().Editions(first); len(e) != 1 || e[0].State != model.ImageReady {
			t.Fatalf("later editions of the frontend's image: %+v, want one that is built", e)
		}
		if n := built(r); n != 4 {
			t.Errorf("%d images are kept: want the 2 new ones, and the 2 that no cluster uses as they were", n)
		}
		days(14)
		synctest.Wait()
		now, _ := r.FSM.View().Reservation(res.ID)
		v, ok := r.FSM.View().Volume(now.Nodes[0].Volume)
		if !ok {
			t.Fatalf("at its start the cluster is %s and has no disk", now.State)
		}
		if img, _ := r.FSM.View().Image(v.Recipe); img.First != first || now.Provision.Sub(img.Wanted) > 8*24*time.Hour {
			t.Errorf("its frontend's disk is cloned from the image of %s, the cluster starts at %s", img.Wanted, now.Start)
		}
		if n := len(r.FSM.View().Images()); n > 7 {
			t.Errorf("%d images are remembered after three weeks", n)
		}
	})
}

func TestFreshImagesAreBuiltOnceHoweverOftenTheyAreAskedFor(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		ask := func(fresh bool) []string {
			recipes, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Fresh: fresh})
			if err != nil {
				t.Fatal(err)
			}
			return recipes
		}
		first := ask(true)
		if again := ask(true); again[0] != first[0] {
			t.Error("an image that is being built is as fresh as can be, and another was asked for")
		}
		r.Settle()
		time.Sleep(time.Minute)
		later := ask(true)
		if later[0] == first[0] {
			t.Error("an image that exists was not asked for anew")
		}
		if again := ask(true); again[0] != later[0] {
			t.Error("two are being built at once")
		}
		if plain := ask(false); plain[0] != first[0] {
			t.Error("whoever asks for no fresh image gets another one than before")
		}
	})
}

func TestAnImageThatAHostHadBeforeCanBeBuiltAgain(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	recipe, err := r.Catalog.Resolve([]string{"slurm"}, api.FrontendName)
	if err != nil {
		t.Fatal(err)
	}
	r.Apply(fsm.HostReport{Host: controltest.HostID(1), Objects: []model.Object{
		{Kind: model.KindImage, ID: recipe.Digest(), State: model.ObjReady, Digest: "d", SizeBytes: 1 << 30}}})
	if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("lab", 1)); err != nil {
		t.Fatal(err)
	}
	img, _ := r.FSM.View().Image(recipe.Digest())
	if img.State != model.ImageReady || img.Appliance != api.FrontendName || len(img.Rolls) == 0 {
		t.Errorf("a cluster needs it, and another host could not build it: %+v", img)
	}
}

func TestImagesDoNotAgeByAClockThatIsNotBelieved(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		p := r.Control.Policy()
		p.FreshImages = "1d"
		if err := r.Control.SetPolicy(t.Context(), caller.Caller{Token: "op"}, p); err != nil {
			t.Fatal(err)
		}
		res := reserve(t, r, specAt("lab", 1, at(12*time.Hour, "1h")))
		r.Settle()
		if built(r) == 0 {
			t.Fatal("no image is built")
		}
		r.Gossip.SetClock(controltest.HostID(0), week)
		time.Sleep(2 * time.Hour)
		synctest.Wait()
		if e := r.FSM.View().Editions(res.Recipes[api.FrontendName]); len(e) > 0 {
			t.Errorf("an image of two hours is built anew: %+v", e)
		}
	})
}
