package appproxy

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
)

const (
	label     = "web-0123456789abcdef0123"
	origin    = label + ".apps.test"
	sibling   = "web-ffffffffffffffffffff.apps.test"
	ourCookie = cookieName + "=cookie"
)

// site is a proxy before one application, with a gate that knows one ticket and one cookie.
type site struct {
	t       *testing.T
	proxy   *Proxy
	app     api.RollApp
	address string // of the application; empty while it does not listen
	printed string // by its login command
	refusal error
	entered atomic.Int64
	ends    chan context.CancelCauseFunc
}

func newSite(t *testing.T, app http.HandlerFunc) *site {
	s := &site{t: t, app: api.RollApp{Path: "/first"}, ends: make(chan context.CancelCauseFunc, 10)}
	if app != nil {
		back := httptest.NewServer(app)
		t.Cleanup(back.Close)
		s.address = back.Listener.Addr().String()
	}
	s.proxy = New(t.Context(), Config{Domain: "apps.test:8443", Gate: s, Log: slog.New(slog.DiscardHandler),
		Others: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })})
	return s
}

func (s *site) Redeem(_ *http.Request, ticket string) (string, string, error) {
	if ticket != "ticket" {
		return "", "", &api.Problem{Status: http.StatusUnauthorized}
	}
	return label, "cookie", s.refusal
}

func (s *site) Enter(_ *http.Request, cookie string, end context.CancelCauseFunc) (Visit, error) {
	if cookie != "cookie" {
		return Visit{}, &api.Problem{Status: http.StatusUnauthorized}
	}
	s.entered.Add(1)
	s.ends <- end
	return Visit{Label: label, Account: "ann", App: s.app,
		Run: func(context.Context, string) (string, error) { return s.printed, nil },
		Dial: func(context.Context) (net.Conn, error) {
			if s.address == "" {
				return nil, ErrNotListening
			}
			return net.Dial("tcp", s.address)
		}}, s.refusal
}

// ask sends a request for HOST/PATH. It has our cookie, unless the headers have others.
func (s *site) ask(method, target string, header ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, "https://"+target, nil), httptest.NewRecorder()
	r.Header.Set("Cookie", ourCookie)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	s.proxy.ServeHTTP(w, r)
	return w
}

// listen serves the proxy on a real connection, and returns its address.
func (s *site) listen() string {
	front := httptest.NewServer(s.proxy)
	s.t.Cleanup(front.Close)
	return front.URL
}

func hello(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "hello") }

func TestNamesOfApplicationsServeNothingOfVcn(t *testing.T) {
	s := newSite(t, hello)
	for host, want := range map[string]int{
		origin: 200, strings.ToUpper(origin) + ".:8443": 200, label + ".localhost:1": 200,
		sibling: 403, "other.apps.test": 403, "web-ffffffffffffffffffff.elsewhere.test": 403,
		"apps.test": 418, "vcn.test:7443": 418, "localhost": 418, "[::1]:7443": 418, "192.0.2.1": 418,
	} {
		if got := s.ask("GET", host+"/v1/status").Code; got != want {
			t.Errorf("%s answers %d, want %d", host, got, want)
		}
	}
	if s.entered.Load() != 1 {
		t.Errorf("the gate was asked %d times for one cookie", s.entered.Load())
	}
}

func TestOnlyVisitorsOfThisMachineNeedNoDomain(t *testing.T) {
	for host, want := range map[string]string{"localhost:8443": "localhost:8443", "127.0.0.1:1": "localhost:1", "[::1]": "localhost", "vcn.test": "", "192.0.2.1:7443": "", "localhost:x": ""} {
		if got := DomainFor("", host); got != want {
			t.Errorf("%s gets %q, want %q", host, got, want)
		}
	}
}

func TestTicketBecomesTheCookieOfItsOwnOriginOnly(t *testing.T) {
	s := newSite(t, hello)
	for target, want := range map[string]string{
		origin + pathEnter + "?ticket=ticket":  ourCookie + "; Path=/; HttpOnly; Secure; SameSite=Lax",
		origin + pathEnter + "?ticket=old":     "",
		sibling + pathEnter + "?ticket=ticket": "",
	} {
		if h := s.ask("GET", target, "Cookie", "").Header(); h.Get("Set-Cookie") != want || h.Get("Location") != pathStart || h.Get("Referrer-Policy") != "no-referrer" {
			t.Errorf("%s answers %v", target, h)
		}
	}
	if got := s.ask("GET", origin+pathStart).Header().Get("Location"); got != "/first" {
		t.Errorf("the visit begins at %q", got)
	}
}

