package control_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

func workerWith(packages ...string) api.ImageRequest {
	return api.ImageRequest{Rolls: []string{"slurm"}, Packages: packages, Appliances: []string{"worker"}}
}

// tried has studio try an image and its builder report it, and returns its recipe.
func tried(t *testing.T, r *controltest.Rig, req api.ImageRequest) string {
	t.Helper()
	time.Sleep(time.Second)
	recipes, err := r.Control.TryImages(t.Context(), "studio", req)
	if err != nil {
		t.Fatal(err)
	}
	if img, _ := r.FSM.View().Image(recipes[0]); img.Builder != "" {
		r.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{{Kind: model.KindImage, ID: img.Recipe, State: model.ObjReady, Digest: "d" + img.Recipe}}})
	}
	return recipes[0]
}

func TestTriedImagesGoUnlessSomebodyUsesThem(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		kept := func(recipe string) bool {
			img, ok := r.FSM.View().Image(recipe)
			return ok && !img.Retired
		}
		first, booked, operators := tried(t, r, workerWith("first")), tried(t, r, workerWith("booked")), tried(t, r, workerWith("operators"))
		spec := specAt("lab", 1, at(20*24*time.Hour, "1h"))
		spec.Rolls, spec.Packages = []string{"slurm"}, []string{"booked"}
		reserve(t, r, spec)
		if _, err := r.Control.WantImages(t.Context(), workerWith("operators")); err != nil {
			t.Fatal(err)
		}
		var last string
		for i := range model.TrialsKept {
			if i == model.TrialsKept-2 && !kept(first) {
				t.Errorf("the first image is gone after %d later ones", i+1)
			}
			last = tried(t, r, workerWith(fmt.Sprint("package", i)))
		}
		if kept(first) || !kept(booked) || !kept(operators) || !kept(last) {
			t.Errorf("after many trials are kept: the first %t, the booked %t, the operator's %t, the last %t", kept(first), kept(booked), kept(operators), kept(last))
		}
		later := r.FSM.View().Clock().Add(model.TrialLife + time.Minute)
		for recipe, want := range map[string]bool{last: true, booked: false, operators: false} {
			if img, _ := r.FSM.View().Image(recipe); r.FSM.View().ImageRetires(img, later) != want {
				t.Errorf("after a week the image with %s goes: %t", img.Packages, !want)
			}
		}
	})
}

func TestTrialsAreBounded(t *testing.T) {
	installed := func(_ context.Context, r rolls.Recipe) (int64, error) {
		return int64(len(r.Extra)) * int64(10*api.GiB), nil
	}
	r := controltest.New(t, controltest.Options{Installed: installed})
	refused := func(req api.ImageRequest, code api.Code, want string) {
		t.Helper()
		_, err := r.Control.TryImages(t.Context(), "studio", req)
		if p := problem(t, err, code); !strings.Contains(p.Detail, want) {
			t.Errorf("%+v is refused with %+v, want %q", req, p, want)
		}
	}
	refused(workerWith("one", "two"), api.CodeConflict, "at most 16GiB")
	refused(api.ImageRequest{Rolls: []string{"slurm"}, Fresh: true}, api.CodeInvalid, "only an operator")
	for i := range model.BuildsMax {
		if _, err := r.Control.TryImages(t.Context(), "studio", workerWith(fmt.Sprint("package", i))); err != nil {
			t.Fatal(err)
		}
	}
	refused(workerWith("more"), api.CodeConflict, "too many image builds")
	if img := r.FSM.View().Images()[0]; img.Project != "studio" {
		t.Errorf("an image is built in the turn of %q", img.Project)
	}
}

// bySystem has these packages on each system, beside those of the rolls that come with vcn.
type bySystem map[rolls.System]source

func (b bySystem) Check(ctx context.Context, r rolls.Recipe) ([]rolls.PackageProblem, error) {
	s := b[r.System]
	return s.Check(ctx, r)
}

