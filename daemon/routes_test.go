package daemon

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/hostops/images"
	"vcn/internal/hostroute"
)

// hostCall is a request of a host that is no Raft peer and has no part in what it names. VICTIM and SENDER stand for
// the ids of another host and of itself.
type hostCall struct {
	path     string // if it is not that of the pattern
	body     string
	asVictim bool // it claims to pass on a request of the victim
	atLeader bool // other hosts only pass it on, or refuse for want of the state
	status   int
	says     string
}

// routeEntry says who may call a route, and what becomes of the calls of an unrelated host.
type routeEntry struct {
	callers hostroute.Callers
	calls   []hostCall
}

var (
	onlyLeader = routeEntry{hostroute.Leader, []hostCall{{status: 403, says: "another leader"}}}
	onlyPeers  = routeEntry{hostroute.Peers, []hostCall{{status: 403, says: "Raft peer"}}}
	onlyToken  = routeEntry{hostroute.Bearer, []hostCall{{atLeader: true, status: 401}}}
	// passedOn is a call in the victim's name, which only a Raft peer may make.
	passedOn = hostCall{body: `{"Host":"VICTIM"}`, asVictim: true, status: 421, says: "may not speak for"}
)

// routesBetweenHosts has an entry for each route of the listener between hosts.
var routesBetweenHosts = map[string]routeEntry{
	"GET /internal/assignment": {hostroute.Self, []hostCall{{asVictim: true, atLeader: true, status: 200, says: `"Host":"SENDER"`}}},
	"POST /internal/report":    {hostroute.Self, []hostCall{passedOn, {body: `{"Host":"VICTIM"}`, atLeader: true, status: 403, says: "may not speak for"}}},
	"POST /internal/holdings":  {hostroute.Self, []hostCall{passedOn, {body: `{"Host":"VICTIM"}`, atLeader: true, status: 403, says: "may not speak for"}}},
	"POST /internal/register": {hostroute.Self, []hostCall{
		{body: `{"Host":{"ID":"VICTIM"}}`, asVictim: true, status: 421},
		{body: `{"Host":{"ID":"VICTIM"}}`, atLeader: true, status: 403, says: "may not speak for"},
	}},
	"POST /internal/renew":        {hostroute.Self, []hostCall{passedOn}},
	"POST /internal/lease":        {hostroute.Self, []hostCall{passedOn}},
	"POST /internal/jobs":         {hostroute.Self, []hostCall{passedOn, {body: `{"Reservation":"r"}`, atLeader: true, status: 404}}},
	"POST /internal/job-use":      {hostroute.Self, []hostCall{passedOn, {body: `{"Reservation":"r"}`, atLeader: true, status: 404}}},
	"POST /internal/vouch":        {hostroute.Self, []hostCall{{body: `{"Disks":{"v":"user"}}`, asVictim: true, status: 200, says: `"Disks":null`}}},
	"POST /internal/token":        {hostroute.Self, []hostCall{passedOn, {body: `{"kind":"operator"}`, atLeader: true, status: 403, says: "does not vote"}}},
	"GET /_cluster/raft/member":   {hostroute.Self, []hostCall{{atLeader: true, status: 200, says: `"member":false`}}},
	"POST /_cluster/claim":        {hostroute.Self, []hostCall{{status: 200}}},
	"POST /_cluster/copy":         {hostroute.Self, []hostCall{{status: 409, says: "address"}}},
	"POST /_cluster/raft/start":   onlyPeers,
	"POST /_cluster/raft/stop":    onlyPeers,
	"POST /_cluster/state/record": onlyPeers,
	"POST /_cluster/state/digest": onlyPeers,

	"GET /internal/console":                 onlyPeers,
	"GET /internal/image-packages/{digest}": onlyPeers,
	"GET /internal/meters":                  onlyPeers,
	"POST /internal/slices":                 onlyPeers,
	"GET /internal/cluster-jobs":            onlyPeers,
	"GET /internal/report-part":             onlyPeers,
	"GET /internal/pprof":                   onlyPeers,
	"POST /internal/restart":                onlyPeers,
	"POST /internal/installs":               onlyPeers,
	"GET /internal/snapshots":               onlyPeers,
	"GET /internal/audit/hours":             onlyPeers,
	"GET /internal/audit/records":           onlyPeers,
	"POST /internal/audit/records":          onlyPeers,

	"PUT /internal/snapshots":            onlyLeader,
	"POST /internal/snapshots":           onlyLeader,
	"DELETE /internal/snapshots":         onlyLeader,
	"POST /internal/audit/lost":          onlyLeader,
	"GET /internal/backups":              onlyLeader,
	"POST /internal/backups":             onlyLeader,
	"POST /internal/backups/prune":       onlyLeader,
	"POST /internal/backups/check":       onlyLeader,
	"POST /internal/backups/prune-fully": onlyLeader,
	"GET /internal/state-backups":        onlyLeader,
	"POST /internal/state-backups":       onlyLeader,
	"POST /internal/check/hello":         onlyLeader,
	"POST /internal/check/echo":          onlyLeader,
	"POST /internal/check/probe":         onlyLeader,
	"POST /internal/check/router":        onlyLeader,
	"POST /internal/check/store":         onlyLeader,
	"POST /internal/check/setup":         onlyLeader,
	"POST /internal/check/portal":        onlyLeader,
	"POST /internal/check/images":        onlyLeader,
	"POST /internal/check/fence":         onlyLeader,
	"POST /internal/check/ping":          onlyLeader,
	"POST /internal/check/job":           onlyLeader,
	"POST /internal/check/sink":          onlyLeader,
	"POST /internal/check/measure":       onlyLeader,
	"POST /internal/check/link-job":      onlyLeader,
	"POST /internal/check/answer":        onlyLeader,
	"POST /internal/check/link":          onlyLeader,

	"GET /internal/disks/{keeper}/{volume}/{try}":  {hostroute.Assigned, []hostCall{{path: "/internal/disks/VICTIM/v/1", status: 403}}},
	"POST /internal/disks/{keeper}/{volume}/{try}": {hostroute.Assigned, []hostCall{{path: "/internal/disks/VICTIM/v/1", status: 403}}},

	"/v1/":                             {hostroute.Bearer, []hostCall{{path: api.PathReservations, asVictim: true, atLeader: true, status: 401}}},
	"GET /internal/terminal/place":     onlyToken,
	"GET /internal/terminal/seat":      {hostroute.Bearer, []hostCall{{path: "/internal/terminal/seat?reservation=r&node=frontend", status: 401}}},
	"GET /internal/entrance":           onlyToken,
	"GET /internal/ssh":                onlyToken,
	"GET /internal/app":                onlyToken,
	"GET /internal/who":                onlyToken,
	"GET /internal/import":             {hostroute.Bearer, []hostCall{{path: "/internal/import?detail={}", atLeader: true, status: 401}}},
	"GET /internal/relay":              {hostroute.Bearer, []hostCall{{path: "/internal/relay?reservation=r&permit=00", status: 403}}},
	"GET /internal/rolls/{digest}":     {hostroute.Bearer, []hostCall{{status: 404, says: "no added roll"}}},
	"GET /internal/images/{digest}":    {hostroute.Bearer, []hostCall{{path: "/internal/images/" + strings.Repeat("0", 64) + "?boot=true", status: 404}}},
	"POST /internal/memories/{ticket}": {hostroute.Bearer, []hostCall{{status: 404}}},

	"GET /internal/memories/{ticket}/{number}": {hostroute.Bearer, []hostCall{{path: "/internal/memories/t/0", status: 404, says: "fetches no memory"}}},

	// What these give away is in docs/reference/security.md.
	"GET /internal/name":              {hostroute.AnyHost, []hostCall{{status: 200}}},
	"GET /internal/pages/certificate": {hostroute.AnyHost, []hostCall{{status: 200}}},
	"PUT /internal/pages/answer":      {hostroute.AnyHost, []hostCall{{status: 400}}},
	"GET /_cluster/raft/stats":        {hostroute.AnyHost, []hostCall{{atLeader: true, status: 200}}},
	"GET /_cluster/raft/standing":     {hostroute.AnyHost, []hostCall{{status: 200}}},
	"GET /_cluster/state/verify":      {hostroute.AnyHost, []hostCall{{atLeader: true, status: 200, says: "false"}}},
	"/_cluster/":                      {hostroute.AnyHost, []hostCall{{status: 404}}},
	"/":                               {hostroute.AnyHost, []hostCall{{path: "/internal/other", status: 404}}},
}

