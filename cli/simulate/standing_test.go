package simulate

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/fsm/model"
)

func groupNamed(t *testing.T, r Report, name string) Group {
	t.Helper()
	i := slices.IndexFunc(r.Groups, func(g Group) bool { return g.Name == name })
	if i < 0 {
		t.Fatalf("no group %s in %+v", name, r.Groups)
	}
	return r.Groups[i]
}

// jobOf returns a job that runs for all of its time limit.
func jobOf(project string, at, runs time.Duration, workers int) Request {
	return Request{At: t0.Add(at), Project: project, Length: runs, Runs: runs, Workers: workers}
}

// takingTurns has two groups that each need all eight cores beside their frontends for an hour, on different days.
func takingTurns(mode Clusters) Scenario {
	return Scenario{Hosts: []Host{box(10)}, Policy: PolicyBook, Mode: mode, Lead: 2 * m,
		Requests: []Request{jobOf("a", 0, time.Hour, 8), jobOf("b", day, time.Hour, 8)}}
}

func TestAStandingClusterGetsTheIdleSiteAfterABoot(t *testing.T) {
	r := play(t, takingTurns(ClustersStanding))
	want(t, "waits", r.WaitSeconds, Spread{120, 120, 120, 120})
	want(t, "a", groupNamed(t, r, "a"), Group{Name: "a", Jobs: 1, WaitSeconds: r.WaitSeconds, Used: 8, UsedInTrace: 8})
	want(t, "b", groupNamed(t, r, "b"), Group{Name: "b", Jobs: 1, WaitSeconds: r.WaitSeconds, Used: 8})
	if idle := r.CoreHours.Idle; idle < 2*25 || idle > 2*25+2 {
		t.Errorf("%v core hours were idle, want two frontends for 25 hours, and some minutes of the workers", idle)
	}
}

func TestAJobThatIsWiderThanItsPartOfASplitRunsLonger(t *testing.T) {
	s := takingTurns(ClustersSplit)
	r := play(t, s)
	want(t, "narrowed", r.Narrowed, 2)
	want(t, "a", groupNamed(t, r, "a"), Group{Name: "a", Workers: 4, Jobs: 1, WaitSeconds: Spread{3600, 3600, 3600, 3600}, Used: 8, UsedInTrace: 8})

	s.Hosts = []Host{box(30)}
	r = play(t, s)
	want(t, "on a large site, jobs without a wait", r.AtOnce, 2)
	want(t, "workers of b", groupNamed(t, r, "b").Workers, 8)
}

func TestASplitGivesWorkersWhereTheySaveMostWaiting(t *testing.T) {
	s := takingTurns(ClustersSplit)
	s.Requests = append(slices.Repeat([]Request{jobOf("burst", 0, time.Hour, 1)}, 7), jobOf("long", 0, 100*time.Hour, 1))
	r := play(t, s)
	want(t, "workers", [2]int{groupNamed(t, r, "burst").Workers, groupNamed(t, r, "long").Workers}, [2]int{7, 1})
	want(t, "jobs without a wait", r.AtOnce, 8)
}

func TestJobsThatAStandingClusterNeverStartsAreRefusedWithTheReason(t *testing.T) {
	s := takingTurns(ClustersStanding)
	s.ExtraFor, s.KeepFree = day, 20
	s.Requests = []Request{jobOf("a", 0, 25*time.Hour, 1), jobOf("b", 0, time.Hour, 7), jobOf("b", time.Hour, time.Hour, 6)}
	r := play(t, s)
	want(t, "reasons", fmt.Sprint(r.Reasons), "[{extraFor 1} {workers 1}]")
	want(t, "core hours", r.CoreHours.Used, 6)
	want(t, "refused of b", groupNamed(t, r, "b").Refused, 1)
}

func TestAWeightNeedsAGroupWithJobs(t *testing.T) {
	s := takingTurns(ClustersStanding)
	s.Weights = map[string]int{"c": 2}
	if _, err := Run(t.Context(), s, nil); !errors.Is(err, ErrInvalid) {
		t.Errorf("got %v", err)
	}
}

// schedulerOn returns an idle scheduler with these workers and waiting jobs.
func schedulerOn(workers []model.Node, jobs ...Request) (*sharedCluster, *model.Reservation) {
	r := &model.Reservation{End: t0.Add(day), Nodes: append([]model.Node{{Name: "frontend"}}, workers...)}
	c := newSharedCluster(Request{})
	for i := range jobs {
		c.queue = append(c.queue, queued(&jobs[i]))
	}
	c.follow(r, t0)
	return c, r
}

func projectsOf(jobs []*queuedJob) (projects string) {
	for _, j := range jobs {
		projects += j.req.Project + " "
	}
	return projects
}

func TestTheSchedulerStartsJobsOnlyOnWorkersThatCanFinishThem(t *testing.T) {
	for name, c := range map[string]struct {
		worker model.Node
		starts string
	}{
		"it lasts":      {model.Node{State: model.NodeReady, Until: t0.Add(60 * m)}, "long "},
		"it ends first": {model.Node{State: model.NodeReady, Until: t0.Add(59 * m)}, "short "},
		"it is drained": {model.Node{State: model.NodeReady, Leaving: true}, ""},
		"it boots":      {model.Node{State: model.NodeBooting}, ""},
	} {
		cl, r := schedulerOn([]model.Node{c.worker}, jobOf("long", 0, 60*m, 1), jobOf("short", 0, 10*m, 1))
		want(t, name, projectsOf(cl.startJobs(r, t0)), c.starts)
	}
}

func TestTheSchedulerBackfillsOnlyWhatDoesNotDelayTheFirstWaitingJob(t *testing.T) {
	cl, r := schedulerOn([]model.Node{{Name: "w-0", State: model.NodeReady}, {Name: "w-1", State: model.NodeReady}},
		jobOf("first", 0, 60*m, 1), jobOf("wide", 0, 60*m, 2), jobOf("delays", 0, 61*m, 1), jobOf("fits", 0, 60*m, 1))
	want(t, "started", projectsOf(cl.startJobs(r, t0)), "first fits ")
}
