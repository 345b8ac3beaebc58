package agent

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// withStore runs a test with an agent that has no assignment yet.
func withStore(t *testing.T, test func(t *testing.T, r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		test(t, r)
	})
}

// follow lets the agent do all that an assignment asks for.
func (r *rig) follow(as model.Assignment) {
	as.Host = "h1"
	r.peer.set(as)
	time.Sleep(time.Minute)
	synctest.Wait()
}

func blanks(ids string) (out []model.VolumeWork) {
	for id := range strings.FieldsSeq(ids) {
		out = append(out, model.VolumeWork{ID: id, Blank: true, SizeBytes: 1 << 20, Generation: 1})
	}
	return out
}

func thesis(moves int) []model.VolumeWork {
	out := blanks("dv-a")
	out[0].Label = model.DiskLabel{Project: "studio", Name: "thesis", Moves: moves}
	return out
}

func TestHostKeepsWhatARestoredStateDoesNotKnow(t *testing.T) {
	type as = model.Assignment
	withStore(t, func(t *testing.T, r *rig) {
		both := []string{"dv-a", "v-a"}
		for _, step := range []struct {
			what string
			as   as
			kept string
		}{
			{"the first group of all", as{Version: 4, Volumes: blanks("old")}, ""},
			{"it removes as ever", as{Version: 5, Volumes: blanks("a b")}, ""},
			{"a new group", as{Version: 100, Era: 1, Volumes: blanks("b")}, "a"},
			{"what it has known at first", as{Version: 101, Era: 1, Volumes: blanks("new")}, "a b"},
			{"what began later goes as ever", as{Version: 102, Era: 1}, "a b"},
			{"the permission of an older leader", as{Version: 105, Era: 1, Allowed: 105, Volumes: blanks("dv-a dv-b h-a v-a v-b")}, ""},
			{"another group", as{Version: 200, Era: 2, Allowed: 105, Discards: true}, "dv-a dv-b h-a v-a v-b"},
			{"a third before any permission", as{Version: 300, Era: 3, Discards: true}, "dv-a dv-b h-a v-a v-b"},
			{"one is discarded", as{Version: 301, Era: 3, Discards: true, Discard: both[:1]}, "dv-b h-a v-a v-b"},
			{"the permission alone frees none", as{Version: 302, Era: 3, Allowed: 302, Discards: true, Discard: both}, "dv-b h-a v-b"},
			{"one is adopted", as{Version: 303, Era: 3, Allowed: 302, Discards: true, Volumes: blanks("dv-b")}, "h-a v-b"},
			{"its owner deletes it", as{Version: 304, Era: 3, Allowed: 302, Discards: true}, "h-a v-b"},
		} {
			r.follow(step.as)
			r.end()
			var kept []string
			for _, o := range r.peer.reports[len(r.peer.reports)-1].Objects {
				if o.State == model.ObjKept {
					kept = append(kept, o.ID)
				}
			}
			if here := r.host.Inventory().Volumes; strings.Join(kept, " ") != step.kept || len(here) != len(kept)+len(step.as.Volumes) {
				t.Errorf("%s: it keeps %v of %v, want %q", step.what, kept, here, step.kept)
			}
			r.start()
		}
	})
}

func TestKeptNodeGoesWhenItRunsElsewhereAndItsNetworkWithThePermission(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(r.cluster(1, 1))
		for _, step := range []struct {
			as            model.Assignment
			node, network string
		}{
			{model.Assignment{Version: 100}, model.ObjKept, model.ObjKept},
			{model.Assignment{Version: 101, Moved: []string{"res-1/frontend"}}, "absent", model.ObjKept},
			{model.Assignment{Version: 102, Allowed: 102}, "absent", "absent"},
		} {
			step.as.Era, step.as.Discards = 1, true
			r.follow(step.as)
			if node, network := r.peer.stateOf(model.KindNode), r.peer.stateOf(model.KindNetwork); node != step.node || network != step.network {
				t.Errorf("version %d: the node is %s, the network %s", step.as.Version, node, network)
			}
		}
	})
}

func TestWhatAnEarlierReleaseKeptStaysKept(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(model.Assignment{Version: 1, Volumes: blanks("dv-a dv-b")})
		r.end()
		if err := os.WriteFile(filepath.Join(r.dir, KeptFile), []byte(`{"Era":1,"Version":100,"Keys":["network/100","volume/dv-a"]}`), 0o600); err != nil {
			t.Error(err)
		}
		r.start()
		r.follow(model.Assignment{Version: 101, Era: 1, Allowed: 101, Discards: true})
		if here := r.host.Inventory().Volumes; !slices.Equal(here, []string{"dv-a"}) {
			t.Errorf("it has %v", here)
		}
	})
}

