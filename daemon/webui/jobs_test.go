package webui_test

import (
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/rolls/guestapi"
)

// queueStage returns a running cluster with Slurm and notebooks, and the personal link of lena, who is no admin.
func queueStage(t *testing.T) (s *stage, queue *frontendtest.Queue, link string) {
	s, queue = newStage(t, controltest.Options{Hosts: 1}), new(frontendtest.Queue)
	s.frontends.Run = queue.Run
	spec := controltest.Spec("lab", 1)
	spec.Rolls, spec.Users = []string{"slurm", "jupyter"}, append(spec.Users, api.User{Name: "lena", Link: true})
	r := s.reserve(spec)
	s.Settle()
	links, err := s.api.MakeLinks(t.Context(), r.ID, api.LinksRequest{Accounts: []string{"lena"}})
	if err != nil {
		t.Fatal(err)
	}
	return s, queue, links.Items[1].Path
}

func TestANotebookIsStartedAsAJobAndStopped(t *testing.T) {
	s, queue, link := queueStage(t)
	lena := s.visitor("")
	page := lena.get(link).address(t, "/apps/jupyter-job/job")
	lena.get(page).wants(t, "up to 7GiB", `id="gpus"`)
	lena.post(page, url.Values{"cpus": {"2"}, "memory": {"plenty"}}).wants(t, `role="alert"`, `value="plenty"`)
	lena.post(page, url.Values{"cpus": {"2"}}).wants(t, "It waits for a worker.", "with 2 cores")
	if _, err := s.api.Change(t.Context(), "lab", api.Change{Workers: map[string]int{"compute": 2}}, ""); err != nil {
		t.Fatal(err)
	}
	lena.get(page).wants(t, "The worker compute-1 is starting.")
	queue.StartAll()
	lena.get(page).wants(t, "It is ready on compute-0.", link+"/apps/jupyter-job?")
	lena.post(page, url.Values{"stop": {"1"}}).wants(t, `id="start-app"`)
}

func TestOnlyAnAdminSeesAndCancelsTheJobsOfOthers(t *testing.T) {
	s, queue, link := queueStage(t)
	queue.Submit(guestapi.Job{Name: "exam", Account: "alice", State: guestapi.JobWaiting})
	queue.Submit(guestapi.Job{Name: "<b>fit", Account: "lena", State: guestapi.JobWaiting})
	queue.StartAll()
	lena, owner := s.visitor(""), s.visitor(s.Operator)
	own := lena.get(link + "/jobs")
	if own.has("exam<") || !own.has("job-timer") {
		t.Errorf("the student's page is\n%s", own.text)
	}
	lena.get(own.address(t, "/jobs/2")).wants(t, "output of &lt;b&gt;fit")
	lena.post(link+"/jobs", url.Values{"cancel": {"1"}}).wants(t, "does not know this job")
	lena.post(link+"/jobs", url.Values{"cancel": {"--user=alice"}}).wants(t, "such as 12")
	owner.post(owner.get("/clusters/lab").address(t, "/jobs?"), url.Values{"cancel": {"2"}}).wants(t, "The job is cancelled.", "of lena")
	if lena.get(link + "/jobs").has("job-timer") {
		t.Error("a page without open jobs keeps the cluster in use")
	}
}
