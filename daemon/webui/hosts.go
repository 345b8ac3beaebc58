package webui

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/warning"
)

const (
	failuresShown = 5
	thingsShown   = 10  // of one finding
	urgentMax     = 50  // clusters with conditions that the page shows
	hostsShown    = 100 // the others are a click away
	// doctorPatience is how long the page waits for findings. The doctor waits ten seconds for a backup repository that is silent.
	doctorPatience = 15 * time.Second
)

// hostsBody is the page of all hosts.
type hostsBody struct {
	Status   api.Status
	Verdict  string
	Troubles []trouble // the doctor's findings
	Impaired []trouble // the conditions of clusters, which an owner may have caused
	Advice   []api.Finding
	Hosts    []api.Host
	More     int // hosts that are not shown
	peaks    []rowPeak
	All      bool // the visitor has asked for all hosts
	Running  int  // clusters
	Pools    []api.Pool
	Policy   api.Policy
	Failures []api.Event
	Installs []api.Install // machines that become hosts
}

// trouble is something that an operator should look at.
type trouble struct {
	api.Finding
	Link, LinkText string // a page that says more
}

// Fixable reports whether the hosts can mend one of the troubles, if they may delete data.
func (b hostsBody) Fixable() bool {
	return slices.ContainsFunc(b.Troubles, func(t trouble) bool { return t.Fixable })
}

// Scarce returns the peaks at which little is free.
func (b hostsBody) Scarce() []rowPeak {
	return slices.DeleteFunc(slices.Clone(b.peaks), func(p rowPeak) bool { return !p.Scarce() })
}

func (s *Server) hostsRoutes(mux *http.ServeMux) {
	p := formPage[hostsBody]{s, mux, "hosts", "hosts", titled[hostsBody]("Hosts"), loadHosts}
	p.serve("/hosts")
	s.policyRoutes(mux)
	mux.HandleFunc("GET /report.zip", s.page(downloadReport))
	mux.HandleFunc("GET /live/hosts", s.live(p.name, p.liveData, followSlowly))
	p.form("/hosts/placement", setPlacement)
	p.form("/hosts/fix", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.Fix(r.Context())
		return "/hosts", err
	})
}

// setPlacement changes where the site puts new nodes.
func setPlacement(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	return "/hosts", client.Update(r.Context(), func(ctx context.Context) error {
		policy, err := v.Policy(ctx)
		if err != nil {
			return err
		}
		policy.Placement = r.PostFormValue("placement")
		_, err = v.SetPolicy(ctx, policy)
		return err
	})
}

func loadHosts(r *http.Request, v *visit) (hostsBody, error) {
	b := hostsBody{All: r.URL.Query().Get("all") == "true"}
	var urgent []api.Reservation
	var found []api.Finding
	var examined bool
	ask, ctx := errgroup.WithContext(r.Context())
	ask.Go(func() (err error) { b.Status, err = v.Status(ctx, client.StatusQuery{}); return err })
	ask.Go(func() (err error) { b.Policy, err = v.Policy(ctx); return err })
	ask.Go(func() (err error) { b.Hosts, err = v.ListHosts(ctx); return err })
	ask.Go(func() (err error) {
		b.Installs, err = v.ListInstalls(ctx)
		b.Installs = slices.DeleteFunc(b.Installs, func(i api.Install) bool { return i.State == api.InstallJoined })
		return err
	})
	ask.Go(func() (err error) { b.Pools, err = v.ListPools(ctx); return err })
	ask.Go(func() error {
		b.Advice, _ = v.Findings(ctx, client.DoctorQuery{Advice: true}) // the page is shown without it
		return nil
	})
	ask.Go(func() error {
		projects, err := v.ListProjects(ctx)
		for _, p := range projects {
			b.Running += p.Running
		}
		return err
	})
	ask.Go(func() error {
		ctx, cancel := context.WithTimeout(ctx, doctorPatience)
		defer cancel()
		all, err := v.Findings(ctx, client.DoctorQuery{Passive: true})
		found, examined = all, err == nil
		return nil
	})
	ask.Go(func() (err error) {
		urgent, _, err = v.FindReservations(ctx, client.Find{Limit: urgentMax, Brief: true})
		return err
	})
	ask.Go(func() (err error) { b.peaks, err = peaksAhead(ctx, v, bookable); return err })
	ask.Go(func() (err error) {
		b.Failures, err = latestEvents(ctx, v, client.EventFilter{Last: failuresShown, Failures: true})
		return err
	})
	if err := ask.Wait(); err != nil {
		return b, err
	}
	if !examined {
		found = findingsOfStatus(b.Status)
	}
	slices.SortFunc(b.Hosts, func(a, b api.Host) int {
		return cmp.Or(cmp.Compare(b.Status, a.Status), cmp.Compare(len(b.Warnings), len(a.Warnings)), cmp.Compare(a.Name, b.Name))
	})
	b.Troubles, b.Impaired = troubles(found), impairedClusters(urgent)
	if !b.All && len(b.Hosts) > hostsShown {
		b.Hosts, b.More = b.Hosts[:hostsShown], len(b.Hosts)-hostsShown
	}
	b.Verdict = verdict(b)
	return b, nil
}

