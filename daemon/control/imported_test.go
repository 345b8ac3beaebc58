package control_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// importImage has the first host import an image of 3 GiB.
func importImage(r *controltest.Rig, project, name string) {
	recipe := fmt.Sprintf("%s-%s-0123456789abcdef", project, name)
	r.Apply2(fsm.ImageImport{Recipe: recipe, Digest: "sha256-" + recipe[:16], Host: controltest.HostID(0), Name: name, Project: project, DiskBytes: 3 << 30, SizeBytes: 1 << 30})
}

func imageSpec(image string) api.Spec {
	s := controltest.Spec("lab", 1)
	s.Project, s.Image, s.Rolls = "studio", image, nil
	return s
}

func TestABookingSaysWhyAnImportedImageCannotBeUsed(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	refused := func(image, words string) {
		t.Helper()
		var p *api.Problem
		if _, err := r.Control.Reserve(t.Context(), op, imageSpec(image)); !errors.As(err, &p) || !strings.Contains(fmt.Sprint(p.Detail, p.Errors), words) {
			t.Errorf("image %s: %v, want %q", image, err, words)
		}
	}
	importImage(r, "rival", "theirs")
	refused("theirs", "no such image")
	r.Apply2(fsm.ImageImport{Recipe: "0123456789abcdef", Digest: "d", Host: controltest.HostID(0), Name: "large", DiskBytes: 9<<30 + 512})
	refused("large", "at least 10GiB")
	importImage(r, "", "rocky")
	r.Settle()
	img, _ := r.FSM.View().ImportedImage("studio", "rocky")
	for _, host := range r.FSM.View().ImageHosts(img.Recipe) {
		r.Apply2(fsm.HostStatusSet{Host: host, Status: model.HostDead})
	}
	refused("rocky", "no living host has the image rocky")
}

func TestAClusterOfAnImportedImageRunsAndSaysWhatChangesDo(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	importImage(r, "studio", "rocky")
	res, err := r.Control.Reserve(t.Context(), op, imageSpec("rocky"))
	if err != nil {
		t.Fatal(err)
	}
	r.Settle()
	now, _ := r.FSM.View().Reservation(res.ID)
	if !now.Running() || now.Spec.OS != "" || len(r.FSM.View().Images()) != 1 || r.Control.HostKey(now, "compute-0") == "" || r.Control.AccountKey(now, now.Users[0].Name) == nil {
		t.Fatalf("the cluster is %s on %q, with the images %+v", now.State, now.Spec.OS, r.FSM.View().Images())
	}
	p, err := r.Control.PlanChange(t.Context(), op, res.ID, api.Change{Users: []api.User{bob}, Expose: &[]string{"443"}, Workers: map[string]int{"compute": 2}}, "")
	if err != nil || len(p.Fields) != 3 {
		t.Fatalf("the plan is %+v, %v", p, err)
	}
	for _, f := range p.Fields {
		if !strings.Contains(f.Note, "restarted") {
			t.Errorf("the note on %s is %q", f.Field, f.Note)
		}
	}
	var refusal *api.Problem
	if _, err := r.Control.PlanChange(t.Context(), op, res.ID, api.Change{Rolls: &[]string{"slurm"}}, ""); !errors.As(err, &refusal) || refusal.Code != api.CodeInvalid {
		t.Errorf("other rolls: %v", err)
	}
}

func TestAnOfferForAnImportedImageBooksThatImage(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	importImage(r, "studio", "rocky")
	list, err := r.Control.Offers(t.Context(), spenderAna, api.OfferRequest{Spec: imageSpec("rocky"), Hold: "1m"})
	if err != nil {
		t.Fatal(err)
	}
	img, _ := r.FSM.View().ImportedImage("studio", "rocky")
	if res, err := r.Control.TakeOffer(t.Context(), spenderAna, list.Items[0].ID, ""); err != nil || res.Recipes[api.FrontendName] != img.Recipe {
		t.Errorf("%+v, %v", res, err)
	}
}

