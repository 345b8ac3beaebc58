package control_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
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
