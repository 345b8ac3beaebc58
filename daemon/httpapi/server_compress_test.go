package httpapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"vcn/api"
)

func TestOnlyLargeReservationsAreCompressed(t *testing.T) {
	one := api.PathReservations + "/farm"
	for _, c := range []struct {
		path, takes string // without takes, Go's client asks for gzip and unpacks it
		size        int
		want        bool
	}{
		{one, "", compressBytesMin, true},
		{one, "", compressBytesMin - 1, false},
		{one, "gzip;q=0", compressBytesMin, false},
		{one + "/codes", "", compressBytesMin, false},
	} {
		sent := strings.Repeat("x", c.size)
		server := httptest.NewServer(compressed(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusAccepted)
			io.WriteString(w, sent)
		})))
		t.Cleanup(server.Close)
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+c.path, nil)
		if c.takes != "" {
			req.Header.Set("Accept-Encoding", c.takes)
		}
		res, err := server.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(res.Body)
		if res.Body.Close(); err != nil || string(got) != sent || res.StatusCode != http.StatusAccepted || res.Uncompressed != c.want {
			t.Errorf("%+v: %s, %d bytes, compressed %v: %v", c, res.Status, len(got), res.Uncompressed, err)
		}
	}
}
