package control_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// failer is a test, or a run of rapid.
type failer interface{ Fatalf(string, ...any) }

// sent returns a value as a host reads it from a request.
func sent[T any](f failer, v T) (got T) {
	text, err := json.Marshal(v)
	if err == nil {
		err = api.ReadStrict(bytes.NewReader(text), api.SpecSizeMax, &got)
	}
	if err != nil {
		f.Fatalf("send %s: %v", text, err)
	}
	return got
}

// applyRig returns hosts that have the data volumes and packages that specFields names.
func applyRig(t *testing.T, f failer, spec api.Spec) *controltest.Rig {
	r := newHistory(t, f, controltest.Options{Packages: archive{"gfortran", "make"}}).r
	r.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio", Shares: []string{"genomes"}}})
	for n := range 3 {
		equip(r, n, withGenomes)
	}
	r.Member("studio", "vera", api.RoleMember)
	if spec.Image != "" {
		importImage(r, "", spec.Image)
	}
	r.Apply(fsm.VolumeCreate{ID: "copy", Name: "copy", Project: spec.Project, Host: controltest.HostID(1), SizeBytes: int64(api.GiB), Backup: "4f2a91c7"})
	for _, name := range []string{"a", "b"} {
		if _, err := r.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: name, Project: spec.Project, Size: api.GiB}); err != nil {
			f.Fatalf("make a data volume: %v", err)
		}
	}
	return r
}

// difference returns the change that vcnctl apply would send.
func difference(f failer, r model.Reservation, spec api.Spec) (api.Change, []api.FieldError) {
	ch, errs := api.Reservation{Name: r.Name, State: r.State, Start: r.Start, End: r.End, Spec: sent(f, r.Spec)}.ChangeTo(spec)
	return sent(f, ch), errs
}

// essence is what counts of a reservation. All fields of the specification are in it, new ones too.
type essence struct {
	Spec                api.Spec
	Name, Zone          string
	Grace, ParkFor      time.Duration
	Warnings            []time.Duration
	Nodes, Users, Rolls []string
	Recipes             map[string]string
}

func essenceOf(r model.Reservation) essence {
	s := r.Spec
	e := essence{Name: r.Name, Zone: r.Zone, Grace: r.Grace, ParkFor: s.ParkFor(), Warnings: s.Warnings(), Rolls: r.Rolls, Recipes: r.Recipes}
	sorted := func(list []string) []string { return slices.Sorted(slices.Values(list)) }
	s.Slot, s.AtEnd, s.Users = api.Slot{Zone: s.Slot.Zone}, nil, nil
	s.Rolls, s.Packages, s.Expose = sorted(s.Rolls), sorted(s.Packages), sorted(s.Expose)
	s.Reach, s.ReachFrom = (*api.Perimeter)(nil).Narrow(s.Reach, s.ReachFrom).Texts() // 80 is 80/tcp
	s.Workers = slices.SortedFunc(slices.Values(s.Workers), func(a, b api.WorkerGroup) int { return cmp.Compare(a.Name, b.Name) })
	s.Volumes = slices.SortedFunc(slices.Values(s.Volumes), func(a, b api.VolumeMount) int { return cmp.Compare(a.Name, b.Name) })
	s.Notify = new(*made(&s.Notify))
	for _, n := range r.Nodes {
		if n := n.Restarted(); !n.Leaving { // a frontend that runs has its size from its next start on
			e.Nodes = append(e.Nodes, fmt.Sprint(n.Group, n.Appliance, n.Netboot, n.CPUs, n.MemoryBytes, n.DiskBytes))
		}
	}
	for _, u := range r.Users {
		if !u.Gone {
			e.Users = append(e.Users, fmt.Sprint(u.Name, u.Admin, sorted(u.Keys)))
		}
	}
	e.Spec, e.Nodes, e.Users = s, sorted(e.Nodes), sorted(e.Users)
	return e
}