// importFor imports an image for all that is named after its firmware.
func importFor(r *controltest.Rig, f api.Firmware) {
	recipe := string(f) + "-0123456789abcdef"
	r.Apply2(fsm.ImageImport{Recipe: recipe, Digest: "sha256-" + recipe[:16], Host: controltest.HostID(0), Name: string(f), DiskBytes: 1 << 30, Firmware: f})
}

func TestNodesOfAnImageForUEFIComeOnlyToHostsThatHaveIt(t *testing.T) {
	lead(t, controltest.Options{Hosts: 4, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		importFor(r, api.FirmwareUEFI)
		spec := imageSpec("uefi")
		refusedFor(t, tryReserve(t, r, spec), "UEFI", "ovmf")
		equip(r, 1, func(h *model.Host) { h.UEFI = true }) // it is no gateway
		refusedFor(t, tryReserve(t, r, spec), "UEFI")
		equip(r, 3, func(h *model.Host) { h.UEFI = true })
		spec.Workers[0].Count = 8
		refusedFor(t, tryReserve(t, r, spec))
		spec.Workers[0].Count = 2
		id := reserve(t, r, spec).ID
		leaderLooks()
		r.Settle()
		mustChange(t, r, id, api.Change{Workers: map[string]int{"compute": 7}})
		r.Settle()
		for _, n := range get(t, r, id).Nodes {
			if h, _ := r.FSM.View().Host(n.Host); !h.UEFI || !n.UEFI {
				t.Errorf("%s is on %s, with UEFI %v", n.Name, h.Name, n.UEFI)
			}
		}
		if nodes := r.FSM.View().AssignmentFor(controltest.HostID(1)).Nodes; len(nodes) == 0 || !nodes[0].UEFI {
			t.Errorf("the host is to start %+v", nodes)
		}
	})
}

func TestAnOfferOfAnImportedImageIsTakenAndChanged(t *testing.T) {
	lead(t, controltest.Options{CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		importFor(r, api.FirmwareUEFI)
		equip(r, 0, func(h *model.Host) { h.UEFI = true })
		spec := imageSpec("uefi")
		spec.Slot = at(time.Hour, "1h")
		list, err := r.Control.Offers(t.Context(), op, api.OfferRequest{Spec: spec})
		if err != nil || len(list.Items) == 0 {
			t.Fatalf("%+v, %v", list, err)
		}
		res, err := r.Control.TakeOffer(t.Context(), caller.Caller{Project: "studio", Token: "op"}, list.Items[0].ID, "")
		if err != nil {
			t.Fatal(err)
		}
		mustChange(t, r, res.ID, api.Change{Workers: map[string]int{"compute": 3}})
		if got := get(t, r, res.ID); !got.NeedsUEFI() || workerHosts(got) != "0 0 0" {
			t.Errorf("the nodes are %+v", got.Nodes)
		}
	})
}

func TestWorkersWithDevicesNeedAnImageThatBootsByUEFI(t *testing.T) {
	withGPUs(t, func(t *testing.T, r *controltest.Rig) {
		importFor(r, api.FirmwareBIOS)
		importFor(r, api.FirmwareBoth)
		plain := reserve(t, r, imageSpec("bios"))
		_, added := change(t, r, plain.ID, api.Change{AddGroups: []api.WorkerGroup{{Name: "gpu", Count: 1, Devices: "a100=1"}}})
		spec := imageSpec("bios")
		spec.Name, spec.Workers[0].Devices = "train", "a100=1"
		for _, err := range []error{added, tryReserve(t, r, spec)} {
			if p := problem(t, err, api.CodeInvalid); !strings.Contains(fmt.Sprint(p.Errors), "boots only by BIOS") {
				t.Errorf("%v", p)
			}
		}
		spec.Image = "both"
		reserve(t, r, spec)
	})
}
