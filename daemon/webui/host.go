package webui

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/api/client"
)

const (
	hostEventsShown = 8
	// hostEvery is how often the pages of hosts look again. Each look asks other hosts, or commits an entry.
	hostEvery = 5 * time.Second
)

// hostBody is the page of one host.
type hostBody struct {
	api.Host
	Guests []guestLoad
	Drain  api.Drain // zero unless the host is cordoned
	Events []api.Event
	Check  *api.HostCheck // nil if it has never been checked
}

// guestLoad is a guest with what it uses.
type guestLoad struct {
	api.Guest
	Rates *api.Rates     // nil where nothing is known
	Fate  *api.DrainNode // nil unless the host is being drained
}

// MemoryUsed is what the guest says that it uses, or 0.
func (g guestLoad) MemoryUsed() int64 {
	if g.Counters == nil || g.Counters.MemoryUsedBytes == nil {
		return 0
	}
	return *g.Counters.MemoryUsedBytes
}

// Busy returns the percent of the host's cores that its guests keep busy, or -1 if that is not known.
func (b hostBody) Busy() int {
	sum, known := 0.0, len(b.Guests) == 0
	for _, g := range b.Guests {
		if g.Rates != nil {
			sum, known = sum+g.Rates.CPUPercent*float64(g.CPUs), true
		}
	}
	if !known || b.CPUs == 0 {
		return -1
	}
	return int(sum/float64(b.CPUs) + 0.5)
}

// Drains reports whether a drain was asked for, and not ended.
func (b hostBody) Drains() bool {
	return b.Drain.State == api.DrainRunning || b.Drain.State == api.DrainDone
}

// OperatorsCordon reports whether the operator has a cordon of the host.
func (b hostBody) OperatorsCordon() bool {
	return len(b.Cordons) > 0 && b.Cordons[0].Owner == api.CordonByOperator
}

// MayCordon reports whether a cordon would say something new.
func (b hostBody) MayCordon() bool {
	return !b.OperatorsCordon() || b.Status != "alive" && !b.KnownOff
}

// ToMove counts the nodes that a drain has still to move.
func (b hostBody) ToMove() int { return len(b.Drain.Nodes) - b.Drain.Stay }

func (s *Server) hostRoutes(mux *http.ServeMux) {
	p := formPage[hostBody]{s, mux, "host", "hosts", func(b hostBody) string { return b.Name },
		func(r *http.Request, v *visit) (hostBody, error) { return new(hostWatch).load(r, v) }}
	mux.HandleFunc("GET /hosts/{id}", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		err := p.show(w, r, v, formBody[hostBody]{typed: r.URL.Query()})
		if err != nil && problemOf(err).Status == http.StatusNotFound && isForgotten(r, v) { // events and mails still link to it
			http.Redirect(w, r, hostAddress(r)+"/forget", http.StatusSeeOther)
			return nil
		}
		return err
	}))
	mux.HandleFunc("GET /live/hosts/{id}", func(w http.ResponseWriter, r *http.Request) {
		stream := p
		stream.load = new(hostWatch).load
		s.live(p.name, stream.liveData, followSlowly)(w, r)
	})
	p.form("/hosts/{id}/cordon", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.Cordon(r.Context(), r.PathValue("id"), api.CordonRequest{Reason: typedIn(r, "reason")})
		return hostAddress(r), err
	})
	p.form("/hosts/{id}/uncordon", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.Uncordon(r.Context(), r.PathValue("id"), api.UncordonRequest{Reason: typedIn(r, "reason"), Owner: api.CordonOwner(r.FormValue("owner"))})
		return hostAddress(r), err
	})
	p.form("/hosts/{id}/peer/bar", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.BarPeer(r.Context(), r.PathValue("id"), api.PeerRequest{})
		return hostAddress(r) + "#peer", err
	})
	p.form("/hosts/{id}/peer/allow", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.AllowPeer(r.Context(), r.PathValue("id"), api.PeerRequest{})
		return hostAddress(r) + "#peer", err
	})
	p.form("/hosts/{id}/drain/end", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return hostAddress(r), v.EndDrain(r.Context(), r.PathValue("id"))
	})
	p.form("/hosts/{id}/maintenance/{maintenance}/end", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return hostAddress(r), v.EndMaintenance(r.Context(), r.PathValue("id"), r.PathValue("maintenance"))
	})
	p.form("/hosts/{id}/check", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.CheckHosts(r.Context(), api.HostCheckRequest{Hosts: []string{r.PathValue("id")}, Quick: r.FormValue("quick") != ""})
		return hostAddress(r) + "#check", err
	})
	p.form("/hosts/{id}/check/{check}/end", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return hostAddress(r) + "#check", v.StopHostCheck(r.Context(), r.PathValue("check"))
	})
	s.hostServiceRoutes(mux)
	s.rebootRoutes(mux)
	s.shutdownRoutes(mux)
}

