package api

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func withScratch(t *testing.T, scratch string) Spec {
	t.Helper()
	s, err := ReadSpec(strings.NewReader("name: lab\nslot: {start: asap, for: 1h}\nworkers: [{count: 1}]\nusers: []\nscratch: " + scratch))
	if err != nil {
		t.Fatal(err)
	}
	return s.Defaults()
}

func TestScratchBecomesDataNodesThatHoldIt(t *testing.T) {
	for text, want := range map[string]Scratch{
		"{size: 200GiB, over: 4}": {200 * GiB, 4}, "{size: 1GiB}": {GiB, 1}, "{size: 10GiB, over: 3}": {12 * GiB, 3}, "{size: 24TiB, over: 2}": {24 * TiB, 2},
	} {
		s := withScratch(t, text)
		if got := s.ScratchSpace(); got == nil || *got != want {
			t.Fatalf("%s: %v, want %v", text, got, want)
		}
		if disk := s.Workers[1].Disk; disk < DiskMin || disk > DiskMax || !slices.Equal(s.AllRolls(), []string{"scratch"}) {
			t.Errorf("%s: disks of %s, rolls %v", text, disk, s.AllRolls())
		}
		if again := s.Defaults(); !reflect.DeepEqual(again, s) {
			t.Errorf("%s: a second Defaults makes %+v", text, again)
		}
	}
}

func TestScratchChangesAsItsGroupAndDoesNotComeOrGo(t *testing.T) {
	r := Reservation{Spec: withScratch(t, "{size: 100GiB, over: 2}")}
	c, errs := r.ChangeTo(withScratch(t, "{size: 150GiB, over: 3}"))
	if len(errs) > 0 || c.Workers["scratch"] != 3 || c.Shapes != nil {
		t.Errorf("one more data node: %+v, %v", c, errs)
	}
	if _, errs := (Change{Workers: map[string]int{"scratch": 0}}).Apply(r.Spec); len(errs) != 1 || errs[0].Value != "0 data nodes" {
		t.Errorf("without data nodes: %v", errs)
	}
	r.Spec.Workers = r.Spec.Workers[:1]
	if _, errs := r.ChangeTo(withScratch(t, "{size: 1GiB}")); len(errs) != 1 || errs[0].Field != "scratch" {
		t.Errorf("added later: %v", errs)
	}
}
