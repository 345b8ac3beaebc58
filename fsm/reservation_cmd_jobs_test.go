package fsm

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// withAccountsOf books a cluster of a project for ada and bob, and returns its id.
func (w *world) withAccountsOf(project string) string {
	c := w.create(want{name: fmt.Sprint("lab", w.serial), in: time.Duration(w.serial+1) * day, so: time.Hour, front: "a", disks: []string{"a"}})
	r := &c.Reservations[0]
	r.Project, r.Spec.Project, r.Spec.Users = project, project, []api.User{{Name: "ada"}, {Name: "bob"}}
	w.must(c)
	return r.ID
}

func (w *world) noteJobs(id, jobs string) {
	w.t.Helper()
	w.must(JobsNote{Host: "a", Record: model.JobRecord{Reservation: id, Taken: w.now, Jobs: jobs}})
}

func TestOnlyTheHostOfTheFrontendTellsItsJobs(t *testing.T) {
	w := formed(t)
	id := w.withAccountsOf("studio")
	for name, c := range map[string]struct {
		note JobsNote
		want error
	}{
		"another host":    {JobsNote{Host: "b", Record: model.JobRecord{Reservation: id}}, ErrState},
		"unknown cluster": {JobsNote{Host: "a", Record: model.JobRecord{Reservation: "none"}}, ErrNotFound},
		"too much":        {JobsNote{Host: "a", Record: model.JobRecord{Reservation: id, Jobs: strings.Repeat("x", model.JobRecordBytesMax+1)}}, ErrInvalid},
	} {
		if err := w.do(c.note).Err; !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestJobsOutlastTheirClusterAndGoWithItsRecord(t *testing.T) {
	w, _ := running(t)
	w.must(ReservationRelease{ID: "r1"})
	w.work(4, abc...)
	w.state("r1", api.StateEnded)
	w.noteJobs("r1", "")
	w.pass(model.ClosedLife - time.Hour)
	if _, kept := w.f.View().JobRecord("r1"); !kept {
		t.Error("the jobs went before the record")
	}
	w.pass(2 * time.Hour)
	if record, kept := w.f.View().JobRecord("r1"); kept {
		t.Errorf("%+v is left", record)
	}
}

func TestJobsOfOtherAccountsAreNotKept(t *testing.T) {
	w := formed(t)
	id := w.withAccountsOf("studio")
	w.noteJobs(id, "ada|1\nroot|2\nbob|3\nadam|4\n")
	if record, _ := w.f.View().JobRecord(id); record.Jobs != "ada|1\nbob|3\n" {
		t.Errorf("kept are %q", record.Jobs)
	}
}

func TestTheProjectWithMostJobsLosesItsOldestRecord_NoRace(t *testing.T) {
	w := formed(t)
	full := "ada|" + strings.Repeat("x", model.JobRecordBytesMax-len("ada|"))
	modest := w.withAccountsOf("other")
	w.noteJobs(modest, "ada|1\n")
	var busy []string
	for range model.JobRecordsBytesMax / model.JobRecordBytesMax {
		busy = append(busy, w.withAccountsOf("studio"))
	}
	for _, id := range busy {
		w.now = w.now.Add(time.Second)
		w.noteJobs(id, full)
	}
	for id, want := range map[string]bool{modest: true, busy[0]: false, busy[1]: true, busy[len(busy)-1]: true} {
		if _, kept := w.f.View().JobRecord(id); kept != want {
			t.Errorf("%s has its jobs: %t", id, kept)
		}
	}
}
