package control_test

import (
	"context"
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
	"vcn/rolls"
)

var studio = caller.Caller{Token: "t", Name: "studio's token", Project: "studio", Grants: memberOf("studio")}

// leaderLooks lets the leader look at the images.
func leaderLooks() {
	time.Sleep(5 * time.Second)
	synctest.Wait()
}

// buildsAssigned counts the builds that hosts are told to do.
func buildsAssigned(r *controltest.Rig) (n int) {
	v := r.FSM.View()
	for _, h := range v.Hosts() {
		for _, w := range v.AssignmentFor(h.ID).Images {
			if w.Build {
				n++
			}
		}
	}
	return n
}

func TestABuildEndsWithTheLastWhoNeedsIt(t *testing.T) {
	lead(t, controltest.Options{Packages: archive{"make", "gfortran"}}, func(t *testing.T, r *controltest.Rig) {
		expect := func(when string, want int) {
			t.Helper()
			if leaderLooks(); buildsAssigned(r) != want || len(r.FSM.View().Images()) != want {
				t.Fatalf("%s: %d builds of %d images, want %d", when, buildsAssigned(r), len(r.FSM.View().Images()), want)
			}
		}
		giveUp := func(id string) {
			if _, err := r.Control.Release(t.Context(), op, id); err != nil {
				t.Fatal(err)
			}
		}
		one, two := reserve(t, r, withPackages("one", "make")), reserve(t, r, withPackages("two", "make"))
		giveUp(one.ID)
		expect("one of two is released", 2)
		mustChange(t, r, two.ID, api.Change{Packages: &[]string{"gfortran"}})
		expect("the other wants other packages", 2)
		giveUp(two.ID)
		expect("both are released", 0)
		three := reserve(t, r, withPackages("three", "make"))
		if _, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Packages: []string{"make"}, Appliances: []string{"worker"}}); err != nil {
			t.Fatal(err)
		}
		giveUp(three.ID)
		expect("an operator has asked for one image", 1)
	})
}

const typo = "./post.sh: 4: mkdri: not found"

// failForGood has the builders of all images report a lasting failure.
func failForGood(r *controltest.Rig) {
	for _, i := range r.FSM.View().Images() {
		if i.Builder != "" {
			r.Apply(fsm.HostReport{Host: i.Builder, Objects: []model.Object{{Kind: model.KindImage, ID: i.Recipe, State: model.ObjFailed, Lasting: true, Message: typo + "\nbefore that: much"}}})
		}
	}
}

func withRoll(name, roll string, slot api.Slot) api.Spec {
	s := specAt(name, 1, slot)
	s.Rolls = []string{roll}
	return s
}

func TestALastingFailureIsToldAtOnceAndNotTriedAgain(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		addRollOf(t, r, studio, "studio-tools", "1", "")
		now := reserve(t, r, withRoll("now", "studio-tools", api.Slot{Start: api.StartAsap, For: "1h"}))
		later, left := reserve(t, r, withRoll("later", "studio-tools", at(5*time.Hour, "1h"))), reserve(t, r, withRoll("left", "studio-tools", at(time.Hour, "1h")))
		failForGood(r)
		leaderLooks()
		if got := booked(t, r, now.ID); got.Outcome != api.StateFailed || !strings.HasPrefix(got.Message, typo) || len(got.Message) > 100 {
			t.Errorf("the one that was being provisioned is to be %q: %s", got.Outcome, got.Message)
		}
		told := slices.ContainsFunc(r.FSM.View().Events(0, 100, later.ID), func(e model.Event) bool {
			return e.Kind == "reservation.image_failed" && strings.Contains(e.Message(), typo)
		})
		if got := booked(t, r, later.ID); got.State != api.StateBooked || !told {
			t.Errorf("the one that has not begun is %s; told: %t", got.State, told)
		}
		_, err := r.Control.DryRun(t.Context(), studio, withRoll("again", "studio-tools", at(time.Hour, "1h")))
		if p := problem(t, err, api.CodeConflict); !strings.HasPrefix(p.Detail, typo) {
			t.Errorf("another booking is refused with %+v", p)
		}
		mustChange(t, r, later.ID, api.Change{Extend: new("1h")})
		time.Sleep(time.Hour)
		synctest.Wait()
		if got := booked(t, r, left.ID); got.Outcome != api.StateFailed || buildsAssigned(r) != 0 {
			t.Errorf("at its start the unchanged one is to be %q, with %d builds", got.Outcome, buildsAssigned(r))
		}
		addRollOf(t, r, studio, "studio-tools", "2", "")
		if mustChange(t, r, later.ID, api.Change{Rolls: &[]string{"studio-tools@2"}}); buildsAssigned(r) != 2 {
			t.Errorf("a corrected roll makes %d builds", buildsAssigned(r))
		}
		if _, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"studio-tools@1"}}); err != nil || buildsAssigned(r) != 4 {
			t.Errorf("an operator's request makes %d builds in all: %v", buildsAssigned(r), err)
		}
	})
}

