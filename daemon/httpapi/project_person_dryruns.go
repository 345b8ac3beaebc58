package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/internal/caller"
	"vcn/internal/plaintext"
)

// dryRunDetailBytesMax bounds the text of a remembered refusal.
const dryRunDetailBytesMax = 1000

// refusedDryRuns remembers the last refused dry run of each person's bookings, for the helpdesk. The booking form makes a dry
// run at each edit, so these stay out of the audit trail.
type refusedDryRuns struct {
	mu       sync.Mutex
	byPerson map[string]api.PersonRefusal
}

// note remembers the error of a dry run. It ignores wrong fields, because each half-filled form has some.
func (r *refusedDryRuns) note(who caller.Caller, spec api.Spec, err error) {
	p, ok := errors.AsType[*api.Problem](err)
	if !ok || who.Person == "" || !refused(p.Status) || p.Code == api.CodeInvalid {
		return
	}
	detail := plaintext.Clip(api.HideIn(strings.Join(append([]string{p.Detail}, p.Reasons...), "; ")), dryRunDetailBytesMax, "…")
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byPerson == nil {
		r.byPerson = map[string]api.PersonRefusal{}
	}
	r.byPerson[who.Person] = api.PersonRefusal{Time: time.Now().UTC(), What: "reserve", Project: cmp.Or(spec.Project, who.Project), Object: spec.Name, DryRun: true,
		AuditRefusal: api.AuditRefusal{Status: p.Status, Detail: detail}}
}

// noteMissing remembers the clusters of a series that a dry run has found no capacity for.
func (r *refusedDryRuns) noteMissing(who caller.Caller, spec api.Spec, result api.SeriesResult) {
	if len(result.Missing) > 0 {
		r.note(who, spec, &api.Problem{Status: http.StatusConflict, Reasons: result.Missing[0].Reasons,
			Detail: wording.Count(len(result.Missing), "cluster") + " of the series cannot be booked, first " + result.Missing[0].Name})
	}
}

// of returns a person's last refusal, if it is recent.
func (r *refusedDryRuns) of(person string) []api.PersonRefusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	if last, ok := r.byPerson[person]; ok && time.Since(last.Time) < api.PersonRefusalsFor {
		return []api.PersonRefusal{last}
	}
	return nil
}
