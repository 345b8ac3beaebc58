package webui_test

import (
	"context"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// lastNight returns a job of an account that ran out of memory, one that runs, and one that waits.
func lastNight(account string) []guestapi.Job {
	start := time.Now().Add(-9 * time.Hour)
	return []guestapi.Job{
		{ID: "1", Name: account + "<b>fit.sh", Account: account, State: guestapi.JobFailed, Cause: guestapi.CauseMemory, Reason: "it ran out of memory",
			CPUs: 2, MemoryMiB: 2048, LimitMinutes: 240, Nodes: "compute-0", Submitted: start, Started: start, Ended: start.Add(25 * time.Minute)},
		{ID: "2", Name: account + "-long.sh", Account: account, State: guestapi.JobRunning, CPUs: 8, MemoryMiB: 14336, Nodes: "compute-[0-1]", Submitted: start, Started: start},
		{ID: "3", Name: account + "-next.sh", Account: account, State: guestapi.JobWaiting, Reason: "other jobs come first", CPUs: 1, MemoryMiB: 896, LimitMinutes: 30, Submitted: start},
	}
}

// reserveWithSlurm returns a running cluster of alice, who is its admin, and of lena, who has a link.
func (s *stage) reserveWithSlurm(edit func(*api.Spec)) api.Reservation {
	spec := controltest.Spec("lab", 1)
	spec.Rolls, spec.Users = []string{"slurm"}, append(spec.Users, api.User{Name: "lena", Link: true})
	edit(&spec)
	c := s.reserve(spec)
	s.Settle()
	return c
}

func (s *stage) release(t *testing.T, id string) {
	t.Helper()
	if _, err := s.api.Release(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	s.Settle()
}

func TestTheLastJobsAreSeenAfterTheEnd(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserveWithSlurm(func(*api.Spec) {})
	member := s.visitor(s.token("studio"))
	bookmark := member.get(page(c)).address(t, "/jobs?")
	s.release(t, c.ID)
	notebook := guestapi.Job{ID: "4", Name: "notebook", Account: "lena", State: guestapi.JobFailed, Cause: guestapi.CauseWorker, Reason: "its worker failed", Ended: time.Now()}
	s.RecordJobs(c.ID, append(lastNight("alice"), notebook)...)

	jobs := member.get(member.get(page(c)).address(t, "/jobs"))
	jobs.wants(t, "alice&lt;b&gt;fit.sh", "it ran out of memory", "2 cores, 2 GiB", "for 4 h", "25 min", "no time limit")
	jobs.lacks(t, "job-note", "its worker failed", ">running<", "other jobs come first")
	if cut := strings.Count(jobs.text, "the cluster ended before it was done"); cut != 3 {
		t.Errorf("%d jobs have ended with the cluster", cut)
	}
	if unsure := strings.Count(jobs.text, "it is not known whether it began"); unsure != 1 {
		t.Errorf("%d jobs may have begun in the last minute; want the one that waited", unsure)
	}
	member.get(bookmark).wants(t, "it ran out of memory")
	member.get(jobs.path+"?account=lena").lacks(t, "fit.sh")

	viewer, err := s.api.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleViewer})
	if err != nil {
		t.Fatal(err)
	}
	for _, stranger := range []*visitor{s.visitor(viewer.Secret), s.visitor(s.token("other"))} {
		stranger.get(jobs.path).lacks(t, "fit.sh")
		stranger.get(bookmark).lacks(t, "fit.sh")
		stranger.get(page(c)).lacks(t, "last-jobs")
	}
}

func TestAJobWhoseFrontendWasLostIsNotSaidToHaveEnded(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserveWithSlurm(func(*api.Spec) {})
	s.RecordJobs(c.ID, lastNight("alice")...)
	member := s.visitor(s.token("studio"))
	member.get(page(c)+"/jobs").wants(t, "does not answer now", ">running<", "other jobs come first")
	s.release(t, c.ID)
	jobs := member.get(page(c) + "/jobs")
	jobs.wants(t, "did not answer at the end", "it was running when the frontend last answered", ">unknown<", "it ran out of memory")
	jobs.lacks(t, ">running<", "the cluster ended before")
}