// checkApply books one specification, applies another one, and reports whether that was taken.
// With running, the cluster is up before if it may start at once.
func checkApply(t *testing.T, f failer, first, second api.Spec, running bool) bool {
	first, second = first.Defaults(), second.Defaults()
	if first.Several() || first.Validate() != nil || second.Validate() != nil {
		return false
	}
	r := applyRig(t, f, first)
	res, err := r.Control.Reserve(t.Context(), op, sent(f, first))
	if err != nil {
		return false
	}
	if running {
		r.Settle()
	}
	get := func() model.Reservation { now, _ := r.FSM.View().Reservation(res.ID); return now }
	if ch, errs := difference(f, get(), first); !reflect.ValueOf(ch).IsZero() || errs != nil {
		f.Fatalf("a new reservation differs from its specification: %+v, %v", ch, errs)
	}
	ch, errs := difference(f, get(), second)
	if errs != nil {
		return false
	}
	if _, err := r.Control.Change(t.Context(), caller.Caller{Grants: operators}, res.ID, ch, res.Name); err != nil {
		var p *api.Problem
		if !errors.As(err, &p) || p.Next == "" && len(p.Errors) == 0 || strings.Contains(p.Detail, "ReservationChange") {
			f.Fatalf("the refusal does not say what would be right: %v", err)
		}
		return false
	}
	if again, errs := difference(f, get(), second); !reflect.ValueOf(again).IsZero() || errs != nil {
		text, _ := json.Marshal(again)
		f.Fatalf("a second apply finds %s, %v", text, errs)
	}
	fresh, err := applyRig(t, f, second).Control.Reserve(t.Context(), op, sent(f, second))
	if err != nil {
		f.Fatalf("what was applied cannot be booked: %v", err)
	}
	compareWithNew(f, get(), *fresh, second.Slot)
	return true
}

// compareWithNew compares a reservation that was changed with a new one of the same specification.
func compareWithNew(f failer, now, fresh model.Reservation, slot api.Slot) {
	got, want := essenceOf(now), essenceOf(fresh)
	if now.Placed() && len(got.Rolls) > len(want.Rolls) && !slices.ContainsFunc(now.Spec.Workers, api.WorkerGroup.Netboot) {
		got.Rolls, got.Recipes = want.Rolls, want.Recipes // the disks keep the roll of a group that has left
	}
	if now.Placed() { // workers that are leaving need their image
		got.Recipes = maps.Clone(got.Recipes)
		maps.DeleteFunc(got.Recipes, func(appliance, _ string) bool { return want.Recipes[appliance] == "" })
	}
	if diff := gocmp.Diff(want, got); diff != "" {
		f.Fatalf("the reservation differs from a new one (-new +applied):\n%s", diff)
	}
	switch {
	case slot.For != "" && now.End.Sub(now.Start) != fresh.End.Sub(fresh.Start),
		slot.End != "" && !now.End.Equal(fresh.End),
		slot.Latest == "" && now.Start.Sub(fresh.Start).Abs() > 10*time.Minute: // the lead times of asap may differ
		f.Fatalf("the slot is %s to %s, that of a new one %s to %s", now.Start, now.End, fresh.Start, fresh.End)
	}
}

func TestApplyChangesOrRefusesEachField_Slow(t *testing.T) {
	fixed := []string{"project", "slot.repeat", "slot.except", "each", "os", "image", "userData", "run", "keepAddress", "shares", "minWorkers", "scratch.over",
		"workers.devices", "workers.needs", "workers.dedicated", "storage", "homeStorage"}
	for _, name := range specFieldNames {
		t.Run(name, func(t *testing.T) {
			taken := false
			for i := 1; i < len(specFields[name]); i++ {
				before, after := choice{name: i - 1}.spec(), choice{name: i}.spec()
				taken = checkApply(t, t, before, after, false) || taken
				taken = checkApply(t, t, after, before, false) || taken
			}
			if taken == slices.Contains(fixed, name) {
				t.Errorf("a change was taken: %t", taken)
			}
		})
	}
}

func TestApplyReachesAFixedPoint_NoRace(t *testing.T) {
	vary := func(rt *rapid.T, c choice, most int) choice {
		c = maps.Clone(c)
		for _, name := range rapid.SliceOfN(rapid.SampledFrom(rapid.Permutation(specFieldNames).Draw(rt, "order")), 1, most).Draw(rt, "fields") {
			c[name] = rapid.IntRange(0, len(specFields[name])-1).Draw(rt, name)
		}
		return c
	}
	rapid.Check(t, func(rt *rapid.T) {
		first := vary(rt, choice{"slot.start": rapid.IntRange(0, 1).Draw(rt, "asap")}, 10)
		checkApply(t, rt, first.spec(), vary(rt, first, 6).spec(), rapid.Bool().Draw(rt, "running"))
	})
}

