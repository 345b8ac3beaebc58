package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
	"vcn/rolls"
)

var op = caller.Caller{Token: "op", Name: "an operator", Grants: operators}

// packed is the archive of a roll that writes one file.
func packed(t *testing.T, name, version, text string, more ...string) []byte {
	t.Helper()
	yaml := fmt.Sprintf("name: %s\nversion: %q\ndescription: for tests\n%s\napply:\n  \"*\":\n    seed: [{path: /etc/%[1]s, source: text}]\n", name, version, strings.Join(more, "\n"))
	b, err := rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte(yaml)}, "text": {Data: []byte(text)}}, ".")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestARollIsShownWithWhatItBrings(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	got, err := r.Control.Roll(t.Context(), op, "slurm")
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(got.Brings, func(p api.RollPart) bool { return p.Appliance == "frontend" })
	if i < 0 || !slices.Contains(got.Brings[i].Packages, "slurmctld") || !slices.Contains(got.Brings[0].Scripts, "pmix.sh") {
		t.Errorf("slurm brings %+v, want slurmctld on the frontend, and a script for all", got.Brings)
	}
	if old, err := r.Control.Roll(t.Context(), op, "slurm@1.1"); err != nil || old.Version != "1.1" || old.Digest == got.Digest {
		t.Errorf("slurm@1.1 is %s with digest %s (%v)", old.Version, old.Digest, err)
	}
	_, err = r.Control.Roll(t.Context(), op, "slrum")
	problem(t, err, api.CodeNotFound)
	_, err = r.Control.Roll(t.Context(), op, "slurm@new")
	problem(t, err, api.CodeInvalid)
}

func TestAClusterHasTheApplicationsOfItsRolls(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	added, err := r.Control.AddRoll(t.Context(), op, packed(t, "grades", "1", "one", "apps: [{name: grades, title: Open grades, port: 81, who: admins}]"))
	want := []api.RollApp{{App: api.App{Name: "grades", Title: "Open grades", Admins: true}, Port: 81, Path: "/"}}
	if err != nil || !slices.Equal(added.Apps, want) {
		t.Fatalf("the roll has %+v (%v), want %+v", added.Apps, err, want)
	}
	spec := specAt("course", 1, at(5*time.Hour, "4h"))
	spec.Rolls = []string{"grades"}
	cluster, err := r.Control.Reserve(t.Context(), op, spec)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Control.AddRoll(t.Context(), op, packed(t, "grades", "2", "two")); err != nil {
		t.Fatal(err)
	}
	if got := r.Control.Apps(*cluster); !slices.Equal(got, want) {
		t.Errorf("the cluster has %+v, want %+v", got, want)
	}
}

func TestClustersKeepTheVersionOfAnAddedRoll(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	add := func(archive []byte) api.Roll {
		t.Helper()
		got, err := r.Control.AddRoll(t.Context(), op, archive)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	spec := func(name string) api.Spec {
		s := specAt(name, 1, at(5*time.Hour, "4h"))
		s.Rolls = []string{"render"}
		return s
	}
	_, err := r.Control.Reserve(t.Context(), op, spec("early"))
	problem(t, err, api.CodeInvalid)

	if got := add(packed(t, "render", "1", "one")); got.Added == nil || got.AddedBy != "an operator" || len(got.Brings) != 1 {
		t.Errorf("the added roll is shown as %+v", got)
	}
	old := reserve(t, r, spec("old"))
	add(packed(t, "render", "2", "two"))
	young := reserve(t, r, spec("young"))
	if !slices.Contains(old.Rolls, "render@1") || !slices.Contains(young.Rolls, "render@2") {
		t.Errorf("rolls are %v, and then %v", old.Rolls, young.Rolls)
	}
	changed, err := r.Control.Change(t.Context(), op, old.ID, api.Change{Workers: map[string]int{"compute": 2}}, "")
	if err != nil || !slices.Equal(changed.Rolls, old.Rolls) || changed.Recipes["worker"] != old.Recipes["worker"] {
		t.Errorf("with a worker more it has rolls %v, had %v (%v)", changed.Rolls, old.Rolls, err)
	}
	p := problem(t, r.Control.RemoveRoll(t.Context(), op, "render@1"), api.CodeConflict)
	if !strings.HasPrefix(p.Detail, "the roll is in use: render@1 by reservation old") {
		t.Errorf("to remove it is refused with %q", p.Detail)
	}
	if _, err := r.Control.Release(t.Context(), op, old.ID); err != nil {
		t.Fatal(err)
	}
	for _, ref := range []string{"render@1.0", "render@1"} { // the second time changes nothing
		if err := r.Control.RemoveRoll(t.Context(), op, ref); err != nil {
			t.Error(err)
		}
	}
	if _, err := r.Control.Roll(t.Context(), op, "render@1"); err == nil {
		t.Error("the roll is still there")
	}
}

func TestRollsThatCannotBeAdded(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	first := packed(t, "render", "1", "one")
	for range 2 { // the same again changes nothing
		if _, err := r.Control.AddRoll(t.Context(), op, first); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		archive []byte
		code    api.Code
		says    string
	}{
		"another content":    {packed(t, "render", "1", "two"), api.CodeConflict, "raise the version"},
		"the same version":   {packed(t, "render", "1.0", "two"), api.CodeConflict, "raise the version"},
		"a built-in version": {packed(t, "slurm", "1.1", "one"), api.CodeConflict, "raise the version"},
		"in every cluster":   {packed(t, "base", "99", "one"), api.CodeInvalid, "roll.yaml: name"},
		"unknown roll":       {packed(t, "farm", "1", "one", "requires: [nosuch]"), api.CodeInvalid, "add these first"},
		"template":           {packed(t, "farm", "1", "{{.Nothing}}"), api.CodeInvalid, `text: ".Nothing": want one of`},
		"field":              {packed(t, "farm", "1", "one", "conflicts: [Slurm]"), api.CodeInvalid, `roll.yaml: conflicts[0]: "Slurm"`},
		"no archive":         {[]byte("name: render"), api.CodeInvalid, "gzip"},
		"large":              {make([]byte, rolls.ArchiveBytesMax+1), api.CodeInvalid, "Debian package"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := r.Control.AddRoll(t.Context(), op, c.archive)
			if p := problem(t, err, c.code); !strings.Contains(p.Error(), c.says) {
				t.Errorf("the problem is %v, want one that says %q", p, c.says)
			}
		})
	}
	for ref, code := range map[string]api.Code{"slurm@1.1": api.CodeConflict, "render": api.CodeInvalid, "render@7": api.CodeNotFound, "nosuch@1": api.CodeNotFound} {
		problem(t, r.Control.RemoveRoll(t.Context(), op, ref), code)
	}
}

