package httpapi_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/rolls"
)

const gradesRoll = `{name: grades, version: "1", description: grades, apply: {frontend: {}},
  apps: [{name: grades, title: Open grades, socket: /run/grades.sock, path: /all, who: admins}]}`

// appWorld has three hosts, and a running cluster web with two applications. alice is an admin, bob is none.
type appWorld struct {
	*world
	cluster api.Reservation
	fronts  map[string]*httptest.Server // by host
}

func newAppWorld(t *testing.T) *appWorld {
	w := &appWorld{world: newWorld(t, controltest.Options{}, 3), fronts: map[string]*httptest.Server{}}
	archive, err := rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte(gradesRoll)}}, ".")
	if err != nil {
		t.Fatal(err)
	}
	decode[api.Roll](t, w.op("POST", api.PathRolls, string(archive), "Content-Type", "application/gzip"), 201)
	spec := controltest.Spec("web", 1)
	spec.Rolls, spec.Users = []string{"jupyter", "grades"}, append(spec.Users, api.User{Name: "bob", Keys: []string{controltest.Key}})
	w.cluster = w.reserve(spec)
	w.rig.Settle()
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") == "" {
			fmt.Fprint(w, r.Header.Get(api.HeaderAccount), " at ", r.URL)
		} else if ws, err := websocket.Accept(w, r, nil); err == nil {
			conn := websocket.NetConn(r.Context(), ws, websocket.MessageText)
			io.Copy(conn, conn)
		}
	}))
	t.Cleanup(app.Close)
	w.frontends.Tunnel = func(account, network, address string) (net.Conn, error) {
		if at := network + " " + address; at != "tcp 127.0.0.1:8000" && at != "unix /run/grades.sock" {
			t.Errorf("%s connects to %s", account, at)
		}
		return net.Dial("tcp", app.Listener.Addr().String())
	}
	w.frontends.Run = func(account, command string, stdio io.ReadWriter) int {
		fmt.Fprintf(stdio, "http://localhost:8000%s/%s\n", command, account)
		return 0
	}
	for id, h := range w.hosts {
		w.fronts[id] = httptest.NewServer(h.server.WithApps(http.NotFoundHandler()))
		t.Cleanup(w.fronts[id].Close)
	}
	return w
}

// open asks a host without state for the address of an application.
func (w *appWorld) open(token, account, app, query string) answer {
	return w.ask(controltest.HostID(2), token, "POST", api.PathReservations+"/"+w.cluster.ID+"/accounts/"+account+"/apps/"+app+query, nil)
}

func (w *appWorld) address(token, account, app string) *url.URL {
	w.t.Helper()
	u, err := url.Parse(decode[api.AppAddress](w.t, w.open(token, account, app, "?host=localhost:8443"), 200).URL)
	if err != nil || !strings.HasPrefix(u.Host, app+"-") || !strings.HasSuffix(u.Host, ".localhost:8443") {
		w.t.Fatalf("the address is %v, %v", u, err)
	}
	return u
}

// browse follows an address at a host. It returns the last page, and the cookie that it has then.
func (w *appWorld) browse(host int, name, path, cookie string) (page, kept string) {
	w.t.Helper()
	for path != "" {
		r, rec := httptest.NewRequest("GET", "https://"+name+path, nil), httptest.NewRecorder()
		r.Header.Set("Cookie", cookie)
		w.fronts[controltest.HostID(host)].Config.Handler.ServeHTTP(rec, r)
		if set := rec.Header().Get("Set-Cookie"); set != "" {
			cookie, _, _ = strings.Cut(set, ";")
		}
		page, path = rec.Body.String(), rec.Header().Get("Location")
	}
	return page, cookie
}

func TestApplicationOpensAtEveryHostForOneAccount(t *testing.T) {
	w := newAppWorld(t)
	token := w.token(api.TokenProject, "studio").Secret
	if len(w.cluster.Apps) != 2 {
		t.Errorf("the cluster shows %+v", w.cluster.Apps)
	}
	bobs, alices, grades := w.address(token, "bob", "jupyter"), w.address(token, "alice", "jupyter"), w.address(token, "alice", "grades")
	page, cookie := w.browse(2, bobs.Host, bobs.RequestURI(), "")
	if page != "bob at /usr/local/bin/jupyter-link/bob" {
		t.Errorf("the login leads to %q", page)
	}
	w.setLeader(controltest.HostID(1))
	for host := range 3 {
		if page, _ := w.browse(host, bobs.Host, "/tree", cookie); page != "bob at /tree" {
			t.Errorf("with a new leader host %d shows %q", host, page)
		}
	}
	if page, _ := w.browse(0, grades.Host, grades.RequestURI(), ""); page != "alice at /all" {
		t.Errorf("an owner's application shows %q", page)
	}
	name, value, _ := strings.Cut(cookie, "=")
	for what, c := range map[string][3]string{
		"another account's cookie":     {alices.Host, "/", cookie},
		"another application's ticket": {alices.Host, grades.RequestURI(), ""},
		"a ticket as the cookie":       {bobs.Host, "/", name + "=" + bobs.Query().Get("ticket")},
		"the cookie as a ticket":       {bobs.Host, bobs.Path + "?ticket=" + value, ""},
		"a cookie that was cut":        {bobs.Host, "/", cookie[:len(cookie)-4]},
	} {
		if page, _ := w.browse(2, c[0], c[1], c[2]); !strings.Contains(page, "Go back to your page") {
			t.Errorf("%s shows %s", what, page)
		}
	}
	if strings.Contains(w.log.String(), value) {
		t.Error("the log has the cookie")
	}
	for want, a := range map[string]answer{
		"only admins of web may open grades": w.open(token, "bob", "grades", "?host=localhost"),
		"it has jupyter":                     w.open(token, "bob", "jupiter", "?host=localhost"),
		"set pages.apps in vcnd.yaml":        w.open(token, "bob", "jupyter", ""),
	} {
		if p := a.problem(t); !strings.Contains(p.Detail+p.Next, want) {
			t.Errorf("got %+v, want %q", p, want)
		}
	}
}

