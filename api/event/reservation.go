package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	ClusterBooked{}, ClusterWaitlisted{}, ClusterBookedFromWaitlist{}, ClusterResumeBooked{},
	ClusterChanged{}, ClusterProvisioning{}, ClusterReady{}, ClusterActive{},
	ClusterGrown{}, JobsCutOff{}, ClusterShrunk{}, ClusterConditionSet{}, ClusterConditionCleared{},
	CourseAccessSet{}, RunStarted{}, RunFinished{},
)

// BookedSlot is the number of nodes and the time of a booking.
type BookedSlot struct {
	Nodes      int
	Start, End time.Time
}

// Text returns a phrase such as "3 nodes from START to END".
func (s BookedSlot) Text() api.Text {
	return api.Textf("%s from %s to %s", count(s.Nodes, "node"), s.Start, s.End)
}

// ClusterBooked says that a new reservation has got its capacity.
type ClusterBooked struct {
	Cluster string
	Slot    BookedSlot
}

func (ClusterBooked) Kind() string { return "reservation.booked" }

func (e ClusterBooked) Text() api.Text {
	return api.Textf("Cluster %s is booked: %s.", e.Cluster, e.Slot.Text())
}

// ClusterWaitlisted says that a new reservation waits for capacity.
type ClusterWaitlisted struct {
	Cluster          string
	Nodes            int
	Earliest, Latest time.Time
}

func (ClusterWaitlisted) Kind() string { return "reservation.waitlisted" }

func (e ClusterWaitlisted) Text() api.Text {
	return api.Textf("Cluster %s is on the waitlist. It waits for %s, to start between %s and %s.", e.Cluster, count(e.Nodes, "node"), e.Earliest, e.Latest)
}

// ClusterBookedFromWaitlist says that a waitlisted reservation has got its capacity.
type ClusterBookedFromWaitlist struct {
	Cluster string
	Waited  time.Duration
	Slot    BookedSlot
}

func (ClusterBookedFromWaitlist) Kind() string { return "reservation.booked" }

func (e ClusterBookedFromWaitlist) Text() api.Text {
	return api.Textf("Cluster %s is booked after %s on the waitlist: %s.", e.Cluster, e.Waited, e.Slot.Text())
}

// ClusterResumeBooked says that a parked cluster has got a new slot.
type ClusterResumeBooked struct {
	Cluster string
	Slot    BookedSlot
}

func (ClusterResumeBooked) Kind() string { return "reservation.booked" }

func (e ClusterResumeBooked) Text() api.Text {
	return api.Textf("Cluster %s will resume: %s.", e.Cluster, e.Slot.Text())
}

// ClusterChanged says that somebody has changed a reservation. The stored event lists the changes.
type ClusterChanged struct {
	Cluster string
	By      Actor
	Slot    BookedSlot
}

func (ClusterChanged) Kind() string { return "reservation.changed" }

func (e ClusterChanged) Text() api.Text {
	return api.Textf("Cluster %s was changed%s. It now has %s.", e.Cluster, e.By, e.Slot.Text())
}

// ClusterProvisioning says that vcn begins to set up a cluster. These events are also the history of the frontends'
// addresses, so they name the project: they outlive the reservation.
type ClusterProvisioning struct {
	Cluster, Project string
	Nodes            int
	Address          string // of the frontend
}

func (ClusterProvisioning) Kind() string { return "reservation.provisioning" }

func (e ClusterProvisioning) Text() api.Text {
	return api.Textf("Cluster %s of project %s is provisioning %s. Its frontend has the address %s.", e.Cluster, e.Project, count(e.Nodes, "node"), e.Address)
}

// ClusterReady says that a cluster can be used.
type ClusterReady struct {
	Cluster string
	Nodes   int
	Ready   int // fewer than Nodes if some workers were not waited for
	Took    time.Duration
}

func (ClusterReady) Kind() string { return "reservation.ready" }

func (e ClusterReady) Text() api.Text {
	return api.Textf("Cluster %s is ready: %s%s, %s after provisioning began.", e.Cluster,
		when(e.Ready < e.Nodes, api.Textf("%s of ", api.Number(e.Ready))), count(e.Nodes, "node"), e.Took)
}

// ClusterActive says that the slot of a ready cluster has begun.
type ClusterActive struct {
	Cluster string
	End     time.Time
}

func (ClusterActive) Kind() string { return "reservation.active" }

func (e ClusterActive) Text() api.Text {
	return api.Textf("Cluster %s is active until %s.", e.Cluster, e.End)
}

