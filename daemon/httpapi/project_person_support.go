package httpapi

import (
	"context"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm"
)

// The detail of a person waits so long for the hosts of frontends, and for the frontends themselves.
const (
	homeSpaceWait = time.Second
	homeQuotaWait = 5 * time.Second
)

// addHomeSpace asks how full the homes are that a cluster has now. A host that does not answer in time leaves that unknown.
func (s *Server) addHomeSpace(ctx context.Context, v *fsm.View, p *api.PersonDetail) {
	var asked sync.WaitGroup
	for _, homes := range [][]api.PersonHome{p.Homes, p.OtherHomes} {
		for i := range homes {
			if homes[i].Cluster != "" {
				asked.Go(func() { homes[i].Space = s.spaceOf(ctx, v, homes[i].Cluster, homes[i].ID) })
			}
			if homes[i].Quota > 0 {
				asked.Go(func() { homes[i].QuotaUsed = s.quotaUsed(ctx, v, homes[i].Cluster, p.ID) })
			}
		}
	}
	asked.Wait()
}

// spaceOf returns what the frontend of a cluster says of the file system on a volume, or nil.
func (s *Server) spaceOf(ctx context.Context, v *fsm.View, reservation, volume string) *api.FileSystem {
	ctx, cancel := context.WithTimeout(ctx, homeSpaceWait)
	defer cancel()
	r, _ := v.Reservation(reservation)
	if !r.Running() { // it has ended since the detail was made
		return nil
	}
	d, _ := v.DataVolume(volume)
	path := api.HomeMount
	if m, ok := r.MountOf(&d); ok {
		path = m.Mount
	}
	frontend := r.Nodes[0]
	systems, _ := s.collect(ctx, v, r.ID, noHistory, map[string][]*api.NodeUsage{frontend.Host: {{Name: frontend.Name}}})
	if i := slices.IndexFunc(systems, func(f api.FileSystem) bool { return f.Node == frontend.Name && f.Path == path }); i >= 0 {
		return &systems[i]
	}
	return nil
}

// quotaUsed returns what a person's account keeps in the homes of a cluster, or 0 if its frontend does not say.
func (s *Server) quotaUsed(ctx context.Context, v *fsm.View, reservation, person string) api.Quantity {
	ctx, cancel := context.WithTimeout(ctx, homeQuotaWait)
	defer cancel()
	r, _ := v.Reservation(reservation)
	p, _ := v.Person(person)
	own := slices.IndexFunc(r.Spec.Users, p.Holds)
	if own < 0 {
		return 0
	}
	accounts, _ := s.askSlices(ctx, &r, "") // the detail does without it
	for _, a := range accounts {
		if a.Account == r.Spec.Users[own].Name {
			return api.Quantity(a.HomeBytes)
		}
	}
	return 0
}

// lastRefusals returns a person's latest refusals: those in the audit trail, and the last one of a dry run. If the trail
// cannot be read, it is left out.
func (s *Server) lastRefusals(person string) []api.PersonRefusal {
	refusals := s.refusedDryRuns.of(person)
	if s.cfg.Audit == nil {
		return refusals
	}
	entries, err := s.cfg.Audit.RefusalsOf(person, time.Now().Add(-api.PersonRefusalsFor), api.PersonRefusalsMax)
	if err != nil {
		s.cfg.Log.Warn("cannot read a person's refusals from the audit trail", "err", err)
	}
	for _, e := range entries {
		refusals = append(refusals, api.PersonRefusal{Time: e.Time, What: e.What, Project: e.Project, Object: e.Object,
			Login: e.Token == "", AuditRefusal: *e.Refusal})
	}
	slices.SortStableFunc(refusals, func(a, b api.PersonRefusal) int { return b.Time.Compare(a.Time) })
	return refusals[:min(len(refusals), api.PersonRefusalsMax)]
}