func TestNoTransferOverwritesAKeptVolume(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(model.Assignment{Version: 9, Volumes: thesis(1)})
		// The restored state is from the middle of the move that has brought the volume here.
		as := model.Assignment{Version: 100, Era: 1, Discards: true, Transfers: []model.TransferWork{{
			Kind: model.TransferMove, Way: model.WayMirror, Try: 5, From: "h2", To: "h1", Copies: []model.CopyWork{{Source: "dv-a", Target: blanks("dv-a")[0]}},
		}}}
		for _, stage := range []string{model.StageMeasuring, model.StageOpening} {
			as.Version, as.Transfers = as.Version+1, slices.Clone(as.Transfers)
			as.Transfers[0].Stage = stage
			r.follow(as)
			if o := r.peer.last(model.KindVolume); o == nil || o.State != model.ObjKept || o.Label != thesis(1)[0].Label || o.SizeBytes != 1<<20 {
				t.Fatalf("%s: the volume is %+v", stage, o)
			}
		}
		if err := removeVolume("dv-a")(t.Context(), r.agent, nil); err == nil || r.peer.stateOf(model.KindIncoming) != model.ObjFailed {
			t.Errorf("a late removal: %v; the copy is %s", err, r.peer.stateOf(model.KindIncoming))
		}
		for _, discard := range [][]string{{"dv-a"}, nil} {
			as.Version, as.Discard = as.Version+1, discard
			r.follow(as)
			if state := r.peer.stateOf(model.KindIncoming); state != model.ObjReady || r.peer.last(model.KindVolume) != nil {
				t.Errorf("after the volume was discarded the copy is %s, beside %+v", state, r.peer.last(model.KindVolume))
			}
		}
	})
}

func TestSnapshotNeverReturnsToItsSchedule(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		for i, step := range []struct {
			scheduled bool
			label     string
		}{{true, "studio+thesis+0+scheduled"}, {false, "studio+thesis+1"}, {true, "studio+thesis+2"}} {
			volumes := thesis(i)
			volumes[0].Label.Scheduled = step.scheduled
			r.follow(model.Assignment{Version: uint64(i + 1), Volumes: volumes})
			r.await("the label "+step.label, func() bool {
				all, _ := r.host.Volumes().List(t.Context())
				return all[0].Label == step.label
			})
		}
	})
}

func TestVolumeIsServedWhileItsLabelFails(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.host.Fail("Volumes.SetLabel", 1000, hostops.ErrNoSpace)
		r.follow(model.Assignment{Version: 1, Volumes: thesis(0)})
		r.follow(model.Assignment{Version: 2, Volumes: servedTo(1, thesis(0))})
		if o := r.peer.last(model.KindVolume); o.State != model.ObjReady || o.Message != "" || len(r.exports()) != 1 {
			t.Errorf("it is %+v, served as %+v", o, r.exports())
		}
		r.host.Heal("Volumes.SetLabel")
		r.await("the label", func() bool {
			all, _ := r.host.Volumes().List(t.Context())
			return all[0].Label == "studio+thesis+0"
		})
	})
}

func servedTo(generation uint64, v []model.VolumeWork) []model.VolumeWork {
	v[0].Generation, v[0].Access = generation, []model.AccessWork{{Host: "h2", Addr: "192.0.2.2", User: "h2", Secret: secretOf(generation)}}
	return v
}

func TestVolumeIsNeverServedToAnEarlierGeneration(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(model.Assignment{Version: 1, Volumes: servedTo(3, thesis(2))})
		for i, older := range [][]model.VolumeWork{thesis(0), blanks("dv-a")} {
			r.follow(model.Assignment{Version: uint64(100 + i), Era: 1, Volumes: servedTo(1, older)})
			if o := r.peer.last(model.KindVolume); o.State != model.ObjFailed || o.Generation != 3 {
				t.Errorf("it is %+v", o)
			}
		}
	})
}

func TestHostOnlyReportsDuringACensus(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(model.Assignment{Version: 5, Volumes: thesis(2)})
		r.follow(model.Assignment{Version: 100, Era: 1, Discards: true, Census: true, Volumes: blanks("dv-new")})
		said := r.peer.reports[len(r.peer.reports)-1].Objects
		if has := r.host.Inventory().Volumes; !slices.Equal(has, []string{"dv-a"}) || r.peer.stateOf(model.KindVolume) != model.ObjKept {
			t.Errorf("it has %v, and reports %+v", has, said)
		}
	})
}