func TestAChangeNamesNewerVersionsOfItsRolls(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	add := func(version string) {
		if _, err := r.Control.AddRoll(t.Context(), op, packed(t, "tools", version, version)); err != nil {
			t.Fatal(err)
		}
	}
	add("1.0")
	ids := map[string]string{}
	for name, roll := range map[string]string{"free": "tools", "pinned": "tools@1.0"} {
		spec := controltest.Spec(name, 1)
		spec.Rolls = []string{roll}
		ids[name] = reserve(t, r, spec).ID
	}
	add("1.1")
	for name, want := range map[string][]string{"free": {"tools@1.1"}, "pinned": nil} {
		if p, err := r.Control.PlanChange(t.Context(), op, ids[name], api.Change{}, ""); err != nil || len(p.Fields) > 0 || !slices.Equal(p.NewerRolls, want) {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
}

func TestAClusterWithoutDisksLosesNoData(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "provisioning")
	if _, err := r.Control.Change(t.Context(), op, id, api.Change{Rolls: &[]string{"devel"}}, ""); err != nil {
		t.Fatalf("before any disk is made: %v", err)
	}
	for !slices.ContainsFunc(r.FSM.View().Volumes(id), func(v model.Volume) bool { return v.Made }) {
		r.SettleOnce()
	}
	_, err := r.Control.Change(t.Context(), op, id, api.Change{Rolls: &[]string{"slurm"}}, "")
	problem(t, err, api.CodeDataLoss)
}

func TestTheNameOfAReleasedClusterIsSaidToComeFree(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	if _, err := r.Control.Release(t.Context(), op, inState(t, r, "active")); err != nil {
		t.Fatal(err)
	}
	_, err := r.Control.Reserve(t.Context(), op, controltest.Spec("lab", 1))
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "still ending") || strings.Contains(p.Next, "vcnctl change") {
		t.Errorf("refused with %+v", p)
	}
}

func TestParkingKeepsDisksAsLongAsTheSpecificationSays(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	mustChange(t, r, id, api.Change{AtEnd: &api.AtEnd{Action: api.EndPark, ParkFor: "60d"}})
	if now, err := r.Control.Park(t.Context(), op, id, api.ParkRequest{}); err != nil || now.Spec.ParkFor() != 60*24*time.Hour {
		t.Errorf("parked as %+v, %v", now, err)
	}
}

func TestADataVolumeMayNotCoverWhatRollsBring(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	if _, err := r.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "v", Project: "studio", Size: api.GiB}); err != nil {
		t.Fatal(err)
	}
	addRollOf(t, r, op, "tools", "1", "files: [{path: /opt/tools/run, source: text}, {path: /data, dir: true}]")
	for _, c := range []struct {
		mount, roll string
		scratch     *api.Scratch
		says        string
	}{
		{"/scratch", "slurm", &api.Scratch{Size: api.GiB}, "roll scratch"},
		{"/scratch", "scratch", nil, "roll scratch"},
		{"/scratch/mine", "scratch", nil, "roll scratch"},
		{"/opt/tools", "tools", nil, "would hide /opt/tools/run"},
		{"/scratch", "slurm", nil, ""},
		{"/scratch2", "scratch", nil, ""},
		{"/data", "tools", nil, ""},
		{"/home", "tools", nil, ""},
	} {
		spec := controltest.Spec("lab", 1)
		spec.Rolls, spec.Scratch, spec.Volumes = []string{c.roll}, c.scratch, []api.VolumeMount{{Name: "v", Mount: c.mount}}
		if _, err := r.Control.DryRun(t.Context(), op, spec); (err == nil) != (c.says == "") ||
			err != nil && !strings.Contains(problem(t, err, api.CodeInvalid).Errors[0].Want, c.says) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// rollOf returns the archive of a roll with these entries for all appliances, and the file text.
func rollOf(t *testing.T, name, version, entries string) []byte {
	t.Helper()
	yaml := fmt.Sprintf("name: %s\nversion: %q\ndescription: for tests\napply:\n  \"*\":\n    seed: [{path: /etc/%[1]s, source: text}]\n    %[3]s\n", name, version, entries)
	b, err := rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte(yaml)}, "text": {Data: []byte(version)}}, ".")
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func addRollOf(t *testing.T, r *controltest.Rig, who caller.Caller, name, version, entries string) {
	t.Helper()
	if _, err := r.Control.AddRoll(t.Context(), who, rollOf(t, name, version, entries)); err != nil {
		t.Fatal(err)
	}
}