func rollWithKey(t *testing.T, name, fields string) []byte {
	t.Helper()
	b, err := rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte("name: " + name + "\nversion: \"1\"\ndescription: for tests\n" + fields)},
		"key.asc": {Data: []byte("-----BEGIN PGP PUBLIC KEY BLOCK-----\n")}}, ".")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestARollsPackagesAreCheckedOnEachSystemThatItClaims(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: bySystem{rolls.Debian12: {"old", "both"}, rolls.Debian13: {"new", "both"}}})
	for fields, want := range map[string]string{
		"apply: {worker: {packages: [both], packagesOn: {debian-12: [old], debian-13: [new]}}}": "[]",
		"systems: [debian-13]\napply: {worker: {packages: [new]}}":                              "[]",
		"apply: {worker: {packages: [new]}}":                                                    "packages[0]: \"new\": want perhaps povray-includes (on debian-12)",
		"apply: {worker: {packagesOn: {debian-13: [both, old]}}}":                               "apply.worker.packagesOn.debian-13[1]",
		"apply: {frontend: {kernel: linux}}":                                                    "apply.frontend.kernel",
		"apply: {worker: {packages: [old]}}":                                                    "[Only clusters of debian-12 can have it",
		"apply: {workers: {}}":                                                                  "Did you mean worker?]",
		"requires: [absent]\napply: {worker: {packages: [typo]}}":                               "[Its packages are not checked, because it requires absent",
	} {
		roll, err := r.Control.CheckRoll(t.Context(), studio, rollWithKey(t, "studio-tools", fields))
		got := fmt.Sprint(roll.Notes)
		if err != nil {
			got = problem(t, err, api.CodeInvalid).Errors[0].Error()
		}
		if !strings.Contains(got, want) || want[0] == '[' && err != nil {
			t.Errorf("%s: %s, want %s", fields, got, want)
		}
	}
	if n := len(r.FSM.View().AddedRolls()); n > 0 {
		t.Errorf("the checks have added %d rolls", n)
	}
}

func TestARollWithASourceForOneSystemIsToldToNameThatSystem(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: bySystem{rolls.Debian12: {"both"}, rolls.Debian13: {"both"}}})
	const source = "sources: [{url: \"https://vendor.example\", suites: {debian-13: ./}, key: key.asc}]\n"
	check := func(fields string) error {
		_, err := r.Control.CheckRoll(t.Context(), op, rollWithKey(t, "studio-tools", source+fields))
		return err
	}
	got := problem(t, check("apply: {worker: {packages: [driver]}}"), api.CodeInvalid).Errors[0].Want
	if !strings.HasSuffix(got, `only for debian-13, add "systems: [debian-13]"`) {
		t.Errorf("the refusal wants %s", got)
	}
	if err := check("systems: [debian-13]\napply: {worker: {packages: [driver]}}"); err != nil {
		t.Errorf("after the advice: %v", err)
	}
	if err := check("apply: {worker: {packages: [both]}}"); err != nil {
		t.Errorf("with a package that Debian 12 has itself: %v", err)
	}
}

func TestOnlyAnOperatorsRollHasASource(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: &source{}})
	const vendor = "sources: [{url: \"https://vendor.example\", suites: {debian-12: ./, debian-13: ./}, key: key.asc}]\napply: {worker: {packages: [driver]}}"
	_, err := r.Control.AddRoll(t.Context(), studio, rollWithKey(t, "studio-vendor", vendor))
	if p := problem(t, err, api.CodeInvalid); p.Errors[0].Field != "roll.yaml: sources" || !strings.Contains(p.Errors[0].Want, "requires") {
		t.Errorf("a project's is refused with %+v", p)
	}
	added, err := r.Control.AddRoll(t.Context(), op, rollWithKey(t, "vendor", vendor))
	if err != nil || len(added.Sources) != 2 || len(added.Notes) != 2 || !strings.Contains(added.Notes[0], "only a build reads the source") {
		t.Errorf("an operator's is %+v: %v", added, err)
	}
	if _, err := r.Control.AddRoll(t.Context(), studio, rollWithKey(t, "studio-tools", "requires: [vendor]\napply: {worker: {packages: [toolkit]}}")); err != nil {
		t.Fatalf("a project's roll with a package of that source: %v", err)
	}
	reserve(t, r, withRoll("lab", "studio-tools", at(time.Hour, "1h")))
}