func TestApplicationPageRetriesIfTheFrontendDoesNotAnswer(t *testing.T) {
	w := newAppWorld(t)
	login, first := w.frontends.Run, make(chan struct{}, 1)
	first <- struct{}{}
	w.frontends.Run = func(account, command string, stdio io.ReadWriter) int {
		select {
		case <-first:
			w.frontends.Restart()
			// It returns when the connection is gone, so no exit status arrives.
			for err := error(nil); err == nil; time.Sleep(time.Millisecond) {
				_, err = stdio.Write([]byte("\n"))
			}
			return 0
		default:
			return login(account, command, stdio)
		}
	}
	at := w.address(w.rig.Operator, "bob", "jupyter")
	page, cookie := w.browse(2, at.Host, at.RequestURI(), "")
	if !strings.Contains(page, "frontend of web does not answer") || !strings.Contains(page, "tries again by itself") {
		t.Errorf("the page is %s", page)
	}
	if page, _ := w.browse(2, at.Host, "/.vcn/start", cookie); page != "bob at /usr/local/bin/jupyter-link/bob" {
		t.Errorf("the next try leads to %q", page)
	}
}

func TestApplicationPageGivesAdviceIfTheLoginAtTheFrontendFails(t *testing.T) {
	w := newAppWorld(t)
	other := w.reserve(controltest.Spec("other", 1))
	w.rig.Settle()
	for _, h := range w.hosts {
		h.frontend = func(string) (net.Conn, error) { return w.frontends.Dial(t.Context(), other.ID) }
	}
	// The one runs a login command first, and the other only opens a tunnel.
	for _, app := range []string{"jupyter", "grades"} {
		at := w.address(w.rig.Operator, "alice", app)
		page, _ := w.browse(2, at.Host, at.RequestURI(), "")
		for _, want := range []string{"cannot be reached yet", "another ssh host key", "tell an operator", "tries again by itself"} {
			if !strings.Contains(page, want) {
				t.Errorf("the page of %s lacks %q: %s", app, want, page)
			}
		}
	}
}

func TestApplicationEndsWithItsTokenAndWithItsCluster(t *testing.T) {
	w := newAppWorld(t)
	token := w.token(api.TokenProject, "studio")
	for _, c := range []struct{ token, path, want string }{
		{token.Secret, api.PathTokens + "/" + token.ID, "Your access has ended"},
		{w.rig.Operator, api.PathReservations + "/" + w.cluster.ID, "the time of web is over"},
	} {
		at := w.address(c.token, "bob", "jupyter")
		_, cookie := w.browse(2, at.Host, at.RequestURI(), "")
		ws, _, err := websocket.Dial(t.Context(), w.fronts[controltest.HostID(2)].URL, &websocket.DialOptions{Host: at.Host, HTTPHeader: http.Header{"Cookie": {cookie}}})
		if err != nil {
			t.Fatal(err)
		}
		defer ws.CloseNow()
		if a := w.op("DELETE", c.path, nil); a.status >= 300 {
			t.Fatalf("%d %s", a.status, a.body)
		}
		if _, _, err := ws.Read(t.Context()); err == nil {
			t.Error("the websocket goes on")
		}
		if page, _ := w.browse(2, at.Host, "/tree", cookie); !strings.Contains(page, c.want) {
			t.Errorf("got %s, want %q", page, c.want)
		}
	}
}

func TestAnApplicationShowsTheWarningBeforeTheEnd(t *testing.T) {
	w := newAppWorld(t)
	token := w.token(api.TokenProject, "studio").Secret
	decode[api.Reservation](t, w.op("PATCH", api.PathReservations+"/"+w.cluster.ID, api.Change{For: new("8m")}), 200)
	w.rig.Settle()
	at := w.address(token, "bob", "jupyter")
	_, cookie := w.browse(1, at.Host, at.RequestURI(), "")
	if page, _ := w.browse(1, at.Host, "/.vcn/notices", cookie); !strings.Contains(page, "Save your work") || !strings.Contains(page, `"/.vcn/more-time"`) {
		t.Errorf("the notices are %s", page)
	}
	if page, _ := w.browse(1, at.Host, "/.vcn/notices", ""); strings.Contains(page, "Save your work") {
		t.Error("a stranger reads the notices")
	}
}
