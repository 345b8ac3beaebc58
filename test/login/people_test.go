package login

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"vcn/api"
	"vcn/cli"
)

// visitor is a browser without scripts.
type visitor struct {
	s    *site
	http *http.Client
}

// page is what a visitor sees after all redirects.
type page struct {
	s    *site
	url  *url.URL
	text string
}

func (s *site) visitor() *visitor {
	jar, err := cookiejar.New(nil)
	s.check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.CA.CertPEM)
	roots.AppendCertsFromPEM(publicCA.CertPEM)
	v := &visitor{s, &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}}
	s.t.Cleanup(v.http.CloseIdleConnections)
	return v
}

func (v *visitor) read(resp *http.Response, err error) page {
	v.s.t.Helper()
	v.s.check(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	v.s.check(err)
	return page{v.s, resp.Request.URL, string(text)}
}

func (v *visitor) get(path string) page { return v.read(v.http.Get(v.s.byAddress + path)) }

func (v *visitor) post(path string, pairs ...string) page {
	form := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	return v.read(v.http.PostForm(v.s.byAddress+path, form))
}

// atProvider logs in at the provider, and returns the path that the provider sends the browser back to.
func (v *visitor) atProvider(name, next string) (callback string) {
	v.s.t.Helper()
	form := v.get("/login/provider?" + url.Values{"next": {next}}.Encode()).says("Password")
	v.http.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path != api.PageCallback {
			return nil
		}
		callback = r.URL.RequestURI()
		return http.ErrUseLastResponse
	}
	defer func() { v.http.CheckRedirect = nil }()
	v.read(v.http.PostForm(v.s.issuer+"login/username", url.Values{"id": {form.url.Query().Get("authRequestID")}, "username": {name}, "password": {password}}))
	return callback
}

func (v *visitor) logIn(name string) page { return v.get(v.atProvider(name, "/clusters")) }

// confirm confirms the code of a link. On a busy machine, vcnctl's next request may come after the page has given up.
func (v *visitor) confirm(link string) {
	v.s.t.Helper()
	_, code, _ := strings.Cut(link, "code=")
	p := v.post(api.PageDevice, "code", code)
	for strings.Contains(p.text, "no program waits") {
		p = v.post(api.PageDevice, "code", code)
	}
	p.says("<code>vcnctl</code> is logged in")
}

func (p page) says(texts ...string) page {
	p.s.t.Helper()
	for _, want := range texts {
		if !strings.Contains(p.text, want) {
			p.s.t.Fatalf("%v does not say %q:\n%s", p.url, want, p.text)
		}
	}
	return p
}

// terminal runs vcnctl with a home of its own.
type terminal struct {
	s   *site
	env map[string]string
}

func (s *site) terminal() *terminal {
	return &terminal{s, map[string]string{"HOME": s.t.TempDir(), "TZ": "UTC", "USER": "ana"}}
}

func (s *site) operator() *terminal {
	c := s.terminal()
	c.env["VCN_HOST"], c.env["VCN_TOKEN"] = s.byAddress, s.Operator
	return c
}

func (c *terminal) file(name, text string) string {
	path := filepath.Join(c.env["HOME"], name)
	c.s.check(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (c *terminal) main(stdout, stderr io.Writer, args []string) int {
	return cli.Main(c.s.t.Context(), args, strings.NewReader(""), stdout, stderr, func(k string) string { return c.env[k] })
}

// run returns what a command writes to stdout, or to stderr if it is to fail.
func (c *terminal) run(exit int, args ...string) page {
	c.s.t.Helper()
	var out, errs bytes.Buffer
	if got := c.main(&out, &errs, args); got != exit {
		c.s.t.Fatalf("vcnctl %s exits with %d, want %d:\n%s%s", strings.Join(args, " "), got, exit, &out, &errs)
	}
	if exit != 0 {
		out = errs
	}
	return page{s: c.s, text: strings.TrimSpace(out.String())}
}

// login runs vcnctl login, and has the link that it shows confirmed.
func (c *terminal) login(confirm func(link string), args ...string) page {
	c.s.t.Helper()
	var out bytes.Buffer
	notes, stderr := io.Pipe()
	defer notes.Close()
	exit := make(chan int, 1)
	go func() {
		defer stderr.Close()
		exit <- c.main(&out, stderr, append([]string{"login"}, args...))
	}()
	var said []string
	for lines := bufio.NewScanner(notes); lines.Scan(); {
		if said = append(said, lines.Text()); strings.Contains(lines.Text(), api.PageDevice) {
			confirm(strings.TrimSpace(lines.Text()))
		}
	}
	if got := <-exit; got != 0 {
		c.s.t.Fatalf("vcnctl login exits with %d: %q", got, said)
	}
	return page{s: c.s, text: out.String()}
}
