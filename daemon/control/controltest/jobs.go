package controltest

import (
	"time"

	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// RecordJobs has the host of a cluster's frontend tell its jobs. After the cluster's end, that is its final word.
func (r *Rig) RecordJobs(id string, jobs ...guestapi.Job) {
	r.tb.Helper()
	res, _ := r.FSM.View().Reservation(id)
	record := model.JobRecord{Reservation: id, Taken: time.Now(), Final: !res.Running(), Jobs: guestapi.FormatJobHistory(jobs)}
	if !res.Live() {
		record.Taken = res.Closed
	}
	r.must(r.Control.RecordJobs(r.tb.Context(), res.Nodes[0].Host, record))
}
