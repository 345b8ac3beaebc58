// These cases are like those of cases_test.go, but need release 0.5 or later.

package fsm

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func TestCaseResultsOfARunExpire(t *testing.T) {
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
	w.pass(7 * day)
}
