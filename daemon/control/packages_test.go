package control_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// archive is a package source with these names. Nil knows nothing.
type archive []string

func (a archive) Check(_ context.Context, r rolls.Recipe) (out []rolls.PackageProblem, err error) {
	if a == nil {
		return nil, errors.New("it has no lists")
	}
	for _, n := range r.Extra {
		if !slices.Contains(a, n) {
			out = append(out, rolls.PackageProblem{Name: n, Detail: "no such package: " + n, Want: "another"})
		}
	}
	return out, nil
}

func withPackages(name string, packages ...string) api.Spec {
	s := specAt(name, 1, at(5*time.Hour, "4h"))
	s.Packages = packages
	return s
}

func TestTheSamePackagesShareAnImage(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive{"gfortran", "python3-numpy"}})
	one := reserve(t, r, withPackages("one", "gfortran", "python3-numpy"))
	two := reserve(t, r, withPackages("two", "python3-numpy", "gfortran"))
	plain := reserve(t, r, withPackages("plain"))
	if !maps.Equal(one.Recipes, two.Recipes) {
		t.Errorf("the order of packages makes other images: %v, %v", one.Recipes, two.Recipes)
	}
	if one.Recipes["worker"] == plain.Recipes["worker"] {
		t.Error("a cluster without packages has the image of one with them")
	}
	for recipe, want := range map[string]string{one.Recipes["frontend"]: "gfortran python3-numpy", plain.Recipes["frontend"]: ""} {
		img, ok := r.FSM.View().Image(recipe)
		if got := strings.Join(img.Packages, " "); !ok || got != want {
			t.Errorf("the image is to have packages %q, want %q", got, want)
		}
	}
}

func TestHostsMakeTheRecipeThatWasBooked(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive{"gfortran"}})
	spec := controltest.Spec("lab", 2)
	spec.Packages = []string{"gfortran"}
	res := reserve(t, r, spec)
	built, seeded := 0, 0
	for _, h := range r.FSM.View().Hosts() {
		as := r.FSM.View().AssignmentFor(h.ID)
		for _, w := range as.Images {
			recipe, err := r.Catalog.Resolve(w.Rolls, w.Appliance)
			if err != nil || recipe.With(w.Packages).Digest() != w.Recipe {
				t.Errorf("host %s would build another image than %+v: %v", h.Name, w, err)
			}
			built++
		}
		for _, c := range as.Clusters {
			recipe, err := r.Catalog.Resolve(c.Rolls, "worker")
			if err != nil || recipe.With(c.Packages).Digest() != res.Recipes["worker"] {
				t.Errorf("host %s would not know the image of its nodes: %v", h.Name, err)
			}
			seeded++
		}
	}
	if built == 0 || seeded == 0 {
		t.Errorf("%d images and %d clusters were looked at", built, seeded)
	}
}

func TestUnknownPackagesAreRefusedBeforeAnythingIsBooked(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive{"gfortran"}})
	kept := reserve(t, r, withPackages("kept"))
	before := r.FSM.View().Index()
	refused := func(what string, err error) {
		t.Helper()
		p := problem(t, err, api.CodeInvalid)
		if len(p.Errors) != 1 || p.Errors[0].Field != "packages[1]" || !strings.Contains(p.Detail, "no such package: gfortan") {
			t.Errorf("%s: %+v", what, p)
		}
	}
	wrong := []string{"gfortran", "gfortan"}
	_, err := r.Control.Reserve(t.Context(), caller.Caller{}, withPackages("lab", wrong...))
	refused("reserve", err)
	_, err = r.Control.DryRun(t.Context(), caller.Caller{}, withPackages("lab", wrong...))
	refused("dry run", err)
	_, err = change(t, r, kept.ID, api.Change{Packages: &wrong})
	refused("change", err)
	_, err = r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Packages: wrong})
	refused("images", err)
	if now := r.FSM.View().Index(); now != before {
		t.Errorf("the state is at %d, was at %d", now, before)
	}
}

func TestThePlanSaysWhenPackagesWereNotChecked(t *testing.T) {
	for name, o := range map[string]controltest.Options{"no lists": {Packages: archive(nil)}, "no archive": {}} {
		r := controltest.New(t, o)
		for _, packages := range [][]string{nil, {"gfortran"}} {
			p, err := r.Control.DryRun(t.Context(), caller.Caller{}, withPackages("lab", packages...))
			if err != nil || (p.Unchecked != "") != (packages != nil) || !slices.Equal(p.Packages, packages) {
				t.Errorf("%s: packages %v: the plan says %q, %v, of %v", name, packages, p.Unchecked, err, p.Packages)
			}
		}
	}
}

