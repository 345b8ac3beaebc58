package agent

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestALaterEditionIsBuiltBesideTheImageAndTakesItsPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		recipe, err := r.catalog.Resolve(nil, "frontend")
		if err != nil {
			t.Fatal(err)
		}
		recipe.Edition = "2026-12-23T00:00:00Z"
		have := func(recipes ...string) func() bool {
			return func() bool {
				list, err := r.host.Images().List(t.Context())
				found := map[string]bool{}
				for _, im := range list {
					found[im.Recipe] = true
				}
				for _, want := range recipes {
					if !found[want] {
						return false
					}
				}
				return err == nil && len(list) == len(recipes)
			}
		}
		as := model.Assignment{Version: 1, Host: "h1", Images: []model.ImageWork{{
			Recipe: recipe.Digest(), Appliance: "frontend", Rolls: recipe.Names(), Edition: recipe.Edition, Build: true}}}
		r.peer.set(as)
		r.await("the later edition to be built", have(r.image.Recipe, recipe.Digest()))
		as.Version, as.Retired = 2, []string{r.image.Recipe}
		r.peer.set(as)
		r.await("the first one to be removed", have(recipe.Digest()))
	})
}

// builds returns an assignment of so many builds.
func (r *rig) builds(n int) model.Assignment {
	as := model.Assignment{Version: 1, Host: "h1"}
	for i := range n {
		recipe, err := r.catalog.Resolve(nil, "frontend")
		if err != nil {
			r.t.Fatal(err)
		}
		recipe = recipe.With([]string{fmt.Sprint("package", i)})
		as.Images = append(as.Images, model.ImageWork{Recipe: recipe.Digest(), Appliance: "frontend", Rolls: recipe.Names(), Packages: recipe.Extra, Build: true})
	}
	return as
}

// images counts the reported images that match.
func (r *rig) images(match func(model.Object) bool) int {
	report, _ := r.agent.Look(r.t.Context())
	return len(slices.DeleteFunc(report.Objects, func(o model.Object) bool { return o.Kind != model.KindImage || !match(o) }))
}

func TestBuildsThatWaitSaySoKeepNoDiskWaitingAndCanBeDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.Hang("Images.Build", 6)
		r.start()
		defer r.end()
		as := r.builds(6)
		r.peer.set(as)
		r.await("five builds to wait", func() bool {
			return r.images(func(o model.Object) bool { return o.Message == hostops.BuildWaits }) == 5
		})
		cluster := r.cluster(2, 1)
		cluster.Images = append(cluster.Images, as.Images...)
		r.peer.set(cluster)
		r.await("a node beside them", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
		r.peer.set(r.cluster(3, 1))
		r.await("all builds to end", func() bool { return r.images(func(o model.Object) bool { return o.State != model.ObjReady }) == 0 })
	})
}

func TestABuildAheadKeepsNoOtherBuildWaiting(t *testing.T) {
	for name, c := range map[string]struct {
		change func(as *model.Assignment, both []model.ImageWork)
		built  int
	}{
		"another image is needed": {func(as *model.Assignment, both []model.ImageWork) { as.Images = append(as.Images, both[1]) }, 1},
		"its image is needed":     {func(as *model.Assignment, both []model.ImageWork) { as.Images = both[:1] }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, fake.Config{})
				r.host.Hang("Images.Build", 1)
				r.start()
				defer r.end()
				isBuilt := func(w model.ImageWork) func() bool {
					return func() bool {
						return r.images(func(o model.Object) bool { return o.ID == w.Recipe && o.State == model.ObjReady }) == 1
					}
				}
				as := r.builds(2)
				both, ahead := as.Images, as.Images[0]
				ahead.Ahead = true
				as.Images = []model.ImageWork{ahead}
				r.peer.set(as)
				time.Sleep(time.Minute)
				as.Version++
				c.change(&as, both)
				r.peer.set(as)
				time.Sleep(time.Second)
				if !isBuilt(both[c.built])() {
					t.Fatal("the image that is needed waits for the build ahead")
				}
				as.Version, as.Images = as.Version+1, []model.ImageWork{ahead}
				r.peer.set(as)
				r.await("the build ahead to go on", isBuilt(ahead))
			})
		})
	}
}

func TestALastingFailureOfABuildIsReportedAsOneAndRests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.Fail("Images.Build", 1, &hostops.BuildError{Cause: "mkdri: not found", Lasting: true, Output: "so far", Err: errors.New("many words")})
		r.start()
		defer r.end()
		r.peer.set(r.builds(1))
		time.Sleep(time.Minute)
		if n := r.images(func(o model.Object) bool {
			return o.State == model.ObjFailed && o.Lasting && o.Message == "mkdri: not found" && o.Output == "so far"
		}); n != 1 {
			t.Errorf("after a minute %d builds are reported as failed for good", n)
		}
	})
}

func TestOnlyTheBuilderReportsTheOutputOfScripts(t *testing.T) {
	im := hostops.Image{Recipe: "r", Digest: "d", Root: "root.img"}
	im.Manifest.Output = "all done"
	for build, want := range map[bool]string{true: "all done", false: ""} {
		var in diffInput
		in.assign.Images = []model.ImageWork{{Recipe: "r", Build: build}}
		in.seen.images, in.seen.recipes = map[string]hostops.Image{"d": im}, map[string]string{"r": "d"}
		if got := diffImages(in)[0].object.Output; got != want {
			t.Errorf("as the builder (%t) it reports %q", build, got)
		}
	}
}

func TestMissingImageIsFetchedFromTheHostThatHasIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		other := fake.New(fake.Config{Name: "other"})
		defer other.Close()
		recipe, _ := r.catalog.Resolve(nil, "frontend")
		if _, err := other.Images().Build(t.Context(), hostops.BuildSpec{Recipe: recipe}, nil); err != nil {
			t.Fatal(err)
		}
		if err := r.host.Images().Remove(t.Context(), r.image.Digest); err != nil {
			t.Fatal(err)
		}
		r.peer.images["broken"] = fake.New(fake.Config{Name: "broken"}).Images()
		r.peer.images["other"] = other.Images()
		as := r.cluster(1, 1)
		as.Images[0].Sources = []string{"broken", "other"}
		r.start()
		defer r.end()
		r.peer.set(as)
		r.await("the node to be ready", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
	})
}
