package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

const (
	oneDay = 24 * time.Hour
	// imageAgeMax is the age from which an image in use is a finding, unless the policy allows more.
	imageAgeMax = 90 * oneDay
	// rebuildMax is how long the leader and a builder get for an image that the policy wants anew.
	rebuildMax = oneDay
)

// findSourceFaults finds hosts that build images from old lists of packages.
func (e *exam) findSourceFaults() {
	for i := range e.hosts {
		h := &e.hosts[i]
		for _, f := range e.vitals(h.ID).Sources {
			e.find(api.Finding{Kind: api.FindingImage, Host: h.Name,
				Problem: "it cannot read the package sources of " + f.System + ", so its images get no updates: " + f.Reason,
				Remedy:  "mend the mirror, or name another in images.sources and restart vcnd there; then run vcnctl image build --fresh"})
		}
	}
}

// findOldImages finds the old images from which reservations would get new disks.
func (e *exam) findOldImages() {
	m, _ := e.View.Meta()
	limit := max(imageAgeMax, m.Policy.FreshImages+rebuildMax)
	var old []string
	for recipe := range e.recipesInUse() {
		img, _ := e.View.Image(e.View.LatestImage(recipe))
		built := img.State == model.ImageReady && img.Imported == nil
		if built && e.Now.Sub(img.Wanted) > limit {
			old = append(old, fmt.Sprintf("%s (%s) of %s", img.Appliance, strings.Join(img.Rolls, " "), img.Wanted.UTC().Format(time.DateOnly)))
		}
	}
	if len(old) == 0 {
		return
	}
	slices.Sort(old)
	remedy := "have them built anew regularly: vcnctl policy set --fresh-images 30d"
	if m.Policy.FreshImages > 0 {
		remedy = "the leader has them built anew within an hour; if not, vcnctl image list and its log say why"
	}
	e.find(api.Finding{Kind: api.FindingImage, Things: old, Remedy: remedy,
		Problem: fmt.Sprintf("clusters use %s without the security updates of the last %d days", wording.Count(len(old), "image"), limit/oneDay)})
}

// recipesInUse returns the recipes that live reservations name.
func (e *exam) recipesInUse() map[string]bool {
	used := map[string]bool{}
	for r := range e.View.EachReservation() {
		if !r.Live() {
			continue
		}
		for _, recipe := range r.Recipes {
			used[recipe] = true
		}
	}
	return used
}
