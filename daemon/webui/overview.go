package webui

import (
	"net/http"
	"slices"

	"vcn/api"
	"vcn/api/client"
)

const (
	firstPage = "/overview"

	overviewRowsMax = 4
	lowBudgetShare  = 0.1
	// expiryNotice is how long before its end the overview warns of a data volume.
	expiryNotice = 14 * daily
)

// overviewBody is the page on which a login ends.
type overviewBody struct {
	overviewClusters
	Budgets   []budgetLeft // of the project, and the visitor's own
	LowLater  []budgetLeft // later periods that are nearly booked
	OverQuota api.Text
	Pending   int          // requests for approval
	Failures  []api.Event  // of the last day
	Notices   []api.Event  // what the visitor has got mail about, the latest first
	AtRisk    []api.Volume // lost, or about to expire
	Orphans   orphanList
	// Files are the volumes on which the visitor has files. The page folds MoreFiles.
	Files, MoreFiles []api.OwnFiles
	// Catalogue is empty in what follows events. The page keeps the one that it has.
	Catalogue []entryGroup
}

type budgetLeft struct{ api.Balance }

// Low reports whether the budget deserves a warning.
func (b budgetLeft) Low() bool { return b.Left < lowBudgetShare*float64(b.Hours) }

// Spent returns the whole hours that are used or booked.
func (b budgetLeft) Spent() int64 { return b.Hours - int64(b.Left) }

// Whole returns the whole hours that can still be booked.
func (b budgetLeft) Whole() int64 { return int64(max(b.Left, 0)) }

func (s *Server) overviewRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET "+firstPage, s.page(s.showOverview))
	mux.HandleFunc("GET /live"+firstPage, s.live("overview", func(r *http.Request, v *visit) (any, error) { return overviewData(r, v) }, followEvents))
	// The loss of a host by gossip causes no event, so this stream polls.
	mux.HandleFunc("GET "+liveSite, s.live("overview-site", func(r *http.Request, v *visit) (any, error) { return siteData(r, v) }, followSlowly))
}

func (s *Server) showOverview(w http.ResponseWriter, r *http.Request, v *visit) error {
	if v.SeesSite() {
		site, err := siteData(r, v)
		if err != nil {
			return err
		}
		return s.show(w, v, "overview-site", "Overview", "overview", site)
	}
	body, err := overviewData(r, v)
	if err != nil {
		return err
	}
	if v.Books() {
		body.Catalogue = grouped(offeredForms(r.Context(), v))
	}
	return s.show(w, v, "overview", "Overview", "overview", body)
}

func overviewData(r *http.Request, v *visit) (b overviewBody, err error) {
	ctx := r.Context()
	if b.overviewClusters, err = readOverviewClusters(ctx, v); err != nil {
		return b, err
	}
	b.Pending = pendingApprovals(r, v)
	failures, err := v.FindEvents(ctx, client.EventFilter{Last: overviewRowsMax, Kind: "reservation.failed"})
	if err != nil {
		return b, err
	}
	b.Failures = slices.DeleteFunc(failures.Items, func(e api.Event) bool { return v.Now.Sub(e.Time) > daily })
	if b.Notices, err = readNotices(ctx, v); err != nil {
		return b, err
	}
	p, err := v.Project(ctx, v.Token.Project)
	if err != nil {
		return b, err
	}
	b.OverQuota = api.TextOf(p.OverQuota, p.OverQuotaParts)
	for _, left := range p.Balances {
		if left.Person == "" || left.Person == v.person().ID {
			b.Budgets = append(b.Budgets, budgetLeft{left})
		}
	}
	for _, later := range p.Later {
		if left := (budgetLeft{later}); left.Low() && later.Person == "" {
			b.LowLater = append(b.LowLater, left)
		}
	}
	if b.Orphans, err = loadOrphans(ctx, v, p.Name, overviewRowsMax, firstPage); err != nil {
		return b, err
	}
	own, err := myFiles(ctx, v)
	if err != nil {
		return b, err
	}
	shown := min(len(own), overviewRowsMax)
	b.Files, b.MoreFiles = own[:shown], own[shown:]
	volumes, err := v.Volumes(ctx, p.Name)
	for _, d := range volumes {
		if d.Lost || d.SnapshotOf == nil && len(d.Uses) == 0 && d.Expires != nil && d.Expires.Sub(v.Now) < expiryNotice {
			b.AtRisk = append(b.AtRisk, d)
		}
	}
	return b, err
}