func TestLoginCommandLeadsOnlyWithinTheOrigin(t *testing.T) {
	s := newSite(t, hello)
	s.app.Login = "link"
	for printed, want := range map[string]string{
		"Welcome!\nhttp://localhost:8000/link/a?b=c#d\n": "/link/a?b=c#d",
		"https://other.test//other.test/a":               "/other.test/a",
		`/\other.test`:                                   "/%5Cother.test",
		"javascript:alert(1)":                            "",
		"all is well":                                    "",
		"":                                               "",
	} {
		s.printed = printed
		if w := s.ask("GET", origin+pathStart); w.Header().Get("Location") != want || want == "" && w.Code != http.StatusBadGateway {
			t.Errorf("%q leads to %q (%d), want %q", printed, w.Header().Get("Location"), w.Code, want)
		}
	}
}

func TestApplicationSeesTheAccountAndNothingOfVcn(t *testing.T) {
	s := newSite(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, r.Host, r.RequestURI)
		r.Header.Write(w)
	})
	token := api.TokenText{Kind: api.TokenProject, ClusterID: "c1", CAFingerprint: strings.Repeat("a", 64), ID: "t1", Secret: strings.Repeat("b", 64)}.String()
	got := s.ask("GET", origin+"/a%2Fb?c=1;d", "Cookie", "a=1; "+ourCookie+"; __Host-vcn=token; b=2", "Authorization", "Bearer "+token, "Referer", "https://vcn.test/p/code",
		"X-Vcn-Account", "root", "X_Vcn_Account", "root", "X-Forwarded-For", "192.0.2.9", "Connection", "X-Vcn-Account").Body.String()
	want := origin + " /a%2Fb?c=1;d\nCookie: a=1; b=2\r\nX-Forwarded-Host: " + origin + "\r\nX-Forwarded-Proto: https\r\nX-Vcn-Account: ann\r\n"
	if got != want {
		t.Errorf("the application sees\n%s\nwant\n%s", got, want)
	}
	own := "https://" + origin + "/tree"
	if got := s.ask("GET", origin+"/", "Authorization", "token its-own", "Referer", own).Body.String(); !strings.Contains(got, "token its-own") || !strings.Contains(got, own) {
		t.Errorf("the application misses its own token or address in\n%s", got)
	}
}

func TestAnswerStaysWithinItsOrigin(t *testing.T) {
	s := newSite(t, func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h["Set-Cookie"] = []string{"a=1; Path=/x; dOmain = apps.test; HttpOnly", "domain=2", cookieName + "=3", "__host-VCN=4", "=" + ourCookie}
		h.Set("Clear-Site-Data", `"cookies"`)
		h.Set("Content-Security-Policy", "frame-ancestors *")
		h.Set("Location", "http://"+r.Host+"/b?c")
		w.WriteHeader(http.StatusEarlyHints)
		w.WriteHeader(http.StatusFound)
	})
	w := s.ask("GET", origin+"/")
	h := w.Header()
	got := fmt.Sprint(w.Code, h["Set-Cookie"], h["Clear-Site-Data"], h["Content-Security-Policy"], h["Location"])
	if want := "302 [a=1; Path=/x; HttpOnly domain=2] [] [frame-ancestors * frame-ancestors 'self'] [/b?c]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestOtherOriginsOnlySendVisitorsHere(t *testing.T) {
	s := newSite(t, hello)
	const site, dest = "Sec-Fetch-Site", "Sec-Fetch-Dest"
	for what, c := range map[string]struct {
		method, path string
		header       []string
		want         int
	}{
		"a link":                        {"GET", "", []string{site, "cross-site", dest, "document"}, 200},
		"its own form":                  {"POST", "", []string{site, "same-origin", "Origin", "null"}, 200},
		"its own websocket":             {"GET", "", []string{"Origin", "https://" + origin}, 200},
		"a sibling's form":              {"POST", "", []string{site, "same-site", dest, "document"}, 403},
		"a sibling's frame":             {"GET", "", []string{site, "same-site", dest, "iframe"}, 403},
		"a sibling's script":            {"GET", "", []string{site, "same-site", dest, "script"}, 403},
		"a sibling's websocket":         {"GET", "", []string{"Origin", "https://" + sibling}, 403},
		"a service worker of a part":    {"GET", "/static/sw.js", []string{"Service-Worker", "script"}, 200},
		"a service worker of all paths": {"GET", "/a%2Fsw.js", []string{"Service-Worker", "script"}, 403},
		"a path of the proxy":           {"GET", ownPaths + "sw.js", nil, 404},
	} {
		if got := s.ask(c.method, origin+cmp.Or(c.path, "/"), c.header...).Code; got != c.want {
			t.Errorf("%s gets %d, want %d", what, got, c.want)
		}
	}
}

