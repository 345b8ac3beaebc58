package httpapi_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// slotsOfACaller are its working and its sending slots. A client that reads nothing takes one of either.
const slotsOfACaller = 3 + 3

// stalledClient reads nothing of its answer until it is released.
type stalledClient struct {
	*httptest.ResponseRecorder
	released <-chan struct{}
}

func (c stalledClient) Write(p []byte) (int, error) {
	<-c.released
	return c.ResponseRecorder.Write(p)
}

// stall sends n GETs to a host whose answers are not read until release is called. It must run in a synctest bubble.
func (w *world) stall(host, n int, token, path string) (release func()) {
	released := make(chan struct{})
	for range n {
		req := httptest.NewRequest("GET", path, nil)
		req.Header.Set("Authorization", "Bearer "+token)
		go w.hosts[controltest.HostID(host)].server.Public().ServeHTTP(stalledClient{httptest.NewRecorder(), released}, req)
		synctest.Wait()
	}
	release = sync.OnceFunc(func() { close(released) })
	w.t.Cleanup(release)
	return release
}

// wantServedAtOnce fails unless a host answers a token without any wait.
func (w *world) wantServedAtOnce(who string, host int, token string) {
	w.t.Helper()
	began := time.Now()
	if a := w.ask(controltest.HostID(host), token, "GET", api.PathPolicy, nil); a.status != http.StatusOK || time.Since(began) > 0 {
		w.t.Errorf("%s gets %d after %s, want 200 at once: %s", who, a.status, time.Since(began), a.body)
	}
}

func (w *world) wantBusy(a answer, words string) {
	w.t.Helper()
	if a.status != http.StatusTooManyRequests {
		w.t.Fatalf("status %d, want 429: %.200s", a.status, a.body)
	}
	if p := a.problem(w.t); a.header.Get("Retry-After") != "1" || !strings.Contains(p.Detail, words) || !strings.Contains(p.Next, "nothing was done") {
		w.t.Errorf("429 with Retry-After %q and %+v, want 1 and the words %q", a.header.Get("Retry-After"), p, words)
	}
}

func (w *world) projectToken(project string) string { return w.token(api.TokenProject, project).Secret }

func (w *world) memberSession(project, subject string) string {
	w.rig.Member(project, subject, api.RoleMember)
	return must[string](w.t)(w.rig.Control.People().LogIn(w.t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: subject}, time.Hour))
}

func TestABusyCallerDelaysOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		first, second, other := w.projectToken("studio"), w.projectToken("studio"), w.projectToken("forge")
		w.reserve(controltest.Spec("first", 1))
		ann, bob := w.memberSession("studio", "ann"), w.memberSession("studio", "bob")
		release := w.stall(0, slotsOfACaller, first, api.PathPolicy)
		w.unchanged(func() {
			for host := range 2 {
				w.wantBusy(w.ask(controltest.HostID(host), second, "POST", api.PathReservations, controltest.Spec("lab", 1)), "your requests")
			}
		})
		w.wantServedAtOnce("a member of the project", 0, ann)

		w.stall(0, slotsOfACaller, ann, api.PathPolicy)
		w.wantBusy(w.ask(controltest.HostID(0), bob, "GET", api.PathPolicy, nil), "of project studio")
		w.wantServedAtOnce("another project", 1, other)

		time.AfterFunc(5*time.Second, release)
		decode[api.Reservation](t, w.ask(controltest.HostID(0), second, "POST", api.PathReservations, controltest.Spec("lab", 1)), http.StatusCreated)
	})
}

func TestABusyHostServesAnOperator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		for i := range 6 {
			w.stall(0, slotsOfACaller, w.projectToken(fmt.Sprint("busy", i)), api.PathPolicy)
		}
		w.wantBusy(w.ask(controltest.HostID(0), w.projectToken("studio"), "GET", api.PathPolicy, nil), "this host is busy")
		w.wantServedAtOnce("an operator", 0, w.rig.Operator)
	})
}

func TestRequestsThatWaitHoldNoSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		token, r := w.projectToken("studio"), w.reserve(controltest.Spec("lab", 1))
		index := w.rig.FSM.View().Index()
		for _, path := range []string{
			fmt.Sprintf("%s?after=%d&wait=60s", api.PathEvents, index),
			fmt.Sprintf("%s/%s?index=%d&wait=60s", api.PathReservations, r.ID, index),
		} {
			var polls sync.WaitGroup
			for range 50 {
				polls.Go(func() {
					if a := w.ask(controltest.HostID(0), token, "GET", path, nil); a.status != http.StatusOK {
						t.Errorf("%s: %d %s", path, a.status, a.body)
					}
				})
			}
			synctest.Wait()
			w.wantServedAtOnce("beside "+path+", the caller", 0, token)
			polls.Wait()
		}
	})
}

