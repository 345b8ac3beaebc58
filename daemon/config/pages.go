package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"vcn/daemon/notify"
)

// Pages is how browsers reach a host without a warning.
type Pages struct {
	Site Site `json:"site,omitempty,omitzero"` // how the pages present the provider
	// Listen is a second address:port for the pages and the API, such as port 443; default: api.listen alone.
	Listen string `json:"listen,omitempty"`
	// URL is the address of the pages in mailed links, such as https://vcn.example.org; default: by the first of acme.names, or else no links are mailed.
	URL string `json:"url,omitempty"`
	// CertFile has a certificate and its chain in PEM. It is read again when it changes; default: browsers get the host's certificate.
	CertFile string `json:"certFile,omitempty"`
	KeyFile  string `json:"keyFile,omitempty"`       // the key of certFile in PEM; needed with certFile
	ACME     ACME   `json:"acme,omitempty,omitzero"` // gets and renews a certificate, in place of certFile
	// Apps is DOMAIN or DOMAIN:PORT. All names in it lead to hosts, and serve the web applications of
	// clusters. Without a port it has that of listen; default: only browsers on the host itself can open them.
	Apps string `json:"apps,omitempty"`
}

// appsNameMax leaves room for a label.
const appsNameMax = 253 - 64

// AppsName returns Apps without its port.
func (p Pages) AppsName() string {
	name, _, _ := strings.Cut(p.Apps, ":")
	return name
}

// AppsDomain returns DOMAIN:PORT of the web applications of clusters; empty if there is none.
func (c *Config) AppsDomain() string {
	if c.Pages.Apps == "" || strings.Contains(c.Pages.Apps, ":") {
		return c.Pages.Apps
	}
	return fmt.Sprintf("%s:%d", c.Pages.Apps, c.PagesAddress().Port())
}

// PagesAddress returns where browsers reach this host. If it listens on all its addresses, that is the
// one on which it answers DNS, or else the one for users, or else its own.
func (c *Config) PagesAddress() netip.AddrPort {
	at, _ := netip.ParseAddrPort(cmp.Or(c.Pages.Listen, c.API.Listen)) // Complete has checked all three
	dns, _ := netip.ParseAddrPort(c.DNS.Listen)
	own, _ := netip.ParseAddr(c.Address)
	users, _ := netip.ParseAddr(c.UserAddress) // it may be a name
	for _, addr := range []netip.Addr{at.Addr(), dns.Addr(), users} {
		if addr.IsValid() && !addr.IsUnspecified() {
			return netip.AddrPortFrom(addr, at.Port())
		}
	}
	return netip.AddrPortFrom(own, at.Port())
}

func (c *Config) checkApps(bad func(field string, value any, want string)) {
	name, port, hasPort := strings.Cut(c.Pages.Apps, ":")
	n, err := strconv.ParseUint(port, 10, 16)
	if addr, _ := netip.ParseAddr(name); addr.IsValid() || len(name) > appsNameMax || !domainPattern.MatchString(name) || hasPort && (err != nil || n == 0) {
		bad("pages.apps", c.Pages.Apps, "a domain in small letters, without https:// and *, such as vcn-apps.example or vcn-apps.example:443")
	}
	for _, own := range slices.Concat(c.API.Names, c.Pages.ACME.Names) {
		if label, domain, _ := strings.Cut(own, "."); domain == name && label != "*" {
			bad("pages.apps", c.Pages.Apps, "a domain of its own: under "+own+" this host would serve neither pages nor API")
		}
	}
}

// ACME is the same on all hosts that share a name.
type ACME struct {
	// Directory is the URL of the ACME server's directory. By naming it you accept that server's terms; default: no server is asked.
	Directory  string   `json:"directory,omitempty"`
	Names      []string `json:"names,omitempty"`      // names that browsers use; needed with directory
	Mail       string   `json:"mail,omitempty"`       // where the server may write to; default: none
	EABKeyID   string   `json:"eabKeyID,omitempty"`   // key id of an external account binding; default: none
	EABKeyFile string   `json:"eabKeyFile,omitempty"` // file with that binding's HMAC key in base64url; needed with eabKeyID
	CAFile     string   `json:"caFile,omitempty"`     // CA certificates of the server itself in PEM; default: the system's
}

// PagesURL returns the address of the pages without a path. It is empty if the configuration does not say it.
func (c *Config) PagesURL() string {
	p := c.Pages
	if p.URL != "" || len(p.ACME.Names) == 0 {
		return strings.TrimSuffix(p.URL, "/")
	}
	at, _ := netip.ParseAddrPort(cmp.Or(p.Listen, c.API.Listen))
	return strings.TrimSuffix(fmt.Sprintf("https://%s:%d", p.ACME.Names[0], at.Port()), ":443")
}

func (c *Config) checkPages(bad func(field string, value any, want string)) {
	p, a := c.Pages, c.Pages.ACME
	if p.Apps != "" {
		c.checkApps(bad)
	}
	if ap, err := netip.ParseAddrPort(p.Listen); p.Listen != "" && (err != nil || ap.Port() == 0 || p.Listen == c.API.Listen) {
		bad("pages.listen", p.Listen, "another address:port than api.listen, such as 0.0.0.0:443")
	}
	if u, err := url.Parse(p.URL); p.URL != "" && (err != nil || u.Hostname() == "" || "https://"+u.Host != strings.TrimSuffix(p.URL, "/")) {
		bad("pages.url", p.URL, "an address without a path, such as https://vcn.example.org")
	}
	for _, f := range []struct{ name, value, needs string }{
		{"pages.certFile", p.CertFile, p.KeyFile}, {"pages.keyFile", p.KeyFile, p.CertFile}, {"pages.acme.eabKeyFile", a.EABKeyFile, a.EABKeyID}, {"pages.acme.caFile", a.CAFile, ""},
	} {
		if f.value+f.needs != "" && !filepath.IsAbs(f.value) {
			bad(f.name, f.value, "the absolute path of a file")
		}
	}
	if a.Directory+a.Mail+a.EABKeyID+a.EABKeyFile+a.CAFile == "" && len(a.Names) == 0 {
		return
	}
	if p.CertFile != "" {
		bad("pages.certFile", p.CertFile, "nothing, because pages.acme gets the certificate")
	}
	if u, err := url.Parse(a.Directory); err != nil || u.Scheme != "https" || u.Host == "" {
		bad("pages.acme.directory", a.Directory, "the URL of an ACME server's directory, such as https://acme.example.org/directory")
	}
	if len(a.Names) == 0 {
		bad("pages.acme.names", "", "the names that browsers use, such as [vcn.example.org]")
	}
	for i, n := range a.Names {
		if p.Apps != "" && n == "*."+p.AppsName() {
			continue
		}
		if _, err := netip.ParseAddr(n); err == nil || len(n) > 253 || !domainPattern.MatchString(n) || !strings.Contains(n, ".") {
			bad(fmt.Sprintf("pages.acme.names[%d]", i), n, "a full name in small letters and without *, such as vcn.example.org")
		}
	}
	if a.Mail != "" && notify.CheckMail(a.Mail) != nil {
		bad("pages.acme.mail", a.Mail, "an address, such as ops@example.org")
	}
	if a.EABKeyFile != "" && a.EABKeyID == "" {
		bad("pages.acme.eabKeyID", "", "the key id that belongs to eabKeyFile")
	}
}
