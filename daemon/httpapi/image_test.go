package httpapi_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// bookLater books a cluster for tomorrow.
func (w *world) bookLater(project, name string, rolls []string, packages ...string) api.Reservation {
	spec := controltest.Spec(name, 1)
	spec.Project, spec.Rolls, spec.Packages = project, rolls, packages
	spec.Slot.Start = time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
	return w.reserve(spec)
}

func TestAProjectSeesOnlySharedImagesAndItsOwn(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	alpha := caller.Caller{Name: "alpha's token", Project: "alpha", Grants: []caller.Grant{{Role: caller.Member, Project: "alpha"}}}
	archive := must[[]byte](t)(rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte("name: alpha-hush\nversion: \"1\"\ndescription: for tests\napply: {\"*\": {packages: [nano]}}\n")}}, "."))
	must[api.Roll](t)(w.rig.Control.AddRoll(t.Context(), alpha, archive))
	private := w.bookLater("alpha", "private", []string{"alpha-hush"})
	w.bookLater("alpha", "plain", []string{"slurm"})
	w.bookLater("beta", "secret", nil, "hashcat")
	w.rig.Settle()
	check := func(token string, want ...string) {
		t.Helper()
		var text string
		for _, path := range []string{api.PathImages, api.PathRolls, api.PathEvents, api.PathStatus} {
			text += string(w.ask(controltest.HostID(0), token, http.MethodGet, path, nil).body)
		}
		images := decode[api.List[api.Image]](t, w.ask(controltest.HostID(0), token, http.MethodGet, api.PathImages, nil), 200).Items
		if !slices.ContainsFunc(images, func(i api.Image) bool { return strings.Contains(strings.Join(i.Rolls, " "), "slurm@") }) {
			t.Errorf("the shared images are not among %+v", images)
		}
		for _, word := range []string{"alpha-hush", "hashcat"} {
			if got := strings.Contains(text, word); got != slices.Contains(want, word) {
				t.Errorf("who is to see %v sees %s: %t", want, word, got)
			}
		}
	}
	ofAlpha, ofBeta := w.token(api.TokenProject, "alpha").Secret, w.token(api.TokenProject, "beta").Secret
	check(ofAlpha, "alpha-hush")
	check(ofBeta, "hashcat")
	check(w.rig.Operator, "alpha-hush", "hashcat")
	must[*model.Reservation](t)(w.rig.Control.Release(t.Context(), alpha, private.ID))
	if err := w.rig.Control.RemoveRoll(t.Context(), alpha, "alpha-hush@1"); err != nil {
		t.Fatal(err)
	}
	check(ofBeta, "hashcat")
}

func TestABookingTellsOfTheFailuresOfItsImage(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	r := w.bookLater("studio", "lab", nil)
	img := w.rig.FSM.View().Images()[0]
	report := func(o model.Object) string {
		o.Kind, o.ID = model.KindImage, img.Recipe
		w.rig.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{o}})
		return decode[api.Reservation](t, w.op(http.MethodGet, api.PathReservations+"/"+r.ID, nil), 200).Message
	}
	report(model.Object{State: model.ObjFailed, Message: "the mirror does not answer\nbefore that: much"})
	if got := report(model.Object{State: model.ObjWorking, Message: "starting"}); !strings.Contains(got, "tried again") || !strings.HasSuffix(got, "the mirror does not answer") {
		t.Errorf("while it is tried again: %q", got)
	}
	if got := decode[api.List[api.Image]](t, w.op(http.MethodGet, api.PathImages, nil), 200).Items; !slices.ContainsFunc(got, func(i api.Image) bool {
		return i.State == model.ImageBuilding && strings.Contains(i.Failure, "mirror")
	}) {
		t.Errorf("the images are %+v", got)
	}
	if got := report(model.Object{State: model.ObjFailed, Message: "mkdri: not found", Lasting: true}); !strings.HasPrefix(got, "mkdri: not found; ") {
		t.Errorf("after a lasting failure: %q", got)
	}
}

func TestAProjectSeesTheImageThatItTriesWithTheOutputOfItsScripts(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	tokens := map[string]string{}
	for _, project := range []string{"alpha", "beta", "gamma"} {
		tokens[project] = w.token(api.TokenProject, project).Secret
	}
	try := func(project string) api.Image {
		req := api.ImageRequest{Packages: []string{"hashcat"}, Appliances: []string{"worker"}}
		return decode[api.List[api.Image]](t, w.ask(controltest.HostID(0), tokens[project], http.MethodPost, api.PathImages, req), 202).Items[0]
	}
	seen := func(project string) (out []string) {
		for _, i := range decode[api.List[api.Image]](t, w.ask(controltest.HostID(0), tokens[project], http.MethodGet, api.PathImages, nil), 200).Items {
			out = append(out, i.State+": "+i.Output)
		}
		return out
	}
	report := func(o model.Object) {
		img := w.rig.FSM.View().Images()[0]
		o.Kind, o.ID = model.KindImage, img.Recipe
		w.rig.Apply(fsm.HostReport{Host: img.Builder, Objects: []model.Object{o}})
	}
	try("alpha")
	report(model.Object{State: model.ObjFailed, Lasting: true, Message: "mkdri: not found", Output: strings.Repeat("x", 2*model.OutputBytesMax) + "the end"})
	if got := seen("alpha"); len(got) != 1 || !strings.HasSuffix(got[0], "the end") || len(got[0]) != len("failed: ")+model.OutputBytesMax {
		t.Errorf("after a failure alpha sees %.100q", got)
	}
	if again := try("alpha"); again.State != model.ImageWanted || again.Output != "" {
		t.Errorf("tried again it is %s, with %.100q", again.State, again.Output)
	}
	report(model.Object{State: model.ObjReady, Digest: "d", Output: "all done"})
	try("beta")
	for project, want := range map[string][]string{"alpha": {"ready: all done"}, "beta": {"ready: all done"}, "gamma": nil} {
		if got := seen(project); !slices.Equal(got, want) {
			t.Errorf("%s sees %q, want %q", project, got, want)
		}
	}
}