func TestAClusterThatStopsIsNotSaidToLackItsJobsForGood(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserveWithSlurm(func(*api.Spec) {})
	if _, err := s.api.Release(t.Context(), c.ID); err != nil {
		t.Fatal(err)
	}
	jobs := s.visitor(s.token("studio")).get(page(c) + "/jobs")
	jobs.wants(t, "Ask again when it has ended")
	jobs.lacks(t, "never does")
}

func TestAFrontendThatRunsIsAskedWithoutALogin(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1}, func(c *httpapi.Config) {
		c.Jobs = func(_ context.Context, id string) (model.JobRecord, error) {
			return model.JobRecord{Reservation: id, Taken: time.Now(), Jobs: guestapi.FormatJobHistory(lastNight("lena"))}, nil
		}
	})
	c := s.reserveWithSlurm(func(*api.Spec) {})
	jobs := s.visitor(s.Operator).get(page(c) + "/jobs")
	jobs.wants(t, "lena-next.sh", "other jobs come first", "1 core, 896 MiB", "for 30 min")
	jobs.lacks(t, "job-note", "Cancel")
	s.visitor(s.Operator).get(jobs.path+"?failed=yes").lacks(t, "lena-next.sh")
}

func TestAStudentSeesHerOwnJobsOfTheLastDate(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserveWithSlurm(func(*api.Spec) {})
	links, err := s.api.MakeLinks(t.Context(), c.ID, api.LinksRequest{Accounts: []string{"lena"}})
	if err != nil {
		t.Fatal(err)
	}
	lena, link := s.visitor(""), links.Items[1].Path
	lena.get(link).lacks(t, "ended-jobs")
	if _, err := s.api.Park(t.Context(), c.ID, api.ParkRequest{}); err != nil {
		t.Fatal(err)
	}
	s.RecordJobs(c.ID, append(lastNight("alice"), lastNight("lena")...)...)
	s.Settle()
	for _, address := range []string{lena.get(link).address(t, "/ended-jobs"), link + "/jobs", link + "/jobs/1", link + "/ended-jobs?account=alice&failed="} {
		lena.get(address).lacks(t, "alice-", "alice&lt;")
	}
	lena.get(link+"/jobs").wants(t, "lena&lt;b&gt;fit.sh", "it waits until the cluster is resumed", "the cluster was parked before it was done")
}

func TestOnlyMembersWithAnAccountSeeTheJobsAlsoAfterTheEnd(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	ben, benID := s.colleague(t, "ben")
	cluster := rita.post("/reserve/notebook", shortFormOf(t, rita.get("/reserve/notebook")))
	s.Settle()
	rita.post("/courses/notebook-rita-lind/people/add?way=members", url.Values{"members": {"ben"}})
	c, _ := s.FSM.View().ReservationByName("studio", "notebook-rita-lind")
	s.release(t, c.ID)
	s.RecordJobs(c.ID, append(lastNight(c.Spec.Users[0].Name), lastNight("ben")...)...)
	hers := c.Spec.Users[0].Name + "-long.sh"

	rita.get(cluster.path+"/jobs").wants(t, hers, "ben-long.sh")
	s.visitor(s.Operator).get(cluster.path+"/jobs").wants(t, hers, "ben-long.sh")
	ben.get(cluster.path+"/jobs").wants(t, hers, "ben-long.sh")
	cleo, _ := s.colleague(t, "cleo")
	cleo.get(cluster.path).lacks(t, cluster.path+"/jobs")
	cleo.get(cluster.path+"/jobs").refused(t, 403, "belongs to Rita Lind")

	s.Apply(fsm.PersonRemove{Person: benID})
	if record, _ := s.FSM.View().JobRecord(c.ID); strings.Contains(record.Jobs, "ben") || !strings.Contains(record.Jobs, hers) {
		t.Errorf("after ben has left the site, the state has\n%s", record.Jobs)
	}
}

func TestTheOutputOfAJobSaysThatMemoryRanOut(t *testing.T) {
	s, queue, link := queueStage(t)
	queue.Submit(lastNight("lena")[0])
	lena := s.visitor("")
	lena.get(link+"/jobs").wants(t, "2 cores, 2 GiB", "for 4 h")
	lena.get(link+"/jobs/1").wants(t, "It ran out of memory.", "It had 2 GiB. Ask for more, with <code>sbatch --mem</code>.", "output of lena")
}
