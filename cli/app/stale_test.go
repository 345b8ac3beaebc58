package app

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// fixedHost answers every request with a status and headers.
type fixedHost struct {
	status int
	header http.Header
}

func (h fixedHost) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.WriteHeader(h.status)
	w.WriteString("{}")
	answer := w.Result()
	answer.Header = h.header
	return answer, nil
}

func TestAStaleAnswerGetsOneWarningWithItsAge(t *testing.T) {
	const warning = "vcnctl: warning: this answer may be out of date: https://127.0.0.1:7443 reaches no leader"
	now := time.Date(2030, 1, 1, 9, 41, 0, 0, time.UTC)
	dated := http.Header{api.HeaderStale: {"true"}, api.HeaderStateTime: {"2030-01-01T09:00:00Z"}}
	for name, tc := range map[string]struct {
		host fixedHost
		want string
	}{
		"current":     {fixedHost{200, http.Header{}}, ""},
		"stale":       {fixedHost{200, dated}, warning + ", and its state is 41m old\n"},
		"not found":   {fixedHost{404, dated}, warning + ", and its state is 41m old\n"},
		"empty state": {fixedHost{200, http.Header{api.HeaderStale: {"true"}}}, warning + "\n"},
	} {
		var stderr strings.Builder
		a := &App{Stderr: &stderr, Transport: tc.host, Getenv: func(string) string { return "" }, Now: func() time.Time { return now }}
		c, err := a.NewClient([]string{"127.0.0.1:7443"}, nil, "")
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := c.Status(t.Context(), client.StatusQuery{}); (err == nil) != (tc.host.status == 200) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if stderr.String() != tc.want {
			t.Errorf("%s: stderr has %q, want %q", name, &stderr, tc.want)
		}
	}
}
