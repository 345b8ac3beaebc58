package fsm

import (
	"maps"
	"slices"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

// woken applies a command, and returns the hosts whose assignments get a new version by it.
func (w *world) woken(c Command) (hosts []string) {
	w.t.Helper()
	index := w.must(c).Index
	for _, h := range w.f.View().Hosts() {
		if w.f.View().AssignmentVersion(h.ID) == index {
			hosts = append(hosts, h.ID)
		}
	}
	return hosts
}

func TestRegistrationWakesOthersOnlyForWhatTheyAreTold(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.work(4, "a", "b", "c")
	b := testHost("b", api.ClassCompute, api.ClassStorage)
	if got := w.woken(HostRegister{b}); len(got) > 0 {
		t.Errorf("the same record wakes %v", got)
	}
	b.Room.FreeBytes = gib
	if got := w.woken(HostRegister{b}); len(got) > 0 {
		t.Errorf("its free space wakes %v", got)
	}
	b.Underlay = "elsewhere"
	if got := w.woken(HostRegister{b}); len(got) != 3 {
		t.Errorf("a new address wakes only %v", got)
	}
}

func TestOnlyHostsThatLackAnImageHearOfItsSources(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.work(4, "a", "b", "c")
	has, lacks := w.obedient("b"), w.obedient("b")
	lacks.Objects = slices.DeleteFunc(lacks.Objects, func(o model.Object) bool { return o.Kind == model.KindImage })
	for _, step := range []struct {
		report  HostReport
		sources []string
	}{{lacks, []string{"a"}}, {has, nil}} {
		if got := w.woken(step.report); !slices.Equal(got, []string{"b", "c"}) {
			t.Errorf("it wakes %v: want the reporter, and the host that has only the kernel", got)
		}
		if got := w.f.View().AssignmentFor("b").Images[0].Sources; !slices.Equal(got, step.sources) {
			t.Errorf("its sources are %v, want %v", got, step.sources)
		}
	}
}

func TestAHostThatIsBackIsWokenToReport(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.work(4, "a", "b", "c")
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	if got := w.woken(HostStatusSet{Host: "b", Status: model.HostAlive}); !slices.Contains(got, "b") {
		t.Errorf("only %v are woken", got)
	}
}

func TestAHostGetsThePrivateHostKeysOfItsOwnNodes(t *testing.T) {
	for name, c := range map[string]struct {
		rolls  []string
		others bool
	}{
		"built-in rolls":  {[]string{"base@1.4"}, false},
		"an added roll":   {[]string{"base@1.4", "render@1"}, true},
		"a released base": {[]string{"base@1.3"}, true},
	} {
		w := formed(t)
		w.must(render("1", "x"))
		book := w.lab("lab")
		r := &book.Reservations[0]
		r.Rolls = c.rolls
		for _, n := range r.Nodes {
			book.Bind.Secrets[model.HostKeys+n.Name], book.Bind.Secrets[model.HostKeys+n.Name+".pub"] = []byte("private"), []byte("public")
		}
		w.must(book)
		want := maps.Clone(book.Bind.Secrets)
		maps.DeleteFunc(want, func(name string, _ []byte) bool {
			return !c.others && (name == model.FrontendHostKey || name == model.HostKeys+r.Nodes[1].Name)
		})
		if got := w.f.View().AssignmentFor(r.Nodes[2].Host).Clusters[r.ID].Secrets; !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s: it gets %q, want %q", name, got, want)
		}
	}
}
