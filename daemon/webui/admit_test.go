package webui_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
)

// stalledForm is a body that reports its first read, and then waits for the end of the test.
type stalledForm struct {
	t    *testing.T
	read chan<- struct{}
}

func (f stalledForm) Read([]byte) (int, error) {
	select {
	case f.read <- struct{}{}:
	case <-f.t.Context().Done():
	}
	<-f.t.Context().Done()
	return 0, io.ErrUnexpectedEOF
}

// formRequest returns a form of a visitor, of unknown length.
func (v *visitor) formRequest(path string, body io.Reader) *http.Request {
	req := httptest.NewRequest(http.MethodPost, v.s.http.URL+path, body)
	req.TLS = &tls.ConnectionState{}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for _, cookie := range v.http.Jar.Cookies(req.URL) {
		req.AddCookie(cookie)
	}
	return req
}

func TestOneProjectsOpenFormsDoNotHoldUpAnother(t *testing.T) {
	s := newStage(t, controltest.Options{})
	heavy, other := s.visitor(s.token("heavy")), s.visitor(s.token("other"))
	for i := 0; ; i++ {
		read, answered := make(chan struct{}), make(chan *httptest.ResponseRecorder, 1)
		go func() {
			rec := httptest.NewRecorder()
			s.server.ServeHTTP(rec, heavy.formRequest("/reserve", stalledForm{t, read}))
			answered <- rec
		}()
		select {
		case <-read:
			if i > 10 {
				t.Fatalf("the host reads %d large forms of one caller at once", i)
			}
			continue
		case rec := <-answered:
			if rec.Code != http.StatusTooManyRequests || !strings.Contains(rec.Body.String(), "Close some tabs") {
				t.Fatalf("form %d gets %d: %s", i+1, rec.Code, rec.Body)
			}
		}
		break
	}
	if page := other.get("/clusters"); page.status != http.StatusOK {
		t.Errorf("another project gets %d", page.status)
	}
}

// endlessForm counts how much is read of it.
type endlessForm struct{ read int }

func (f *endlessForm) Read(p []byte) (int, error) {
	f.read += copy(p, strings.Repeat("a", len(p)))
	return len(p), nil
}

func TestPagesReadOnlyAFewKilobytesWithoutALogin(t *testing.T) {
	s := newStage(t, controltest.Options{})
	for _, path := range []string{"/login", "/logout", "/key", "/profile", "/profile/project", "/reserve", "/reserve/answer", "/reserve/list",
		"/rolls", "/projects/lab/members", "/clusters/lab/end", "/courses/lab/change", "/w/lab/keys"} {
		form := &endlessForm{}
		req := httptest.NewRequest(http.MethodPost, s.http.URL+path, form)
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		s.server.ServeHTTP(httptest.NewRecorder(), req)
		if form.read > 20<<10 {
			t.Errorf("%s reads %d bytes", path, form.read)
		}
	}
}
