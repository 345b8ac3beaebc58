package webui

import (
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// jobRow is a job as the templates of shared/jobs.html take it.
type jobRow struct {
	api.Job
	Zone *time.Location
	Now  time.Time
}

// Row returns a job for a page.
func (jobsBody) Row(j api.Job, page view) jobRow { return jobRow{j, page.Zone, page.Now} }

// StateClass returns the colour of the job's state.
func (j jobRow) StateClass() string {
	if j.Cause == api.JobEndUnknown {
		return ""
	}
	return map[api.JobState]string{api.JobWaiting: "warn", api.JobRunning: "provisioning", api.JobSucceeded: "good", api.JobFailed: "bad"}[j.State]
}

// RunTime returns how long the job has run. It is empty if that is not known.
func (j jobRow) RunTime() string {
	switch {
	case j.Started.IsZero(), j.Cause == api.JobEndUnknown:
		return ""
	case j.Ended.IsZero():
		return took(j.Now.Sub(j.Started))
	}
	return took(j.Ended.Sub(j.Started))
}

// Limit words the time that the job has asked for.
func (j jobRow) Limit() string {
	if j.TimeLimitSeconds == 0 {
		return "no time limit"
	}
	return "for " + wording.Span(j.TimeLimit())
}

// Advice says what helps against the cause of the job's end.
func (j jobRow) Advice() api.Text {
	asked, more := "", api.Verbatim("sbatch --mem")
	if j.Memory > 0 {
		asked = "It had " + wording.Size(j.Memory) + ". "
	}
	if j.App != "" {
		more = api.Words("the field Memory")
	}
	switch j.Cause {
	case api.JobOutOfMemory:
		return api.Textf("%sAsk for more, with %s.", asked, more)
	case api.JobTimedOut:
		return api.Textf("Ask for more time, with %s.", api.Verbatim("sbatch --time"))
	case api.JobClusterEnded:
		return api.Words("Next time, book the cluster for longer, or extend it.")
	}
	return nil
}
