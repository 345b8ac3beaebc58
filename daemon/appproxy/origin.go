package appproxy

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
)

// The paths below ownPaths never reach an application.
const (
	ownPaths  = "/.vcn/"
	pathEnter = ownPaths + "enter"
	pathStart = ownPaths + "start"

	localhost = "localhost"
)

var labelPattern = regexp.MustCompile(`^[a-z][a-z0-9-]*-[0-9a-f]{20}$`)

// Label returns the first part of the name under which an account has an application of a reservation.
// Nobody can guess it without the key.
func Label(key []byte, reservation, account, app string) string {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s\n%s\n%s", reservation, account, app)
	return fmt.Sprintf("%s-%.10x", app, mac.Sum(nil))
}

// Address returns the address that swaps a ticket for the cookie of its origin.
func Address(label, domain, ticket string) string {
	return "https://" + label + "." + strings.TrimSuffix(domain, ":443") + pathEnter + "?" + url.Values{"ticket": {ticket}}.Encode()
}

// DomainFor returns DOMAIN[:PORT] of the applications for a visitor who reaches vcn as host. That is the
// site's domain, or else localhost for a visitor on this machine. It is empty if there is none.
func DomainFor(site, host string) string {
	if site != "" {
		return site
	}
	u, err := url.Parse("https://" + host)
	if err != nil {
		return ""
	}
	if addr, _ := netip.ParseAddr(u.Hostname()); !addr.IsLoopback() && !strings.EqualFold(u.Hostname(), localhost) {
		return ""
	}
	return strings.TrimSuffix(localhost+":"+u.Port(), ":")
}

// labelOf returns the label of a header Host, and reports whether the name is one for applications. A
// label of ours counts under any domain: a host that lacks the setting must not show vcn's pages there.
func labelOf(host, site string) (string, bool) {
	label, domain, _ := strings.Cut(nameOf(host), ".")
	return label, labelPattern.MatchString(label) || site != "" && domain == nameOf(site)
}

// nameOf returns NAME of NAME[:PORT], in small letters and without a dot at its end.
func nameOf(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.TrimSuffix(strings.ToLower(host), ".")
}