// ClusterGrown says that a cluster gets autoscaled workers.
type ClusterGrown struct {
	Cluster string
	Nodes   NodeSet
	Until   time.Time
}

func (ClusterGrown) Kind() string { return "reservation.grown" }

func (e ClusterGrown) Text() api.Text {
	return api.Textf("Cluster %s gets %s for its queued jobs, until %s at the latest.", e.Cluster, e.Nodes.Text(), e.Until)
}

// JobsCutOff says that autoscaled workers must stop before their running jobs reach their time limits.
type JobsCutOff struct {
	Cluster string
	Nodes   NodeSet
	Stop    time.Time
	Status  api.Stored
}

func (JobsCutOff) Kind() string { return "reservation.jobs_cut_off" }

func (e JobsCutOff) Text() api.Text {
	return sentences(api.Textf("Jobs on %s of cluster %s will be ended at %s, before their time limits.", e.Nodes.Text(), e.Cluster, e.Stop),
		labelled("Cause", e.Status.Text()), api.Words("Let them write a checkpoint before then."))
}

// ClusterShrunk says that all workers that were to leave a cluster have left.
type ClusterShrunk struct {
	Cluster string
	Nodes   int
}

func (ClusterShrunk) Kind() string { return "reservation.shrunk" }

func (e ClusterShrunk) Text() api.Text {
	return api.Textf("Cluster %s has shrunk to %s.", e.Cluster, count(e.Nodes, "node"))
}

// ClusterCondition is the type of a reservation's condition.
type ClusterCondition string

// The conditions. Each value is also a part of the event's kind.
const (
	ClusterDegraded       ClusterCondition = "degraded"
	ClusterLacksResources ClusterCondition = "missing_resources"
	ClusterRescheduled    ClusterCondition = "resources_changed"
)

// ClusterConditionSet says that a reservation has got a condition.
type ClusterConditionSet struct {
	Cluster   string
	Condition ClusterCondition
	Status    api.Stored
}

func (e ClusterConditionSet) Kind() string { return "reservation." + string(e.Condition) }

func (e ClusterConditionSet) Text() api.Text {
	news := "is degraded"
	switch e.Condition {
	case ClusterLacksResources:
		news = "is missing resources that were booked for it"
	case ClusterRescheduled:
		news = "was rescheduled to other hosts"
	}
	return sentences(api.Textf("Cluster %s %s.", e.Cluster, news), labelled("Cause", e.Status.Text()))
}

// ClusterConditionCleared says that a condition of a reservation is over.
type ClusterConditionCleared struct {
	Cluster   string
	Condition ClusterCondition
}

func (e ClusterConditionCleared) Kind() string {
	return "reservation." + string(e.Condition) + ".cleared"
}

func (e ClusterConditionCleared) Text() api.Text {
	news := "degraded"
	switch e.Condition {
	case ClusterLacksResources:
		news = "missing resources"
	case ClusterRescheduled:
		news = "marked as rescheduled"
	}
	return api.Textf("Cluster %s is no longer %s.", e.Cluster, news)
}

// CourseAccessSet says that somebody has set how much a course may be used on demand.
type CourseAccessSet struct {
	Course        string
	By            Actor
	Weekly, After time.Duration
}

func (CourseAccessSet) Kind() string { return "course.access" }

func (e CourseAccessSet) Text() api.Text {
	return api.Textf("On-demand access to course %s was set%s. Its people may open the course for %s a week, until %s after the last date.",
		e.Course, e.By, e.Weekly, e.After)
}

// RunStarted says that the command of a run has started.
type RunStarted struct {
	Run string
}

func (RunStarted) Kind() string { return "run.started" }

func (e RunStarted) Text() api.Text {
	return api.Textf("The command of run %s has started.", e.Run)
}

// RunFinished says that a run is over.
type RunFinished struct {
	Run     string
	Outcome api.RunState
	Status  api.Stored
	Results string // the id by which its results are fetched, or empty if it has none
}

func (RunFinished) Kind() string { return "run.finished" }

func (e RunFinished) Text() api.Text {
	verb := "has"
	if e.Outcome == api.RunInterrupted || e.Outcome == api.RunCancelled {
		verb = "was"
	}
	return sentences(api.Textf("Run %s %s %s.", e.Run, verb, e.Outcome), labelled("Details", e.Status.Text()),
		when(e.Results != "", api.Textf("You can fetch its results%s.", api.Hint("vcnctl run --attach %s", e.Results))))
}
