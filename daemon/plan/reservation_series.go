package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/recur"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Series asks for the dates of a recurring slot, or for a cluster for each of several people: all
// of them, or with Partial those that fit.
type Series struct {
	Spec    api.Spec
	Joins   *model.Series // the series that they become a part of; nil: a new one
	Owner   string
	Partial bool
	Asked   model.Requested
	Dates   *api.SeriesResult // which of them fitted last
	Short   bool              // the last plan was refused because of the dates that Dates lists as missing

	// Request is the id of the request for approval that the booking answers with Approved. No limit of the project binds it then.
	Request  string
	Approved *model.Decision
}

func (a *Series) propose(r *round) (*Proposal, error) {
	a.Dates, a.Short = nil, false
	drafts, skipped, err := r.several(a.Spec, a.Owner)
	if err == nil && a.Joins == nil {
		err = seriesNameFree(r.state.View(), a.Spec.Project, a.Spec.Name)
	}
	if err != nil {
		return nil, err
	}
	for _, d := range drafts {
		d.exempt = a.Approved != nil
	}
	found, err := r.fitting(drafts)
	if err != nil {
		return nil, err
	}
	result, fit := found.result, found.fit
	result.Skipped = skipped
	a.Dates = &result
	a.adviseSize(r)
	if a.Short = len(result.Missing) > 0 && !a.Partial || len(fit) == 0; a.Short {
		return nil, missing(result, a.Spec, found)
	}
	s := a.Joins
	if s == nil {
		s = newSeries(a.Spec.Defaults(), a.Owner)
	}
	p, err := r.book(fit, s, a.Asked)
	if shortage(err) != nil {
		return nil, errSlotTaken // another booking was faster: look again which of them fit
	}
	if err == nil && a.Approved != nil {
		cmd := p.Steps[len(p.Steps)-1].Command.(fsm.ReservationBook)
		cmd.Hold, cmd.Approved = a.Request, a.Approved
		p.with(cmd)
	}
	return p, err
}

// seriesNameFree refuses the name of a series that is not over.
func seriesNameFree(v *fsm.View, project, name string) error {
	if _, taken := v.LiveSeries(project, name); !taken {
		return nil
	}
	return &Refusal{Code: api.CodeConflict, Kind: api.CauseSeriesNameTaken, Detail: fmt.Sprintf("project %s has a series named %s already", project, name),
		Remedies: advice{wording.Do("choose another name"), wording.Run("or add dates to that series", "series add "+name+" --start TIME")}}
}

// adviseSize adds to the first refusal by a limit with how many workers everything would fit.
func (a *Series) adviseSize(r *round) {
	i := slices.IndexFunc(a.Dates.Missing, wording.BeyondLimit)
	if i < 0 {
		return
	}
	most := sort.Search(workers(a.Spec)-1, func(n int) bool {
		spec := a.Spec
		spec.Workers = slices.Clone(spec.Workers)
		scaleWorkers(&spec, n+1)
		drafts, _, err := r.several(spec, a.Owner)
		if err != nil {
			return true
		}
		found, err := r.fitting(drafts)
		return err != nil || len(found.result.Missing) > 0
	})
	if date := &a.Dates.Missing[i]; most > 0 {
		date.Causes[0].Text += "; all would fit with " + wording.Count(most, "worker")
		date.Reasons = wording.Reasons(date.Causes)
	}
}

func newSeries(spec api.Spec, owner string) *model.Series {
	id := uuid.NewV7().String()
	return &model.Series{ID: id, Name: spec.Name, Project: spec.Project, Owner: owner, Spec: spec}
}

// several returns one draft for each reservation, and api.SeriesResult.Skipped.
func (r *round) several(spec api.Spec, owner string) (drafts []*draft, skipped []string, err error) {
	if len(spec.Each) > 0 {
		drafts, err = r.clusters(spec, owner)
		return drafts, nil, err
	}
	return r.dates(spec, owner)
}

// dates returns one draft for each occurrence, and the local times of those that do not exist.
func (r *round) dates(spec api.Spec, owner string) (drafts []*draft, skipped []string, err error) {
	m, _ := r.state.View().Meta()
	expansion, err := recur.Expand(spec.Slot, r.now, m.Policy.OrDefault().SeriesMax)
	if err != nil {
		return nil, nil, SlotRefusal(err)
	}
	for _, o := range expansion.Dates {
		one := spec
		one.Name = o.Name(spec.Name)
		one.Slot = api.Slot{Start: o.Start.Format(time.RFC3339), End: o.End.Format(time.RFC3339), Zone: spec.Slot.Zone}
		if o.Start.Before(r.now.Add(-api.SlotPastGrace)) {
			one.Slot.Start = api.StartAsap
		}
		d, err := r.newDraft(one, owner)
		if err == nil && len(drafts) == 0 {
			err = accountsFit(d.spec.Users, len(expansion.Dates))
		}
		if err != nil {
			return nil, nil, err
		}
		drafts = append(drafts, d)
	}
	return drafts, expansion.Skipped, nil
}

