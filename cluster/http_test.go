package cluster

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

// laggingConn hands on late what it reads, as a connection does whose buffers are full.
type laggingConn struct {
	net.Conn
	lag time.Duration
}

func (c laggingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == nil {
		time.Sleep(c.lag)
	}
	return n, err
}

func TestAnswerOutlastsAReceiverThatLagsBehind(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		const lag = 8 * time.Second
		receiver, sender := w.add(), w.add()
		w.mustLead(time.Minute)
		sender.ServeHTTP(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			select {
			case <-time.After(time.Minute):
				_, _ = io.WriteString(rw, "the last page")
			case <-r.Context().Done():
			}
		}))
		conn, err := receiver.dialHost(t.Context(), sender.cfg.HostID, protoHTTP2)
		if err != nil {
			t.Fatal(err)
		}
		defer time.Sleep(2 * lag) // for the last read
		defer conn.Close()
		transport := &http.Transport{
			Protocols:   new(http.Protocols),
			DialContext: func(context.Context, string, string) (net.Conn, error) { return laggingConn{conn, lag}, nil },
		}
		transport.Protocols.SetUnencryptedHTTP2(true) // conn has TLS already
		res, err := (&http.Client{Transport: transport}).Get("http://sender/memory")
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if got, err := io.ReadAll(res.Body); string(got) != "the last page" {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
