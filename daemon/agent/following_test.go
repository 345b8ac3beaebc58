package agent

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// reported returns the objects of a kind that the host has reported, from an assignment on.
func (r *rig) reported(kind string, from uint64) (all []model.Object) {
	r.peer.mu.Lock()
	defer r.peer.mu.Unlock()
	for _, rep := range r.peer.reports {
		for _, o := range rep.Objects {
			if rep.Applied >= from && o.Kind == kind {
				all = append(all, o)
			}
		}
	}
	return slices.Compact(all)
}

func TestNodeIsBehindInEachReportUntilItHasTheChange(t *testing.T) {
	for name, c := range map[string]struct {
		exit int
		want []string
	}{
		"a program that fails": {1, []string{api.ConfigUpdating, api.ConfigUpdating, api.ConfigFailed, ""}},
		"a node that is busy":  {guestapi.ExitBusy, []string{api.ConfigUpdating, api.ConfigUpdating, ""}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := readyRig(t)
				defer r.end()
				var tries atomic.Int32
				r.host.Handle(liveProgram, func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
					time.Sleep(time.Second)
					if tries.Add(1) < 10 {
						return hostops.GuestResult{Exit: c.exit, Stderr: []byte("no room")}
					}
					return hostops.GuestResult{}
				})
				r.peer.set(r.grown(2, 1, 1))
				pass(time.Hour)
				var got []string // the tries make no reports of their own
				for _, o := range r.reported(model.KindNode, 2) {
					got = append(got, o.Config)
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("reported %+v, want %q", r.reported(model.KindNode, 2), c.want)
				}
			})
		})
	}
}

func TestQuestionThatANewerChangeEndsIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := drainRig(t)
		defer r.end()
		r.peer.set(r.draining(3, "compute-1", "compute-2"))
		r.await("an answer", func() bool { return r.drained("compute-1").State == model.ObjReady })
		r.host.Delay("Guests.Run", 2, 20*time.Second)
		pass(2 * drainEvery)
		as := r.draining(4, "compute-1") // compute-2 has left
		c := as.Clusters[res]
		c.Nodes = c.Nodes[:3]
		as.Clusters[res] = c
		r.peer.set(as)
		pass(time.Minute)
		for _, o := range r.reported(model.KindDrain, 4) {
			if strings.Contains(o.Message, "cancel") {
				t.Errorf("people read %q", o.Message)
			}
		}
		if o := r.drained("compute-1"); o.State != model.ObjReady {
			t.Errorf("in the end: %+v", o)
		}
	})
}

func TestUpdateThatFailsDoesNotHoldUpADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := drainRig(t)
		defer r.end()
		r.host.Handle(liveProgram, func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
			return hostops.GuestResult{Exit: 1}
		})
		r.host.Delay("Guests.Run", -1, 2*time.Second)
		as := r.draining(3, "compute-1")
		c := as.Clusters[res]
		c.Nodes = r.grown(3, 1, 4).Clusters[res].Nodes
		as.Clusters[res] = c
		r.peer.set(as)
		r.await("the scheduler's answer", func() bool { return r.drained("compute-1").State == model.ObjReady })
	})
}

func TestUsersAreToldBeforeTheirNodeStops(t *testing.T) {
	for name, end := range map[string]func(as *model.Assignment){
		"released": func(as *model.Assignment) { as.Nodes, as.Clusters = nil, nil },
		"parked":   func(as *model.Assignment) { as.Nodes[0].Stop = true },
	} {
		for _, hangs := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					r := readyRig(t)
					defer r.end()
					pass(time.Minute)
					r.host.Delay("Guests.Run", 1, map[bool]time.Duration{false: 2 * time.Second, true: time.Hour}[hangs])
					as := r.cluster(2, 1)
					end(&as)
					as.Farewells = []model.FarewellWork{{Reservation: res, Node: "frontend", Generation: 1, Notices: []model.NoticeWork{{ID: "end", Text: "it ends"}}}}
					r.peer.set(as)
					pass(time.Second)
					if !r.host.Speaks(hostops.LeasedNode{Reservation: res, Node: "frontend", Generation: 1}) {
						t.Error("its users cannot hear it")
					}
					pass(farewellMax + 5*time.Second)
					if d, err := r.host.Domains().List(t.Context()); err != nil || len(d) > 0 {
						t.Errorf("it is still there: %+v, %v", d, err)
					}
					if now, told := r.host.Notices(res, "frontend"); !hangs && (len(now) > 0 || !slices.Equal(told, []string{"end"})) {
						t.Errorf("it has told %v, and would show %v when it is back", told, now)
					}
				})
			})
		}
	}
}

func TestNodeThatComesBackLosesOldNoticesAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		r.peer.set(r.telling(2, "end-10m"))
		pass(time.Minute)
		r.peer.set(model.Assignment{Version: 3, Host: "h1"})
		pass(time.Minute)
		r.peer.set(r.cluster(4, 2))
		r.await("the node", func() bool { return r.node().State == model.ObjReady })
		pass(time.Second)
		if now, _ := r.host.Notices(res, "frontend"); len(now) > 0 {
			t.Errorf("it shows %v", now)
		}
	})
}
