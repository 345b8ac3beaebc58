package httpapi

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/limit"
)

const (
	perCallerDefault, perAddressDefault = 200, 2000
	burstSeconds                        = 30
	credentialBytesMax                  = 1 << 10
)

// Rate has requests a second; 0 means the default.
type Rate struct{ PerCaller, PerAddress int }

// limits has the buckets of this host.
type limits struct {
	Rate
	callers, addresses *limit.Buckets
	// vouched has the leader's word on who sends a token, by its hash. Hosts outside the Raft group know no tokens.
	vouched limit.Recent[sender]
	// consoles tells when a console or a table of links that is followed gets another entry in the audit trail.
	consoles *limit.Buckets
	// keyChanges bounds how often the keys of a workspace change.
	keyChanges *limit.Buckets
}

func newLimits(r Rate) *limits {
	buckets := func(perSecond int) *limit.Buckets {
		return limit.NewBuckets(time.Second/time.Duration(perSecond), perSecond*burstSeconds)
	}
	r = Rate{cmp.Or(r.PerCaller, perCallerDefault), cmp.Or(r.PerAddress, perAddressDefault)}
	return &limits{Rate: r, callers: buckets(r.PerCaller), addresses: buckets(r.PerAddress), consoles: limit.NewBuckets(followedEvery, 1),
		keyChanges: limit.NewBuckets(keyChangeEvery, keyChangesAtOnce)}
}

// learn remembers whose a token is, or that it is nobody's any more. Tokens that were never valid take no room.
func (l *limits) learn(credential string, from sender) {
	if hash := string(api.HashToken(credential)); l.vouched.Get(hash) != from {
		l.vouched.Update(hash, func(sender) sender { return from })
	}
}

// Limited returns a handler that answers 429 to whoever asks more often than Config.Rate allows. It stands
// before the pages and the API, so a page counts once. pageToken returns the token of a browser.
func (s *Server) Limited(next http.Handler, pageToken func(*http.Request) string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = clientOf(r, s.cfg.Proxies)
		begin, credential := time.Now(), credentialOf(r)
		if credential == "" {
			if token := pageToken(r); token != "" {
				credential = "Bearer " + token[:min(len(token), credentialBytesMax)]
			}
		}
		if s.withinRate(w, r, credential, s.senderWith(credential).owner) {
			next.ServeHTTP(w, r)
			return
		}
		s.observe(r, http.StatusTooManyRequests, time.Since(begin))
	})
}

// withinRateForwarded counts a request at the leader, too. So a caller gains nothing by asking many hosts.
func (s *Server) withinRateForwarded(w http.ResponseWriter, r *http.Request) bool {
	credential := credentialOf(r)
	from := s.senderWith(credential)
	from.writeTo(w.Header())
	return s.withinRate(w, r, credential, from.owner)
}

// withinRate counts a request, and answers it if it is one too many. An address has three buckets: for valid
// tokens, for wrong ones, and for requests without one. So neither of the last two can use up the first.
func (s *Server) withinRate(w http.ResponseWriter, r *http.Request, credential, who string) bool {
	l, now, address := s.limits, time.Now(), limit.Network(addressOf(r.RemoteAddr))
	key, whose, rate := who, "this person or token", l.PerCaller
	switch {
	case credential == "":
		key, whose = "none "+address, "this address, without a token,"
	case who == "":
		key, whose = "wrong "+address, "this address, with tokens that are not known here,"
	}
	if l.callers.Take(key, now) {
		if who == "" || l.addresses.Take(address, now) {
			return true
		}
		whose, rate = "this address", l.PerAddress
	}
	p := newProblem(http.StatusTooManyRequests, api.CodeForbidden, fmt.Sprintf("%s sends more than %d requests a second", whose, rate),
		"nothing was done; try again in a second, and ask less often. The operator sets the rate in vcnd.yaml")
	if strings.Contains(r.Header.Get("Accept"), "text/html") {
		maps.Copy(w.Header(), problemHeaders(p))
		http.Error(w, p.Error(), p.Status)
	} else {
		writeProblem(w, p)
	}
	return false
}

// credentialOf returns what a request of the API or of a personal page shows, in the form of a header Authorization.
func credentialOf(r *http.Request) string {
	c := r.Header.Get("Authorization")
	if rest, ok := strings.CutPrefix(r.URL.Path, api.PathPersonal); ok { // a class behind one address counts by its links
		code, _, _ := strings.Cut(rest, "/")
		c = "Bearer " + api.LinkToken(code)
	}
	if r.URL.Path == api.PathFeed {
		if key := r.URL.Query().Get("feed"); key != "" {
			c = "Bearer " + key
		}
	}
	return c[:min(len(c), credentialBytesMax)]
}

// clientOf returns the remote address of a request, behind any proxies. Each proxy appends its own client to the
// header, and the client can write anything before that. So the header is read from its end.
func clientOf(r *http.Request, proxies []netip.Prefix) string {
	at, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || len(proxies) == 0 {
		return r.RemoteAddr
	}
	for _, text := range slices.Backward(strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")) {
		client, err := netip.ParseAddr(strings.TrimSpace(text))
		if err != nil || !slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(at.Addr().Unmap()) }) {
			break
		}
		at = netip.AddrPortFrom(client.WithZone(""), 0)
	}
	return at.String()
}

// addressOf returns a request's remote address without its port.
func addressOf(remote string) string {
	if at, err := netip.ParseAddrPort(remote); err == nil {
		return at.Addr().Unmap().String()
	}
	return ""
}