func TestAProjectsRollIsThereForItAlone(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	ctx, ann := t.Context(), caller.Caller{Project: "studio", Token: "ann", Name: "ann", Grants: memberOf("studio")}
	other := caller.Caller{Project: "other", Grants: memberOf("other")}
	_, err := r.Control.AddRoll(ctx, ann, packed(t, "render", "1", "x"))
	if p := problem(t, err, api.CodeInvalid); !strings.Contains(p.Errors[0].Want, "studio-render") {
		t.Errorf("a name without the project's: %+v", p)
	}
	_, err = r.Control.AddRoll(ctx, ann, packed(t, "studio-render", "1", `{{printf "%99999999d" 1}}`))
	problem(t, err, api.CodeInvalid)
	made, err := r.Control.AddRoll(ctx, ann, packed(t, "studio-render", "1", "x"))
	if err != nil || made.Project != "studio" {
		t.Fatalf("%+v, %v", made, err)
	}
	_, err = r.Control.Roll(t.Context(), other, "studio-render")
	problem(t, err, api.CodeNotFound)
	if seen, err := r.Control.Roll(t.Context(), op, "studio-render"); err != nil || seen.Project != "studio" {
		t.Errorf("an operator sees %+v, %v", seen, err)
	}
	spec := func(project string) api.Spec {
		s := specAt("farm", 1, at(5*time.Hour, "4h"))
		s.Project, s.Rolls = project, []string{"studio-render"}
		return s
	}
	_, err = r.Control.Reserve(ctx, other, spec("other"))
	problem(t, err, api.CodeInvalid)
	if _, err := r.Control.Reserve(ctx, ann, spec("studio")); err != nil {
		t.Fatal(err)
	}
	told := 0
	for i := range 3 {
		for _, w := range r.FSM.View().AssignmentFor(controltest.HostID(i)).Rolls {
			if told++; w.Project != "studio" {
				t.Errorf("host %d is not told whose roll %s is", i, w.ID)
			}
		}
	}
	if told == 0 {
		t.Error("no host is told of the roll")
	}
	problem(t, r.Control.RemoveRoll(ctx, other, "studio-render@1"), api.CodeNotFound)
	problem(t, r.Control.RemoveRoll(ctx, ann, "studio-render@1"), api.CodeConflict)
}

func TestAListOfRollsSaysWhatEachAddsToAnImage(t *testing.T) {
	// Each package takes a byte.
	sizes := func(_ context.Context, recipes []rolls.Recipe) (out []int64, err error) {
		for _, r := range recipes {
			out = append(out, int64(len(r.Packages())))
		}
		return out, err
	}
	r := controltest.New(t, controltest.Options{Sizes: sizes})
	render, err := rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte("name: render\nversion: \"1\"\ndescription: for tests\n" +
		"requires: [modules]\napply: {\"*\": {packages: [blender]}, frontend: {packages: [hello]}}\n")}}, ".")
	if err == nil {
		_, err = r.Control.AddRoll(t.Context(), op, render)
	}
	if err != nil {
		t.Fatal(err)
	}
	adds := map[string]string{}
	for _, roll := range r.Control.Rolls(t.Context(), op) {
		for _, a := range roll.Adds {
			adds[roll.Name+"@"+roll.Version] += fmt.Sprintf("%s %d ", a.Appliance, a.SizeBytes)
		}
	}
	frontend, _ := rolls.MeasuredCost("devel@1.0", rolls.ApplianceFrontend)
	worker, _ := rolls.MeasuredCost("devel@1.0", rolls.ApplianceWorker)
	measured := fmt.Sprintf("frontend %d worker %d ", frontend.Bytes, worker.Bytes)
	for id, want := range map[string]string{"base@1.2": "", "slurm@1.1": "", "devel@1.0": measured, "render@1": "frontend 2 worker 1 "} {
		if adds[id] != want {
			t.Errorf("%s adds %q, want %q", id, adds[id], want)
		}
	}
	one, err := r.Control.Roll(t.Context(), op, "render")
	if err != nil || len(one.Adds) != 2 {
		t.Errorf("alone it adds %+v: %v", one.Adds, err)
	}
}
