package plan

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Access to files yields to whoever books its volume. It ends at once if it has to, but not under a transfer.
const (
	// transferNotice is how long a transfer may go on after its volume was booked.
	transferNotice = 15 * time.Minute
	// offerNotice takes its place when an offer is taken, which has counted the notice from an earlier time.
	offerNotice = 5 * time.Minute
)

// pastFileAccess plans an ask as if the accesses to its volumes had ended. They then end as late as the plan allows.
func (r *round) pastFileAccess(a Ask) (*Proposal, error) {
	v := r.state.View()
	open := fileAccessesFor(v, a)
	if len(open) == 0 {
		return r.beforeOpening(a)
	}
	trial := v.DryRun()
	for _, o := range open {
		if trial.Apply(fsm.OpeningEnd{ID: o.ID, End: r.now.Add(noticeFor(v, o, a))}, r.now) != nil {
			return r.beforeOpening(a)
		}
	}
	p, err := r.on(trial).beforeOpening(a)
	if err == nil {
		err = r.try(trial, p.Steps)
	}
	if err != nil {
		return nil, withTransfers(err, v, open)
	}
	for _, o := range open {
		holds := trial.View().VolumeHolds(o.Project, o.ID, o.Mounts())
		if len(holds) == 0 {
			continue
		}
		next := slices.MinFunc(holds, func(a, b fsm.VolumeClash) int { return a.From.Compare(b.From) })
		if end := next.From.Add(-model.Turnaround); end.Before(o.End) {
			why := fmt.Sprintf("cluster %s needs the data volume %s", next.Reservation, next.Volume)
			p.Steps = slices.Insert(p.Steps, 0, Step{Command: fsm.OpeningEnd{ID: o.ID, End: end, Why: why}})
		}
	}
	if r.try(v.DryRun(), p.Steps) != nil { // the plan has counted on room of an access that goes on
		return r.beforeOpening(a)
	}
	return p, nil
}

// noticeFor returns how long an access goes on at least, if an ask needs its volume.
func noticeFor(v *fsm.View, access *model.Reservation, a Ask) time.Duration {
	switch _, takesOffer := a.(*Take); {
	case !v.Transferring(access):
		return 0
	case takesOffer:
		return offerNotice
	}
	return transferNotice
}

// withTransfers adds to a refusal the transfers that keep a volume from an earlier start.
func withTransfers(err error, v *fsm.View, open []*model.Reservation) error {
	no, refused := errors.AsType[*Refusal](err)
	if !refused || no.Code != api.CodeNoFit {
		return err
	}
	for _, o := range open {
		if v.Transferring(o) {
			no.Causes = append(no.Causes, api.Cause{Name: o.Name, Text: fmt.Sprintf("%s transfers files through %s, which ends %s after a booking needs its volume",
				askerName(v, o), o.Name, wording.Span(transferNotice))})
		}
	}
	return err
}

// fileAccessesFor returns the accesses to files that have a volume for which an ask wants a time. Before
// fsm.FileAccess they are the openings of clusters that are no course.
func fileAccessesFor(v *fsm.View, a Ask) (out []*model.Reservation) {
	for o := range v.Openings() {
		if v.Course(o.Opens).HasOpenings() {
			continue
		}
		project, mounts := volumesWanted(v, a)
		shares := slices.ContainsFunc(o.Mounts(), func(has api.VolumeMount) bool {
			return slices.ContainsFunc(mounts, func(m api.VolumeMount) bool { return m.Name == has.Name })
		})
		if shares && project == o.Project {
			out = append(out, o)
		}
	}
	return out
}

// volumesWanted returns the data volumes for which an ask wants a new time.
func volumesWanted(v *fsm.View, ask Ask) (project string, mounts []api.VolumeMount) {
	var r model.Reservation
	switch a := ask.(type) {
	case *Reserve:
		return a.Spec.Project, a.Spec.Volumes
	case *Series:
		return a.Spec.Project, a.Spec.Volumes
	case *ExtraDate:
		return a.Series.Project, a.Series.Spec.Mounts()
	case *Offers:
		return a.Project, a.Request.Spec.Volumes
	case *Take:
		_, offer, _ := v.OfferByID(a.Offer)
		return a.Project, offer.Spec.Volumes
	case *Claim:
		r, _ = v.Reservation(a.ID)
	case *Resume:
		r, _ = v.Reservation(a.ID)
	case *Opening:
		if c := v.Course(a.Course); c.Homes != nil && c.HasOpenings() {
			return c.Homes.Project, []api.VolumeMount{{Name: c.Homes.Name}}
		}
	case *Change:
		if r, _ = v.Reservation(a.ID); r.OnDemand() {
			return "", nil
		}
		if !a.Change.MovesSlot() {
			return r.Project, a.Change.AddVolumes
		}
		return r.Project, slices.Concat(r.Mounts(), a.Change.AddVolumes)
	}
	return r.Project, r.Mounts()
}
