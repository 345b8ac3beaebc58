package webui

import (
	"cmp"
	"net/http"
	"slices"

	"vcn/api"
)

// jobRecordShownMax is how many jobs the page shows at once. The filter reaches the others.
const jobRecordShownMax = 200

// jobRecordBody is the page of a cluster's last jobs. It needs no login, and so has neither output nor buttons.
type jobRecordBody struct {
	List          api.JobList
	Heading, Back string // what the jobs are of, and its address
	Runs          bool
	Account       string // the one that is chosen; empty for all
	Accounts      []string
	OnlyFailed    bool
	Command       string
}

// newJobRecord returns the jobs of a list that a request's filter lets through.
func newJobRecord(r *http.Request, list api.JobList) jobRecordBody {
	b := jobRecordBody{List: list, Account: r.URL.Query().Get("account"), OnlyFailed: r.URL.Query().Get("failed") != ""}
	for _, j := range list.Items {
		b.Accounts = append(b.Accounts, j.Account)
	}
	if b.Account != "" {
		b.Accounts = append(b.Accounts, b.Account)
	}
	slices.Sort(b.Accounts)
	b.Accounts = slices.Compact(b.Accounts)
	chosen := slices.DeleteFunc(list.Items, func(j api.Job) bool {
		hasFailed := j.State == api.JobFailed || j.Cause != ""
		return b.Account != "" && j.Account != b.Account || b.OnlyFailed && !hasFailed
	})
	shown := min(len(chosen), jobRecordShownMax)
	b.List.Items, b.List.More = chosen[:shown], len(chosen)-shown
	return b
}

// Row returns a job for a page.
func (jobRecordBody) Row(j api.Job, page view) jobRow { return jobRow{j, page.Zone, page.Now} }

func (s *Server) showClusterJobs(w http.ResponseWriter, r *http.Request, v *visit) error {
	c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	list, err := v.ClusterJobs(r.Context(), c.ID, "")
	if err != nil {
		return err
	}
	b := newJobRecord(r, list)
	b.Heading, b.Back, b.Runs = cmp.Or(c.Spec.Title, c.Name), "/clusters/"+c.ID, usable(c)
	b.Command = command("vcnctl", "job", "list", c.ID)
	s.render(w, http.StatusOK, "job-record", view{Title: "Jobs · " + b.Heading, Section: "clusters", Who: v, Zone: v.Zone, Body: b})
	return nil
}

func (s *Server) showEndedJobs(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	list, err := v.API.EndedJobs(r.Context(), v.ID)
	if err != nil {
		return err
	}
	b := newJobRecord(r, list)
	b.Heading, b.Back = v.Heading(), v.Base
	return s.showIn(w, v, http.StatusOK, "job-record", "Jobs · "+b.Heading, b)
}

// orEndedJobs serves a page of jobs. After the cluster's end, its address leads to the jobs that were recorded.
func (s *Server) orEndedJobs(mux *http.ServeMux, pattern string, h func(http.ResponseWriter, *http.Request, *workspaceVisit) error) {
	s.workspacePageOr(mux, pattern, h, func(r *http.Request, v *workspaceVisit) string {
		if v.EndedJobs {
			return v.Base + "/ended-jobs"
		}
		if v.Who == nil || v.ID != "" {
			return ""
		}
		course, _ := api.SplitWorkspaceID(r.PathValue("workspace"))
		c, _, err := v.Who.Reservation(r.Context(), cmp.Or(r.URL.Query().Get("date"), course), 0, 0)
		if err != nil || !c.Jobs || usable(c) {
			return ""
		}
		return "/clusters/" + c.ID + "/jobs"
	})
}
