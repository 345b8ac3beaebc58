package client

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"vcn/api"
)

// withHostOff dials directly, but a connection to hostOff never comes and never fails.
func withHostOff(ctx context.Context, network, address string) (net.Conn, error) {
	if address == hostOff {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

const hostOff = "off.invalid:7443"

func TestCallDoesNotWaitForAHostThatIsOff(t *testing.T) {
	ca := newAuthority(t)
	var requests atomic.Int64
	good := ca.server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		answer(w, api.Status{Host: "good"})
	}))
	foreign := newAuthority(t).server(t, statusOf("foreign"))
	c, err := New(Config{Hosts: []string{hostOff, foreign.URL, hostOff, good.URL}, CA: ca.pem(), Dial: withHostOff,
		OnRetry: func(host string, err error) { t.Errorf("the call has waited for %s: %v", host, err) }})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	// This request may not be sent twice.
	if _, err := c.do(t.Context(), call{method: http.MethodPost, path: "/v1/tokens"}); err != nil || requests.Load() != 1 || c.Current() != good.URL {
		t.Errorf("%v, after %d requests, at %s", err, requests.Load(), c.Current())
	}
}

func TestCAComesWhileTheFirstHostIsStillSilent(t *testing.T) {
	ca := newAuthority(t)
	good := ca.server(t, statusOf("good"))
	waiting := make(chan context.Context, 1)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == hostOff {
			waiting <- ctx
		} else if (<-waiting).Err() != nil {
			t.Error("the second host was asked only after the first one's time was over")
		}
		return withHostOff(ctx, network, address)
	}
	if got, err := FetchAnyCA(t.Context(), dial, []string{hostOff, good.URL}, Fingerprint(ca.cert)); string(got) != string(ca.pem()) {
		t.Errorf("%q, %v", got, err)
	}
}