func hostAddress(r *http.Request) string { return "/hosts/" + url.PathEscape(r.PathValue("id")) }

// followSlowly is the follower of pages that look again every hostEvery, whatever happens.
func followSlowly(ctx context.Context, _ *http.Request, _ *visit, _ uint64) (uint64, error) {
	select {
	case <-ctx.Done():
	case <-time.After(hostEvery):
	}
	return 0, ctx.Err()
}

// hostWatch loads a host's page. It remembers the last look at each guest, as a rate is the difference of two.
type hostWatch struct{ last map[[2]string]guestLoad }

func (w *hostWatch) load(r *http.Request, v *visit) (b hostBody, err error) {
	if b.Host, err = hostOf(r, v); err != nil {
		return b, err
	}
	var guests []api.Guest
	var ask errgroup.Group
	ask.Go(func() (err error) { guests, err = v.Guests(r.Context(), b.ID); return err })
	ask.Go(func() (err error) {
		b.Events, err = latestEvents(r.Context(), v, client.EventFilter{Host: b.Name, Last: hostEventsShown})
		return err
	})
	ask.Go(func() error {
		checks, err := v.HostChecks(r.Context())
		if i := slices.IndexFunc(checks, func(c api.HostCheck) bool { return c.Host == b.Name }); i >= 0 {
			b.Check = &checks[i]
		}
		return err
	})
	if b.Cordon != nil { // a drain cordons
		ask.Go(func() (err error) { b.Drain, err = v.DrainOf(r.Context(), b.ID); return err })
	}
	if err := ask.Wait(); err != nil {
		return b, err
	}
	fates := map[[2]string]*api.DrainNode{}
	for i, n := range b.Drain.Nodes {
		fates[[2]string{n.Cluster, n.Node}] = &b.Drain.Nodes[i]
	}
	looks := map[[2]string]guestLoad{}
	for _, g := range guests {
		key := [2]string{g.Project + "/" + g.Cluster, g.Name}
		looks[key] = guestLoad{Guest: g, Rates: w.last[key].ratesUntil(g.Counters), Fate: fates[key]}
		b.Guests = append(b.Guests, looks[key])
	}
	w.last = looks
	return b, nil
}

// ratesUntil returns the rates from this look to the next. Without this look they count from the guest's start.
func (g guestLoad) ratesUntil(next *api.Counters) *api.Rates {
	switch {
	case next == nil:
		return nil
	case g.Counters == nil:
		return next.Since(api.Counters{Time: next.Started, Started: next.Started})
	case next.Time.Equal(g.Counters.Time):
		return g.Rates
	}
	return next.Since(*g.Counters)
}

// hostOf returns the host of a page's path, by id or name.
func hostOf(r *http.Request, v *visit) (api.Host, error) {
	list, err := v.ListHosts(r.Context())
	if err != nil {
		return api.Host{}, err
	}
	id := r.PathValue("id")
	for _, h := range list {
		if h.ID == id || h.Name == id {
			return h, nil
		}
	}
	return api.Host{}, &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Title: "No such host", Detail: "There is no host " + id + "."}
}
