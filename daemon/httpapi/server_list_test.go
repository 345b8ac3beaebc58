package httpapi_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/iotest"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

// wantTextOfEncodingJSON fails unless an answer is, byte for byte, what encoding/json writes for a T.
func wantTextOfEncodingJSON[T any](t *testing.T, a answer) {
	t.Helper()
	var want bytes.Buffer
	enc := json.NewEncoder(&want)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(decode[T](t, a, http.StatusOK)); err != nil || !bytes.Equal(a.body, want.Bytes()) {
		t.Errorf("the answer is %.500s\nwant %.500s (%v)", a.body, &want, err)
	}
}

func TestStreamedListsAreWholeAtEveryHost(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	wantTextOfEncodingJSON[api.List[api.Reservation]](t, w.op("GET", api.PathReservations, nil))
	spec := courseSpec("lab", 3, 300)
	spec.Users[0].Keys = []string{controltest.Key + " <é&>"}
	decode[api.SeriesResult](t, w.op("POST", api.PathReservations, spec), 201)
	for host := range 2 {
		get := func(path string) answer { return w.ask(controltest.HostID(host), w.rig.Operator, "GET", path, nil) }
		if list := decode[api.List[api.Reservation]](t, get(api.PathReservations), 200); len(list.Items) != 3 || len(list.Items[2].Spec.Users) != 300 {
			t.Errorf("host %d lists %d reservations, want 3 with all their accounts", host, len(list.Items))
		}
		wantTextOfEncodingJSON[api.List[api.Reservation]](t, get(api.PathReservations))
		wantTextOfEncodingJSON[api.List[api.Reservation]](t, get(api.PathReservations+"?limit=1"))
		wantTextOfEncodingJSON[api.List[api.Series]](t, get(api.PathSeries))
	}
}

// tornCluster is a host whose leader is lost after some bytes of each answer.
type tornCluster struct {
	*host
	after int64
}

func (c tornCluster) HTTPClient(id string) *http.Client {
	return &http.Client{Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
		res, err := c.host.HTTPClient(id).Transport.RoundTrip(r)
		if err == nil {
			res.Body = io.NopCloser(io.MultiReader(io.LimitReader(res.Body, c.after), iotest.ErrReader(io.ErrUnexpectedEOF)))
		}
		return res, err
	})}
}

func TestALongAnswerThatBreaksOffDoesNotPassForWhole(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(courseSpec("lab", 1, 700))
	w.configure = func(cfg *httpapi.Config) { cfg.Cluster = tornCluster{cfg.Cluster.(*host), 70_000} }
	srv := httptest.NewServer(w.add(controltest.HostID(1), w.rig, true).server.Public())
	defer srv.Close()
	req, _ := http.NewRequestWithContext(t.Context(), "GET", srv.URL+api.PathReservations, nil)
	req.Header.Set("Authorization", "Bearer "+w.rig.Operator)
	res := must[*http.Response](t)(srv.Client().Do(req))
	defer res.Body.Close()
	if body, err := io.ReadAll(res.Body); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("status %d with %d bytes and the error %v, want a broken connection", res.StatusCode, len(body), err)
	}
}
