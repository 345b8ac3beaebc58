package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// An operator retires a storage host: he hears of its disks before he stops it, and their owner afterwards.
func TestDisksOfAHostAreListedBeforeTheyAreLostAndToldAfter(t *testing.T) {
	m := newMailbox()
	lead(t, controltest.Options{Hosts: 4, Notifier: m}, func(t *testing.T, r *controltest.Rig) {
		who, spec := caller.Caller{Name: "op"}, controltest.Spec("lab", 8)
		data, err := r.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Name: "course", Project: spec.Project, Size: 1 << 30})
		if err != nil {
			t.Fatal(err)
		}
		spec.Notify, spec.Volumes = &api.Notify{Mail: "alice@example.org"}, []api.VolumeMount{{Name: "course", Mount: "/data"}}
		res := reserve(t, r, spec)
		for range 3 {
			time.Sleep(30 * time.Second)
			r.Settle()
		}
		var disks []string
		for _, n := range booked(t, r, res.ID).Nodes {
			if n.Storage == data.Host {
				disks = append(disks, n.Name)
			}
		}
		if len(disks) < 2 {
			t.Fatalf("the host of the data volume has the disks of %q: this test shows too little", disks)
		}

		for _, other := range r.FSM.View().Hosts() { // so the disks have nowhere to go
			if other.ID != data.Host {
				r.Apply(fsm.HostCordon{Host: other.ID, Reason: "full", By: "op"})
			}
		}
		if err := r.Control.Drain(t.Context(), who, data.Host, api.DrainRequest{Reason: "retire"}); err != nil {
			t.Fatal(err)
		}
		for range 10 {
			r.Settle()
			time.Sleep(2 * time.Second)
		}
		h, _ := r.FSM.View().Host(data.Host)
		d := r.Control.DrainOf(h)
		if d.State == api.DrainDone || !d.Blocked || len(d.Disks) != 2 || d.Disks[0].Name != "course" || !slices.Equal(d.Disks[1].Nodes, disks) || d.Disks[1].Until.Before(res.End) {
			t.Errorf("the drain says %+v", d)
		}
		if loss, err := r.Control.Loss(t.Context(), h.ID, api.ForgetRequest{}); err != nil || !loss.Alive || len(loss.Volumes) != 1 || !slices.Equal(loss.Reservations[0].Disks, disks) {
			t.Errorf("of the living host would be lost %+v, %v", loss, err)
		}

		r.Gossip.Set(h.ID, model.HostDead)
		time.Sleep(time.Minute)
		if _, err := r.Control.Forget(t.Context(), who, h.ID, api.ForgetRequest{}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		lost := map[string][]int{} // how many losses each message names
		for _, x := range m.got {
			if strings.HasSuffix(x.Kind, "lost") {
				lost[x.Kind] = append(lost[x.Kind], strings.Count(x.Text, " is lost"))
			}
		}
		if !slices.Equal(lost["node.disk_lost"], []int{len(disks)}) || !slices.Equal(lost["volume.lost"], []int{1}) {
			t.Errorf("the owner was told of these losses: %v, want one message of %d disks and one of the volume", lost, len(disks))
		}
	})
}

func TestOwnerIsToldOnceOfNodesThatAHostHasCutOff(t *testing.T) {
	m := newMailbox()
	lead(t, controltest.Options{Hosts: 1, Notifier: m}, func(t *testing.T, r *controltest.Rig) {
		spec := controltest.Spec("lab", 2)
		spec.Notify = &api.Notify{Mail: "alice@example.org"}
		reserve(t, r, spec)
		r.Settle()
		for i, why := range []string{"at noon", "at noon", "at night"} {
			r.ReportNodes(func(o *model.Object) { o.CutOff, o.Message = why, fmt.Sprint("report ", i) })
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		var nodes []int // that each message names
		for _, x := range m.got {
			if x.Kind == "node.cut_off" {
				nodes = append(nodes, strings.Count(x.Text, " was cut off at n"))
			}
		}
		if !slices.Equal(nodes, []int{3, 3}) {
			t.Errorf("the owner's messages name %v nodes, want all three for each of two occasions", nodes)
		}
	})
}

func TestLossOfAPrivateHomeIsToldToItsPersonAndNotToItsLastCluster(t *testing.T) {
	m := newMailbox()
	inAttic(t, controltest.Options{Notifier: m}, func(t *testing.T, s *attic) {
		home := granted(s.Control.CreateVolume(t.Context(), s.ana, api.VolumeRequest{Name: "home-ana", Size: api.GiB, Home: true}))(t)
		s.pass(time.Minute)
		spec := controltest.Spec("lab", 1)
		spec.Notify, spec.Volumes = &api.Notify{Mail: "bob@example.org"}, []api.VolumeMount{{Name: "home-ana", Mount: "/data"}}
		lab := granted(s.Control.Reserve(t.Context(), op, spec))(t)
		s.pass(5 * time.Minute)
		granted(s.Control.Release(t.Context(), op, lab.ID))(t)
		s.pass(5 * time.Minute)
		store := home.Location().Server()
		s.Gossip.Set(store, model.HostDead)
		time.Sleep(time.Minute)
		granted(s.Control.Forget(t.Context(), op, store, api.ForgetRequest{}))(t)
		time.Sleep(time.Minute)
		synctest.Wait()
		var receivers []string
		for _, x := range m.got {
			if x.Kind == "volume.lost" && strings.Contains(x.Text, "home-ana") { // the store had another volume, too
				receivers = append(receivers, x.Mail)
			}
		}
		if !slices.Equal(receivers, []string{"ana@example.org"}) {
			t.Errorf("the loss is told to %q", receivers)
		}
	})
}
