package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"net/url"

	"vcn/daemon/httpapi/present"
	"vcn/fsm"
)

// pathName is asked by hosts without state: GET ?project=&name= answers a named.
const pathName = "/internal/name"

const namedBytesMax = 4 << 10

// named is what a name of a cluster or series stands for.
type named struct {
	Known   bool       `json:"known"`
	Address netip.Addr `json:"address"` // invalid while there is none
}

// FrontendAddress finds the public address of a project's cluster or series. known is true also
// for one that has no address now.
func (s *Server) FrontendAddress(ctx context.Context, project, name string) (addr netip.Addr, known bool, err error) {
	if s.behindWithoutLeader(ctx) {
		return addr, false, s.outOfDate()
	}
	if s.hasUsableState() {
		n := lookUp(s.cfg.State.View(), project, name)
		return n.Address, n.Known, nil
	}
	leader, _, ok := s.cfg.Cluster.Leader()
	if !ok {
		return addr, false, errors.New("no host leads now")
	}
	var n named
	err = s.askHost(ctx, leader, pathName+"?"+url.Values{"project": {project}, "name": {name}}.Encode(), "", namedBytesMax, &n)
	return n.Address, n.Known, err
}

func (s *Server) serveName(w http.ResponseWriter, r *http.Request) {
	if s.behindLog() {
		writeProblem(w, s.outOfDate())
		return
	}
	q := r.URL.Query()
	s.reply(w, r, lookUp(s.cfg.State.View(), q.Get("project"), q.Get("name")), nil)
}

// lookUp finds what a name stands for: a cluster, or the date of a series that has an address.
func lookUp(v *fsm.View, project, name string) named {
	if r, ok := v.ReservationByName(project, name); ok {
		return named{true, present.PublicAddress(v, &r)}
	}
	for _, series := range v.AllSeries() {
		if series.Project != project || series.Name != name {
			continue
		}
		for _, r := range v.Dates(series.ID) {
			if addr := present.PublicAddress(v, r); r.Live() && addr.IsValid() {
				return named{true, addr}
			}
		}
		return named{Known: true}
	}
	return named{}
}
