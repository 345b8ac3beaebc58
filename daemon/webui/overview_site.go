package webui

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

const (
	// The charts reach peaksSpan back and ahead, each in peaksSteps steps.
	peaksSpan  = 14 * daily
	peaksSteps = 56

	siteRowsMax = 8
	// projectDetailsMax bounds the requests for the list of projects.
	projectDetailsMax = 100
)

// siteBody is an operator's overview. It says whether the site is well, how full it was and will be, and who uses it.
type siteBody struct {
	Health      hostsBody
	From, Until time.Time
	Peaks       []peakChart
	Pending     int // requests for approval
	Waitlist    []api.Reservation
	Reboots     []api.HostReboot  // that are not over
	Maintenance []api.Maintenance // but for reboots
	Projects    []projectUse      // the largest
}

// peakChart has the peaks of a class of hosts, or of a pool of devices. A peak is the percentage of the scarcest resource.
type peakChart struct {
	Name, Title string
	Bars        []peakBar
	Was, WillBe peakBar // the highest
}

type peakBar struct {
	From    time.Time
	Percent int
}

// Scarce reports whether little is left.
func (b peakBar) Scarce() bool { return b.Percent > 100*(1-scarceShare) }

// projectUse is a project with what it was charged in this month.
type projectUse struct {
	api.ProjectDetail
	Running        int
	ChargedSeconds int64 // of cores
	Brief          bool  // its limits were not asked for
}

// OwnBalances returns the balances of the project, without those of its members.
func (p projectUse) OwnBalances() (own []budgetLeft) {
	for _, b := range p.Balances {
		if b.Person == "" {
			own = append(own, budgetLeft{b})
		}
	}
	return own
}

// Managers returns their names.
func (p projectUse) Managers() (names []string) {
	for _, m := range p.Members {
		if m.Role == api.RoleManager {
			names = append(names, cmp.Or(m.Name, m.Mail, m.Subject))
		}
	}
	return names
}

func (s *Server) showSite(w http.ResponseWriter, r *http.Request, v *visit) error {
	b := siteBody{From: v.Now.Add(-peaksSpan), Until: v.Now.Add(peaksSpan), Pending: v.Pending()}
	ask, ctx := errgroup.WithContext(r.Context())
	ask.Go(func() (err error) { b.Health, err = loadHosts(r, v); return err })
	ask.Go(func() (err error) { b.Projects, err = projectsByUse(ctx, v, siteRowsMax); return err })
	ask.Go(func() error { return b.loadPeaks(ctx, v) })
	ask.Go(func() error { return b.loadWaiting(ctx, v) })
	if err := ask.Wait(); err != nil {
		return err
	}
	b.Projects = b.Projects[:min(len(b.Projects), siteRowsMax)]
	return s.show(w, v, "overview-site", "Overview", "overview", b)
}

func (b *siteBody) loadPeaks(ctx context.Context, v *visit) error {
	ahead, err := v.Overview(ctx, api.OverviewRequest{From: v.Now, Until: b.Until, Steps: peaksSteps, Slots: 1})
	if err != nil {
		return err
	}
	past, err := v.Overview(ctx, api.OverviewRequest{From: b.From, Until: v.Now, Steps: peaksSteps, Slots: 1, Past: true})
	if err != nil && !unknownToLeader(err) {
		return err
	}
	b.Maintenance = slices.DeleteFunc(ahead.Maintenance, func(m api.Maintenance) bool { return m.Reboot })
	for _, row := range ahead.Rows {
		if row.Hosts == 0 {
			continue
		}
		was := make([]peakBar, peaksSteps)
		if i := slices.IndexFunc(past.Rows, func(r api.OverviewRow) bool { return r.Name == row.Name }); i >= 0 {
			was = peaksOf(past.Rows[i])
		}
		willBe, byHeight := peaksOf(row), func(a, b peakBar) int { return a.Percent - b.Percent }
		title := wording.Capital(row.Name) + " hosts"
		if pool, ok := strings.CutPrefix(row.Name, api.DeviceResource("")); ok {
			title = "Devices of " + pool
		}
		b.Peaks = append(b.Peaks, peakChart{row.Name, title, slices.Concat(was, willBe), slices.MaxFunc(was, byHeight), slices.MaxFunc(willBe, byHeight)})
	}
	return nil
}

func peaksOf(row api.OverviewRow) (bars []peakBar) {
	for _, step := range row.Steps {
		least, _ := row.Share(step)
		bars = append(bars, peakBar{step.From, int(math.Round(100 * (1 - least)))})
	}
	return bars
}

func (b *siteBody) loadWaiting(ctx context.Context, v *visit) error {
	live, _, err := v.FindReservations(ctx, client.Find{Brief: true})
	if err != nil {
		return err
	}
	b.Waitlist = slices.DeleteFunc(live, func(r api.Reservation) bool { return r.State != api.StateWaitlisted })
	plan, err := v.Reboots(ctx)
	if unknownToLeader(err) {
		return nil
	}
	b.Reboots = slices.DeleteFunc(plan.Hosts, func(h api.HostReboot) bool { return !h.State.Pending() })
	return err
}

// projectsByUse returns the projects, first those that were charged most in this month. Only so many get their details.
func projectsByUse(ctx context.Context, v *visit, detailed int) ([]projectUse, error) {
	projects, err := v.ListProjects(ctx)
	if err != nil {
		return nil, err
	}
	month, err := v.Ledger(ctx, api.LedgerRequest{From: v.Now.UTC().Format("2006-01") + "-01", By: api.LedgerByProject})
	if err != nil {
		return nil, err
	}
	charged := map[string]int64{}
	for _, row := range month.Rows {
		charged[row.Project] += row.Charged.CPUSeconds
	}
	slices.SortStableFunc(projects, func(a, b api.Project) int {
		return cmp.Or(cmp.Compare(charged[b.Name], charged[a.Name]), b.Running-a.Running)
	})
	var all []projectUse
	for i, p := range projects {
		if i >= detailed {
			all = append(all, projectUse{api.ProjectDetail{Name: p.Name, Description: p.Description, Suspended: p.Suspended}, p.Running, charged[p.Name], true})
			continue
		}
		detail, err := v.Project(ctx, p.Name)
		if err != nil && problemOf(err).Status >= http.StatusInternalServerError { // usage outlives its project
			return nil, err
		}
		detail.Name = p.Name
		all = append(all, projectUse{detail, p.Running, charged[p.Name], false})
	}
	return all, nil
}