// sendSlowly begins to send n bodies of the largest size, and ends them when the test ends.
func (w *world) sendSlowly(host, n int, token string) {
	for range n {
		body, sender := io.Pipe()
		w.t.Cleanup(func() { sender.CloseWithError(io.ErrUnexpectedEOF) })
		req := httptest.NewRequest("POST", api.PathReservations, body)
		req.Header.Set("Authorization", "Bearer "+token)
		go w.hosts[controltest.HostID(host)].server.Public().ServeHTTP(httptest.NewRecorder(), req)
	}
	synctest.Wait()
}

// A host without state cannot check a token, so it relies on the leader to name the caller.
func TestAForwardingHostBoundsTheBodiesOfEachCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		stateless := *w.rig
		stateless.FSM = fsm.New(nil)
		w.add(controltest.HostID(2), &stateless, false)
		first, second, other := w.projectToken("studio"), w.projectToken("studio"), w.projectToken("forge")
		for _, token := range []string{first, second, other} {
			w.wantServedAtOnce("a new token", 2, token)
		}
		large := strings.Repeat(" ", 1<<20)
		w.sendSlowly(2, 30, "wrong") // these are refused unread, and hold nothing
		w.wantServedAtOnce("beside wrong tokens, a new token", 2, w.projectToken("mill"))
		w.sendSlowly(2, 30, first)
		w.wantBusy(w.ask(controltest.HostID(2), second, "POST", api.PathReservations, large), "your requests")
		w.wantServedAtOnce("another project at the same address", 2, other)
	})
}

func TestSlowRequestsWithoutATokenAreBoundedByAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		for range 512 { // the 32 MiB of a caller, at 64 KiB for each request
			body, sender := io.Pipe()
			t.Cleanup(func() { sender.CloseWithError(io.ErrUnexpectedEOF) })
			req := httptest.NewRequest("POST", api.PathReservations, body)
			req.ContentLength = 100
			go w.hosts[controltest.HostID(0)].server.Public().ServeHTTP(httptest.NewRecorder(), req)
		}
		synctest.Wait()
		w.wantBusy(w.ask(controltest.HostID(0), "wrong", "POST", api.PathReservations, "{}"), "from this address")
		w.wantServedAtOnce("a valid token at the same address", 0, w.projectToken("studio"))
	})
}

func TestAClientThatDoesNotReadIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		token := w.projectToken("studio")
		w.reserve(courseSpec("lab", 1, 100))
		l := pipes{make(chan net.Conn)}
		srv := &http.Server{Handler: w.hosts[controltest.HostID(0)].server.Public()}
		defer srv.Close()
		go srv.Serve(l)
		for range slotsOfACaller {
			here, there := net.Pipe()
			defer here.Close()
			l.conns <- there
			fmt.Fprintf(here, "GET %s HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\n\r\n", api.PathReservations, token)
			synctest.Wait()
		}
		w.wantBusy(w.ask(controltest.HostID(0), token, "GET", api.PathPolicy, nil), "your requests")
		time.Sleep(21 * time.Second)
		w.wantServedAtOnce("after half a minute, the caller", 0, token)
		if strings.Contains(w.log.String(), "panic") {
			t.Errorf("the log has a panic: %s", &w.log)
		}
	})
}

func TestABurstOfOrdinaryRequestsIsServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{Delay: 20 * time.Millisecond}, 2)
		token := w.projectToken("studio")
		w.reserve(courseSpec("lab", 1, 700)) // its list is a long answer
		var all sync.WaitGroup
		send := func(token, method, path string, body any) {
			all.Go(func() {
				if a := w.ask(controltest.HostID(1), token, method, path, body); a.status >= 300 {
					t.Errorf("%s %s: %d %s", method, path, a.status, a.body)
				}
			})
		}
		for range 50 {
			send(token, "GET", api.PathReservations, nil)
			send(w.rig.Operator, "POST", api.PathTokens, api.TokenRequest{Kind: api.TokenJoin})
		}
		for range 200 { // a class behind one address
			send("", "GET", api.PathLogin, nil)
		}
		all.Wait()
	})
}

func TestAForwardingHostPassesOnFewLongAnswersAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		token := w.projectToken("studio")
		w.reserve(courseSpec("lab", 1, 700))
		release := w.stall(1, 3, token, api.PathReservations)
		w.wantServedAtOnce("with a short answer, the caller", 1, token)
		w.wantBusy(w.ask(controltest.HostID(1), token, "GET", api.PathReservations, nil), "your requests")
		time.AfterFunc(5*time.Second, release)
		if list := decode[api.List[api.Reservation]](t, w.ask(controltest.HostID(1), token, "GET", api.PathReservations, nil), 200); len(list.Items) != 1 {
			t.Errorf("once a slot is free, the list has %d items, want 1", len(list.Items))
		}
	})
}