// seriesFit says which drafts of a series fit.
type seriesFit struct {
	result  api.SeriesResult
	fit     []*draft
	storage *fsm.StorageShortage // of the first draft that the quota of storage refuses
	limit   string               // the first limit of the project that refuses a draft
}

// fitting finds the drafts that fit, each beside those before it.
func (r *round) fitting(drafts []*draft) (seriesFit, error) {
	result := api.SeriesResult{Booked: []api.SeriesDate{}}
	v, inv := r.snapshot()
	if err := formed(v); err != nil {
		return seriesFit{}, err
	}
	var own waitlist // the dates before share their data volumes
	var earlier earlierDrafts
	var fit []*draft
	var left *quota
	var storage *fsm.StorageShortage
	var limit string
	for i, d := range drafts {
		if d.quota = left; i == 0 {
			r.limit(v, d)
			left = d.quota
		}
		result.Unchecked = d.unchecked // all ask for the same packages
		date := api.SeriesDate{Name: d.spec.Name, Start: d.window.Earliest, End: d.window.EndOf(d.window.Earliest)}
		err := admit(v, []*draft{d})
		if err == nil {
			lead := r.leadOf(v, d, r.now)
			earlier.addTo(inv, firstHeld(d, lead, r.now))
			ahead := append(d.behind(v, v.Waitlist()), own...)
			times, plan, why := findFirst(inv, d, lead, r.now, ahead)
			if why == nil {
				for _, m := range d.spec.Volumes {
					own = append(own, heldVolume(fsm.VolumeClash{Volume: m.Name, Reservation: d.spec.Name, From: times.provision, Until: times.until()}))
				}
				earlier = append(earlier, plan.Bookings(d.request(times))...)
				left, date.Start, date.End = d.quotaAfter(times), times.start, times.end
				result.Booked, fit = append(result.Booked, date), append(fit, d)
				continue
			}
			err = noFit(why)
			if short := shortage(err); short != nil && short.Limit == "" {
				s := &offerSearch{v: v, inv: inv, d: d, now: r.now, lead: lead, ahead: ahead, why: short.short, req: api.OfferRequest{WorkersMin: 1}}
				short.Causes = s.withBookableCount(short.Causes)
			}
		}
		var p *Refusal
		if !errors.As(err, &p) {
			return seriesFit{}, err
		}
		if p.Pools {
			p = p.WithPromisedAddresses(v)
		}
		storage, limit = cmp.Or(storage, p.storage), cmp.Or(limit, p.Limit)
		date.Causes, date.Reasons = p.Why(), wording.Reasons(p.Why())
		result.Missing = append(result.Missing, date)
	}
	return seriesFit{result, fit, storage, limit}, nil
}

// missing refuses what does not fit as a whole.
func missing(r api.SeriesResult, spec api.Spec, found seriesFit) error {
	what, next := "dates", api.Remedy{Kind: api.RemedyPartial, Action: "book those that fit, leave dates out, or ask for less",
		Text: "book those that fit with --partial, leave dates out with --except, or ask for less"}
	if len(spec.Each) > 0 {
		what, next.Action = "clusters", "book those that fit, or ask for less or for another time"
		next.Text = "book those that fit with --partial, or ask for less or for another time"
	}
	p := &Refusal{Code: api.CodeNoFit, Detail: fmt.Sprintf("%d of %d %s do not fit, and nothing was booked", len(r.Missing), len(r.Missing)+len(r.Booked), what),
		Remedies: advice{next}, storage: found.storage, Limit: found.limit}
	if found.limit != "" {
		p.Remedies = append(p.Remedies, askApproval("an operator can approve a series beyond the limits"))
	}
	for i, d := range wording.LimitsOnce(r.Missing) {
		if i == blockersMax {
			p.Causes = append(p.Causes, api.Cause{Text: fmt.Sprintf("and %d more", len(r.Missing)-blockersMax)})
			break
		}
		for _, why := range d.Causes {
			why.Date = d.Name
			p.Causes = append(p.Causes, why)
		}
	}
	return p
}