func TestVisitorReadsWhyThereIsNoApplication(t *testing.T) {
	for _, c := range []struct {
		cookie  string
		refusal error
		want    string
		retries bool
	}{
		{"", nil, "Please open this from your page", false},
		{cookieName + "=old", nil, "Your access has ended", false},
		{ourCookie, nil, "The application is starting", true},
		{ourCookie, &api.Problem{Status: 409, Detail: "the time of <lab> is over"}, "the time of &lt;lab&gt; is over", false},
		{ourCookie, &api.Problem{Status: 503, Detail: "no host leads now"}, "No host leads now.", true},
	} {
		s := newSite(t, nil)
		s.refusal = c.refusal
		if w := s.ask("GET", origin+"/", "Cookie", c.cookie); !strings.Contains(w.Body.String(), c.want) || (w.Header().Get("Refresh") != "") != c.retries {
			t.Errorf("want %q, retried %v; got %v\n%s", c.want, c.retries, w.Header(), w.Body)
		}
	}
}

func TestWebsocketEndsWithItsVisit(t *testing.T) {
	s := newSite(t, func(w http.ResponseWriter, r *http.Request) {
		if ws, err := websocket.Accept(w, r, nil); err == nil {
			conn := websocket.NetConn(r.Context(), ws, websocket.MessageText)
			io.Copy(conn, conn)
		}
	})
	ws, _, err := websocket.Dial(t.Context(), s.listen(), &websocket.DialOptions{Host: origin, HTTPHeader: http.Header{"Cookie": {ourCookie}, "Origin": {"https://" + origin}}})
	if err != nil {
		t.Fatal(err)
	}
	defer ws.CloseNow()
	if err := ws.Write(t.Context(), websocket.MessageText, []byte("x")); err != nil {
		t.Fatal(err)
	}
	if _, echo, err := ws.Read(t.Context()); string(echo) != "x" {
		t.Fatalf("the echo is %q, %v", echo, err)
	}
	(<-s.ends)(&api.Problem{Status: http.StatusUnauthorized})
	if _, _, err := ws.Read(t.Context()); err == nil {
		t.Error("the websocket goes on")
	}
}

func TestUploadsHaveNoBoundAndStreamsAreNotHeldBack(t *testing.T) {
	const size = 8 << 20
	s := newSite(t, func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		fmt.Fprintln(w, n)
		http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})
	r, err := http.NewRequestWithContext(t.Context(), "PUT", s.listen(), strings.NewReader(strings.Repeat("x", size)))
	if err != nil {
		t.Fatal(err)
	}
	r.Host, r.Header["Cookie"] = origin, []string{ourCookie}
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if line, err := bufio.NewReader(res.Body).ReadString('\n'); line != fmt.Sprintln(size) {
		t.Errorf("the stream begins with %q, %v", line, err)
	}
}

func TestIdleVisitIsForgottenAndBeginsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, nil)
		for visits := range int64(2) {
			if got := s.ask("GET", origin+pathStart).Code; got != http.StatusSeeOther || s.entered.Load() != visits+1 {
				t.Errorf("status %d after %d visits", got, s.entered.Load())
			}
			time.Sleep(visitIdleTimeMax)
			if synctest.Wait(); len(s.proxy.visits) != 0 {
				t.Error("the visit is kept")
			}
		}
	})
}