func TestABookingSaysWhenPackagesWereNotChecked(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive(nil)})
	res := reserve(t, r, withPackages("lab", "gfortran"))
	for _, recipe := range res.Recipes {
		if img, ok := r.FSM.View().Image(recipe); !ok || img.State != model.ImageWanted || !strings.Contains(img.Message, "it has no lists") {
			t.Errorf("the image is %+v", img)
		}
	}
}

func TestASeriesSaysWhenPackagesWereNotChecked(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive(nil)})
	spec := withPackages("lab", "gfortran")
	spec.Slot.Repeat, spec.Slot.Zone = "FREQ=DAILY;COUNT=2", "UTC"
	for _, dry := range []bool{true, false} {
		made, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{}, spec, false, dry)
		if err != nil || len(made.Booked) != 2 || !strings.Contains(made.Unchecked, "it has no lists") {
			t.Errorf("dry run %t: %+v, %v", dry, made, err)
		}
	}
}

func TestARunningClusterKeepsItsDisksUntilPackagesAreKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Packages: archive(nil)})
		spec := controltest.Spec("lab", 2)
		spec.Rolls = []string{"base@1.2", "gridengine"} // another scheduler then needs new disks for all nodes at once
		id := reserve(t, r, spec).ID
		r.Settle()
		ch := api.Change{Rolls: &[]string{"slurm"}, Packages: &[]string{"gfortran"}}
		_, err := change(t, r, id, ch)
		p := problem(t, err, api.CodeConflict)
		command := "vcnctl image build --os debian-12 --rolls slurm --packages gfortran --appliances frontend,worker"
		if !strings.Contains(p.Detail, "it has no lists") || !strings.HasSuffix(p.Next, command) {
			t.Errorf("refused with %+v", p)
		}
		if _, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Packages: *ch.Packages}); err != nil {
			t.Fatal(err)
		}
		r.Settle()
		if _, err := change(t, r, id, ch); err != nil {
			t.Errorf("with its images built: %v", err)
		}
	})
}

func TestWhatAChangeOfPackagesDoesInEachState(t *testing.T) {
	for state, want := range map[string]string{
		"waitlisted": api.HowInPlace, "booked": api.HowInPlace, "provisioning": api.HowReplace, "active": api.HowRolling,
		"parked": api.HowRolling, "kept": api.HowRolling,
	} {
		t.Run(state, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, controltest.Options{Packages: archive{"gfortran"}})
				id := inState(t, r, state)
				before := booked(t, r, id)
				plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: operators}, id, api.Change{Packages: &[]string{"gfortran"}}, "")
				if err != nil || len(plan.Fields) != 1 || plan.Fields[0].Field != "packages" || plan.Fields[0].How != want {
					t.Fatalf("the plan is %+v, %v", plan.Fields, err)
				}
				now, err := change(t, r, id, api.Change{Packages: &[]string{"gfortran"}})
				if err != nil || maps.Equal(now.Recipes, before.Recipes) || !slices.Equal(now.Rolls, before.Rolls) {
					t.Fatalf("changed to %v, %v", now, err)
				}
				if plan, err := r.Control.PlanChange(t.Context(), caller.Caller{Grants: operators}, id, api.Change{Packages: &[]string{"gfortran"}}, ""); err != nil || len(plan.Fields) > 0 {
					t.Errorf("the same again would change %+v, %v", plan.Fields, err)
				}
			})
		})
	}
}

// slowArchive answers only when its caller gives up.
type slowArchive struct{}

func (slowArchive) Check(ctx context.Context, _ rolls.Recipe) ([]rolls.PackageProblem, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestCancelledRequestEndsItsCheckOfPackagesAndBooksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Packages: slowArchive{}})
		for name, ask := range map[string]func(context.Context) error{
			"reserve": func(ctx context.Context) error {
				return second(r.Control.Reserve(ctx, studio, withPackages("lab", "gfortran")))
			},
			"dry run": func(ctx context.Context) error {
				return second(r.Control.DryRun(ctx, studio, withPackages("lab", "gfortran")))
			},
			"build": func(ctx context.Context) error {
				return second(r.Control.WantImages(ctx, api.ImageRequest{Rolls: []string{"slurm"}, Packages: []string{"gfortran"}}))
			},
		} {
			began, index := time.Now(), r.Applier.Index()
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			problem(t, ask(ctx), api.CodeNoLeader)
			if took := time.Since(began); took != time.Second || r.Applier.Index() != index {
				t.Errorf("%s, cancelled after a second, takes %s and %d log entries", name, took, r.Applier.Index()-index)
			}
		}
	})
}