// verdict says in one sentence whether all is well.
func verdict(b hostsBody) string {
	if n := len(b.Troubles); n > 0 {
		return count(n, "thing") + " to look at"
	}
	well := "All is well"
	if len(b.Failures) > 0 {
		well = "All is well now"
	}
	return fmt.Sprintf("%s: %s alive, %s running.", well, count(b.Status.HostsAlive, "host"), count(b.Running, "cluster"))
}

// findingsOfStatus returns what to show when the doctor does not answer. The status has some of its findings as warnings.
func findingsOfStatus(status api.Status) []api.Finding {
	out := []api.Finding{{Problem: "The hosts could not be examined in time, so this list may lack something."}}
	for _, w := range status.AllWarnings() {
		out = append(out, api.Finding{Problem: w.Message, ProblemParts: w.Parts})
	}
	return out
}

const (
	// conditionMissing says that a booking lacks a host or something else that it needs.
	conditionMissing = "missing_resources"
	// conditionMoved says that vcn has found other hosts for a booking. Nothing is left to do.
	conditionMoved = "resources_changed"
)

// troubles prepares the doctor's findings for a page.
func troubles(found []api.Finding) (out []trouble) {
	for _, f := range found {
		if len(f.Things) > thingsShown && f.Kind != api.FindingRecovery { // the operator decides by that list
			f = f.WithThings(append(f.ThingTexts()[:thingsShown], api.Textf("and %s more", api.Number(len(f.Things)-thingsShown))))
		}
		t := trouble{Finding: f}
		if slices.ContainsFunc(out, func(o trouble) bool { return o.Manual == f.Manual }) {
			t.Manual = ""
		}
		if f.Reservation != "" {
			t.Link, t.LinkText = "/clusters/"+f.Reservation, "Show the cluster"
		}
		switch f.Kind {
		case api.FindingUnknown:
			t.Link, t.LinkText = "/volumes#unknown", "Show the volumes"
		case api.FindingLost:
			t.Link, t.LinkText = cmp.Or(t.Link, "/volumes"), cmp.Or(t.LinkText, "Show the volumes")
		case api.FindingImage:
			t.Finding = t.WithProblem("%s", sentenceOf(f.ProblemText()))
			t.Link, t.LinkText = "/images", "Show the images"
		}
		out = append(out, t)
	}
	return out
}

// impairedClusters lists the conditions of clusters. They do not count for the health of the site, because a node
// that its owner has stopped causes one, too.
func impairedClusters(urgent []api.Reservation) (out []trouble) {
	for _, r := range urgent {
		for _, c := range r.Conditions {
			if c.Type == conditionMoved {
				continue
			}
			out = append(out, trouble{api.Finding{}.WithProblem("%s: %s", r.Name, warning.StatusLine(r, c.Message)), "/clusters/" + r.ID, "Show the cluster"})
		}
	}
	return out
}

func downloadReport(w http.ResponseWriter, r *http.Request, v *visit) error {
	archive, err := v.Report(r.Context())
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition", `attachment; filename="vcn-report.zip"`)
	_, _ = w.Write(archive) // the browser has left
	return nil
}
