package fsm

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// withFailedRun returns a world in which the run render, with the id r1, has failed and ended. Its volume expires in 14 days.
func withFailedRun(t *testing.T) *world {
	w := course(t, 14*day)
	w.work(1, abc...)
	c := w.class("render", 0, time.Hour)
	spec := &c.Reservations[0].Spec
	spec.Volumes[0].Mount, spec.Run = api.HomeMount, &api.Run{Command: []string{"make"}, Upload: "course"}
	w.must(c)
	w.work(4, abc...)
	report := w.obedient("a")
	for i := range report.Objects {
		report.Objects[i].Run = model.RunReport{State: api.RunFailed, ExitCode: 2, Started: true}
	}
	w.must(report)
	w.must(RunEnd{ID: "r1"})
	w.work(4, abc...)
	w.state("r1", api.StateEnded)
	return w
}

func TestEventsOfARunNameItsID(t *testing.T) {
	w := withFailedRun(t)
	w.wantEvent("run.finished", "vcnctl run --attach r1")

	w.must(w.lab("render"))
	w.pass(7 * day)
	w.wantEvent("volume.expires_soon", "It has the results of the run render (failed). You can still fetch them (vcnctl run --attach r1)")
}

func TestVolumeThatOnlyHasTheNameOfARunsVolumeHasNoResults(t *testing.T) {
	w := withFailedRun(t)
	w.must(VolumeDelete{ID: "d1"})
	w.work(2, abc...)
	w.must(VolumeCreate{ID: "d2", Name: "course", Project: "studio", Host: "b", SizeBytes: gib, Expires: w.now.Add(8 * day)})
	w.pass(day)
	w.wantEvent("volume.expires_soon", "Data volume course")
	last := w.f.View().LastEvents(1, func(e *model.Event) bool { return e.Kind == "volume.expires_soon" })
	if strings.Contains(last[0].Message(), "render") {
		t.Errorf("the warning is %q", last[0].Message())
	}
}