// callAs sends the call from one host to another, and returns an error unless the answer is the wanted one.
func (s *site) callAs(from, to *siteHost, pattern string, c hostCall) error {
	method, path, ok := strings.Cut(pattern, " ")
	if !ok {
		method, path = http.MethodGet, pattern
	}
	if c.path != "" {
		path = c.path
	}
	if c.body == "" {
		c.body = "{}"
	}
	fill := strings.NewReplacer("VICTIM", to.id.HostID, "SENDER", from.id.HostID).Replace
	req, err := http.NewRequestWithContext(s.t.Context(), method, "https://host"+fill(path), strings.NewReader(fill(c.body)))
	s.must(err)
	if c.asVictim {
		req.Header.Set(api.HeaderForwarded, from.id.HostID)
		req.Header.Set("X-Vcn-Sender", to.id.HostID)
	}
	res, err := from.node.HTTPClient(to.id.HostID).Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != c.status || !strings.Contains(string(answer), fill(c.says)) {
		return fmt.Errorf("%s answers %d %.300s (%v); want %d with %q", to.cfg.Name, res.StatusCode, answer, err, c.status, fill(c.says))
	}
	return nil
}

func TestUnrelatedHostGetsNothingFromAnyRoute_Slow(t *testing.T) {
	s := newSite(t)
	var err error
	s.images, err = images.New(images.Config{Dir: t.TempDir(), CacheDir: t.TempDir()})
	s.must(err)
	s.start(1)
	for _, n := range []int{4, 5} {
		s.join(n)
		s.start(n)
	}
	leader, unrelated, follower := s.hosts[1], s.hosts[4], s.hosts[5]
	s.until("all hosts know the leader", func() error {
		for _, h := range s.hosts {
			if _, _, led := h.node.Leader(); !led {
				return fmt.Errorf("%s does not", h.cfg.Name)
			}
		}
		return s.sees(4, follower.id.HostID)
	})
	routes := slices.Concat(leader.node.Routes(), leader.web.Internal().Routes())
	if len(routes) != len(routesBetweenHosts) {
		t.Errorf("there are %d routes, and %d entries", len(routes), len(routesBetweenHosts))
	}
	for _, route := range routes {
		entry := routesBetweenHosts[route.Pattern]
		if entry.callers != route.Callers {
			t.Errorf("%s is for %q, and its entry says %q", route.Pattern, route.Callers, entry.callers)
		}
		for _, c := range entry.calls {
			for _, to := range []*siteHost{leader, follower} {
				if to == follower && c.atLeader {
					continue
				}
				if err := s.callAs(unrelated, to, route.Pattern, c); err != nil {
					t.Errorf("%s: %v", route.Pattern, err)
				}
			}
		}
	}
}
