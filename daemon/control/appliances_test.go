package control_test

import (
	"errors"
	"slices"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestScratchLiesOnAsManyStorageHostsAsThereAre(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	refused := func(err error) {
		t.Helper()
		if p, ok := errors.AsType[*api.Problem](err); !ok || len(p.Errors) != 1 || p.Errors[0].Field != "scratch.over" {
			t.Errorf("over three of two storage hosts: %v", err)
		}
	}
	spec := controltest.Spec("lab", 1)
	spec.Scratch = &api.Scratch{Size: 200 * api.GiB, Over: 3}
	_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
	refused(err)
	spec.Scratch.Over, spec.Frontend.Disk = 2, 512*api.GiB // the other host stays the emptier one
	res := reserve(t, r, spec)
	if res.Nodes[2].Storage == res.Nodes[3].Storage || !slices.Contains(res.Rolls, "scratch@1.2") {
		t.Errorf("rolls %v, nodes %+v", res.Rolls, res.Nodes)
	}
	r.Settle()
	_, err = change(t, r, res.ID, api.Change{Workers: map[string]int{"scratch": 3}})
	refused(err)
}

func TestOfferOfFewerWorkersKeepsTheDataNodes(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 100)
	spec.Scratch = &api.Scratch{Size: 200 * api.GiB, Over: 2}
	spec.Frontend.CPUs = 1
	list := offers(t, r, api.OfferRequest{Spec: spec, WorkersMin: 1})
	if len(list.Items) != 1 || list.Items[0].Workers != 45 {
		t.Errorf("48 cores have room for 45 workers beside a frontend and two data nodes; offered: %+v", list.Items)
	}
}

func TestWorkersInstallTheImageThatTheirFrontendWasStartedWith(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Workers[0].Boot = api.BootNetwork
	res := reserve(t, r, spec)
	r.Settle()
	step(t, r)
	first, _ := r.FSM.View().Image(res.Recipes["worker"])
	if _, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: spec.AllRolls(), Fresh: true}); err != nil {
		t.Fatal(err)
	}
	r.Settle()
	if e := r.FSM.View().Editions(first.Recipe); len(e) != 1 || e[0].Digest == "" {
		t.Fatalf("later editions: %+v", e)
	}
	mustChange(t, r, res.ID, api.Change{Workers: map[string]int{"compute": 2}})
	r.Settle()
	disks := 0
	for i := range 3 {
		a := r.FSM.View().AssignmentFor(controltest.HostID(i))
		for _, v := range a.Volumes {
			if disks++; v.Empty != (v.Node != api.FrontendName) {
				t.Errorf("the disk of %s is empty: %v", v.Node, v.Empty)
			}
		}
		for _, n := range a.Nodes {
			if n.Frontend && !slices.Equal(n.Serves, []string{first.Digest}) || !n.Frontend && n.ImageDigest != first.Digest {
				t.Errorf("%s boots %s and serves %v; the workers' image is %s", n.Node, n.ImageDigest, n.Serves, first.Digest)
			}
		}
	}
	if disks != 4 {
		t.Errorf("%d disks", disks)
	}
}
