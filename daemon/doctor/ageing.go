package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

const (
	oneDay = 24 * time.Hour
	// uncheckedMax is how long vcn may not look for updates of an image in use, unless the policy allows more.
	uncheckedMax = 90 * oneDay
	// unpatchedMax is how long a node may lack an update on a site without the policy patchWithin.
	unpatchedMax = 14 * oneDay
	// rebuildMax is how long the leader and a builder get for an image that the policy wants anew.
	rebuildMax = oneDay
)

// findSourceFaults finds hosts that build images from old lists of packages.
//
// Findings of the kind image:
//   - "it cannot read the package sources of": The host cannot read its mirror. It builds images from old package
//     lists, so these images get no updates.
func (e *exam) findSourceFaults() {
	for i := range e.hosts {
		h := &e.hosts[i]
		for _, f := range e.vitals(h.ID).Sources {
			e.find(api.Finding{Kind: api.FindingImage, Host: h.Name,
				Problem: "it cannot read the package sources of " + f.System + ", so its images get no updates: " + f.Reason}.
				WithRemedy("mend the mirror, or name another in %s and restart vcnd there; then run %s", api.Verbatim("images.sources"), api.Verbatim("vcnctl image build --fresh")))
		}
	}
}

// findUncheckedImages finds the images in use whose updates nobody knows, because no later edition is built.
//
// Findings of the kind image:
//   - "vcn has not looked for updates of": vcn does not know which updates the listed images lack. The limit is 90
//     days, or longer if the policy `freshImages` allows that. If the policy `patchWithin` is set, its value is the
//     limit.
func (e *exam) findUncheckedImages() {
	m, _ := e.View.Meta()
	limit, counts := max(uncheckedMax, m.Policy.FreshImages+rebuildMax), (*model.Reservation).Live
	pace := e.View.PatchPace()
	if pace.Within > 0 { // the leader checks the images of running clusters many times within that
		limit, counts = pace.Within, func(r *model.Reservation) bool {
			since := slices.MaxFunc([]time.Time{pace.Since, r.Provision}, time.Time.Compare)
			return r.Running() && e.Now.Sub(since) > pace.Within
		}
	}
	var old []string
	failure := ""
	for recipe, checked := range e.uncheckedImages(limit, counts) {
		img, _ := e.View.Image(recipe)
		when := "never"
		if !checked.IsZero() {
			when = "last on " + checked.UTC().Format(time.DateOnly)
		}
		old = append(old, fmt.Sprintf("%s (%s), %s", img.Appliance, strings.Join(img.Rolls, " "), when))
		failure = max(failure, e.View.EditionFailure(recipe)) // any, but the same each time
	}
	if len(old) == 0 {
		return
	}
	slices.Sort(old)
	remedy := api.Textf("the leader has them checked or built anew within an hour; if not, %s and its log say why", api.Verbatim("vcnctl image list"))
	switch {
	case failure != "":
		remedy = api.Textf("remove the cause, and run %s with their rolls. The last build has failed: %s", api.Verbatim("vcnctl image build --fresh"), failure)
	case m.Policy.FreshImages == 0 && pace.Within == 0:
		remedy = api.Textf("have them built anew regularly: %s. %s then lists what nodes lack", api.Verbatim("vcnctl policy set --fresh-images 30d"), api.Verbatim("vcnctl image updates CLUSTER"))
	}
	e.find(api.Finding{Kind: api.FindingImage, Things: old,
		Problem: fmt.Sprintf("vcn has not looked for updates of %s in use for more than %s", wording.Count(len(old), "image"), wording.Span(limit))}.
		WithRemedy("%s", remedy))
}

// uncheckedImages returns, by recipe, up to when the updates of an image are known. It has the built images that were not
// checked within a limit, and that a reservation which counts names.
func (e *exam) uncheckedImages(limit time.Duration, counts func(*model.Reservation) bool) map[string]time.Time {
	unchecked := map[string]time.Time{}
	for _, img := range e.View.Images() {
		latest, _ := e.View.Image(e.View.LatestImage(img.Recipe))
		if latest.State != model.ImageReady || latest.Imported != nil {
			continue
		}
		if checked := e.View.ImageChecked(&latest); e.Now.Sub(checked) > limit {
			unchecked[img.Recipe] = checked
		}
	}
	if len(unchecked) == 0 {
		return nil // the usual case needs no look at each reservation
	}
	named := map[string]time.Time{}
	for r := range e.View.EachReservation() {
		if !counts(r) {
			continue
		}
		for _, recipe := range r.Recipes {
			if checked, ok := unchecked[recipe]; ok {
				named[recipe] = checked
			}
		}
	}
	return named
}

// findUnpatchedNodes finds the running nodes that have lacked a known update for too long. Parked clusters run nothing.
//
// Findings of the kind image:
//   - "have lacked updates for more than": Running nodes have lacked a known update for 14 days, and the policy
//     `patchWithin` is not set.
//   - "are overdue for updates": Running nodes have missed the deadline of the policy `patchWithin`.
func (e *exam) findUnpatchedNodes() {
	pace := e.View.PatchPace()
	due := func(r *model.Reservation, known time.Time) time.Time {
		if pace.Within == 0 {
			return known.Add(unpatchedMax)
		}
		return pace.Deadline(known, r.ReadyAt)
	}
	var late []string
	for r := range e.View.EachRunning() {
		var nodes []string
		oldest := e.Now
		for i := range r.Nodes {
			if since := e.View.Updates(&r.Nodes[i]).Since; !since.IsZero() && e.Now.After(due(r, since)) {
				nodes, oldest = append(nodes, r.Nodes[i].Name), model.Earliest(oldest, since)
			}
		}
		if len(nodes) > 0 {
			late = append(late, fmt.Sprintf("%s of project %s: %s, since %s", r.Name, r.Project, hostlist.Fold(nodes), oldest.UTC().Format(time.DateOnly)))
		}
	}
	if len(late) == 0 {
		return
	}
	slices.Sort(late)
	f := api.Finding{Kind: api.FindingImage, Things: late,
		Problem: fmt.Sprintf("nodes of %s have lacked updates for more than %s", wording.Count(len(late), "cluster"), wording.Span(unpatchedMax))}.
		WithRemedy("have vcn renew nodes by itself: %s. Clusters of release 0.5 then only get warnings; their owners run %s. %s lists the updates",
			api.Verbatim("vcnctl policy set --patch-within 14d"), api.Verbatim("vcnctl node reinstall"), api.Verbatim("vcnctl image updates CLUSTER"))
	if pace.Within > 0 {
		f.Problem = fmt.Sprintf("nodes of %s are overdue for updates, by the policy of %s", wording.Count(len(late), "cluster"), wording.Span(pace.Within))
		f = f.WithRemedy("%s says what vcn waits for, or why it cannot renew them, and what their owner can do", api.Verbatim("vcnctl show CLUSTER"))
	}
	e.find(f)
}
