package appproxy

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
)

const (
	// cookiePrefix begins the names of vcn's cookies. Browsers let no other host set such a cookie.
	cookiePrefix = "__Host-vcn"
	cookieName   = cookiePrefix + "-app"
)

// tooWide are headers of answers that reach beyond the origin, or that would show the cluster a ticket.
var tooWide = []string{"Alt-Svc", "Clear-Site-Data", "Nel", "Service-Worker-Allowed"}

// foreign reports whether another origin does more than send the visitor here. SameSite does not
// help: all applications are one site.
func foreign(r *http.Request) bool {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin", "none":
		return false
	case "": // a websocket, an old browser, or no browser
		origin := r.Header.Get("Origin")
		return origin != "" && !strings.EqualFold(origin, "https://"+r.Host)
	}
	return r.Method != http.MethodGet || r.Header.Get("Sec-Fetch-Dest") != "document"
}

// takesOverOrigin reports whether a browser asks for a service worker whose scope could cover ownPaths.
func takesOverOrigin(r *http.Request) bool {
	return r.Header.Get("Service-Worker") != "" && strings.Count(r.URL.EscapedPath(), "/") < 2
}

// filterRequest removes all that is vcn's from a request, and says who asks.
func filterRequest(r *httputil.ProxyRequest, account string) {
	r.Out.URL.Scheme, r.Out.URL.Host, r.Out.URL.RawQuery = "http", localhost, r.In.URL.RawQuery
	h := r.Out.Header
	for name := range h {
		if hasPrefixFold(strings.ReplaceAll(name, "_", "-"), "X-Vcn-") { // CGI does not tell the two apart
			delete(h, name)
		}
	}
	if _, token, _ := strings.Cut(h.Get("Authorization"), " "); strings.HasPrefix(token, "vcn.") { // as tokens of all kinds begin
		h.Del("Authorization")
	}
	// The address of a personal page is a secret.
	if referer, own := h.Get("Referer"), "https://"+r.In.Host; !hasPrefixFold(referer, own+"/") || hasPrefixFold(referer, own+ownPaths) {
		h.Del("Referer")
	}
	cookies := slices.DeleteFunc(parts(strings.Join(h.Values("Cookie"), ";")), func(c string) bool { return c == "" || isOurs(c) })
	if h.Del("Cookie"); len(cookies) > 0 {
		h.Set("Cookie", strings.Join(cookies, "; "))
	}
	h.Set(api.HeaderAccount, account)
	h.Set("X-Forwarded-Host", r.In.Host)
	h.Set("X-Forwarded-Proto", "https")
}

// filterAnswer keeps an application's answer within its origin.
func filterAnswer(res *http.Response) error {
	h := res.Header
	for _, name := range tooWide {
		h.Del(name)
	}
	cookies := h.Values("Set-Cookie")
	h.Del("Set-Cookie")
	for _, text := range cookies {
		if c := parts(text); !isOurs(c[0]) {
			attributes := slices.DeleteFunc(c[1:], func(a string) bool { return hasPrefixFold(a, "Domain") })
			h.Add("Set-Cookie", strings.Join(c[:1+len(attributes)], "; "))
		}
	}
	// The application knows nothing of TLS, and perhaps nothing of its name.
	if u, err := url.Parse(h.Get("Location")); err == nil && u.Scheme == "http" &&
		slices.Contains([]string{nameOf(res.Request.Host), localhost, "127.0.0.1"}, nameOf(u.Host)) {
		h.Set("Location", withinOrigin(u))
	}
	h.Add("Content-Security-Policy", "frame-ancestors 'self'") // browsers apply each policy
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Origin-Agent-Cluster", "?1")
	return nil
}

// isOurs reports whether NAME=VALUE is a cookie of vcn. Browsers send a cookie without a name as its value alone.
func isOurs(cookie string) bool { return hasPrefixFold(strings.TrimLeft(cookie, "= \t"), cookiePrefix) }

func parts(header string) []string {
	all := strings.Split(header, ";")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}