// source is a package source with these names beside those of the rolls that come with vcn.
type source []string

func (s *source) Check(_ context.Context, r rolls.Recipe) (out []rolls.PackageProblem, _ error) {
	for _, e := range r.Packages() {
		if (e.Roll == nil || e.Roll.Project != "" || e.Roll.Name == "studio-tools") && !slices.Contains(*s, e.Name) {
			out = append(out, rolls.PackageProblem{Name: e.Name, Roll: e.Roll, Detail: "no such package: " + e.Name, Want: "perhaps povray-includes"})
		}
	}
	return out, nil
}

func TestAnUnknownPackageOfARollIsRefused(t *testing.T) {
	known := source{"povray"}
	r := controltest.New(t, controltest.Options{Packages: &known})
	_, err := r.Control.AddRoll(t.Context(), studio, rollOf(t, "studio-tools", "1", "packages: [povray, povray-include]"))
	if e := problem(t, err, api.CodeInvalid).Errors; len(e) != 1 || e[0].Field != "roll.yaml: apply.*.packages[1]" || e[0].Want != "perhaps povray-includes" {
		t.Errorf("the roll is refused with %+v", e)
	}
	addRollOf(t, r, studio, "studio-tools", "1", "packages: [povray]")
	known = nil
	_, err = r.Control.DryRun(t.Context(), studio, withRoll("lab", "studio-tools", at(time.Hour, "1h")))
	if p := problem(t, err, api.CodeInvalid); p.Detail != "no such package: povray" || p.Errors[0].Value != "studio-tools@1" {
		t.Errorf("the booking is refused with %+v", p)
	}
}

func TestARollAmongPackagesIsNamedAsOne(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive{"slurm"}})
	for _, name := range []string{"slurm", "python"} {
		spec := withPackages("lab", name)
		spec.Rolls = nil
		_, err := r.Control.DryRun(t.Context(), op, spec)
		if e := problem(t, err, api.CodeInvalid).Errors; !strings.Contains(e[0].Want, "--rolls "+name) {
			t.Errorf("%s is refused with %+v", name, e)
		}
	}
	reserve(t, r, withPackages("both", "slurm"))
}

func TestPackagesThatDoNotFitTheDisksAreRefused(t *testing.T) {
	installed := func(context.Context, rolls.Recipe) (int64, error) { return int64(7 * api.GiB), nil }
	r := controltest.New(t, controltest.Options{Packages: archive{"texlive-full"}, Installed: installed})
	spec := withPackages("lab", "texlive-full")
	refused := func(err error, fields int) {
		t.Helper()
		if e := problem(t, err, api.CodeInvalid).Errors; len(e) != fields || !strings.HasPrefix(e[0].Want, "at least 10GiB") {
			t.Errorf("refused with %+v", e)
		}
	}
	_, err := r.Control.DryRun(t.Context(), op, spec)
	refused(err, 2)
	spec.Frontend.Disk, spec.Workers[0].Disk = 10*api.GiB, 10*api.GiB
	_, err = change(t, r, reserve(t, r, spec).ID, api.Change{Shapes: map[string]api.NodeShape{"compute": {Disk: 8 * api.GiB}}})
	refused(err, 1)
}
