package transfer

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/memstream"
	"vcn/internal/hostroute"
)

// sendFunc is an agent that offers one memory.
type sendFunc func(context.Context, hostops.Outgoing) error

func (send sendFunc) SendMemory(ctx context.Context, _ string, open func(context.Context) hostops.Outgoing) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return send(ctx, open(ctx))
}

// sending is the driver of an old host whose QEMU has these sockets.
func sending(sockets ...io.ReadWriteCloser) sendFunc {
	closeAll := func() {
		for _, s := range sockets {
			s.Close()
		}
	}
	return func(ctx context.Context, link hostops.Outgoing) error {
		s, err := memstream.NewSender(link)
		if err == nil {
			err = s.Copy(ctx, "<domain/>", sockets, closeAll)
		}
		closeAll()
		if err != nil {
			return err
		}
		return s.End(time.Now().Add(-time.Minute))
	}
}

// hostPair is an old host, and the Fetcher of a new one.
type hostPair struct {
	Fetcher
	address string
	asker   atomic.Value // the id of the host whose requests arrive
}

// newHostPair starts the old host.
func newHostPair(tb testing.TB, memories Memories) *hostPair {
	p := &hostPair{}
	p.asker.Store("new")
	mux := hostroute.NewMux(func(*http.Request) (hostroute.Sender, bool) {
		return hostroute.Sender{Host: p.asker.Load().(string)}, true
	})
	Server{Memories: memories, Log: slog.New(slog.DiscardHandler)}.Register(mux)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mux.ServeHTTP(w, r)
		if r.Method == http.MethodPost && (r.Header.Get("Vcn-Channels") != "vcn-memory" || w.Header().Get("Vcn-Channels") != "vcn-memory") {
			tb.Error("a host of release 0.6 would use no channels, because a header is missing")
		}
	}))
	s.EnableHTTP2, s.TLS = true, &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	s.StartTLS()
	tb.Cleanup(s.Close)
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: s.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}}
	p.address = s.Listener.Addr().String()
	p.HTTPClient = func(string) *http.Client { return s.Client() }
	p.Dial = func(ctx context.Context, host string) (net.Conn, error) { return dialer.DialContext(ctx, "tcp", host) }
	return p
}

// receive is the driver of a new host whose QEMU has these sockets.
func (p *hostPair) receive(ctx context.Context, sockets ...io.ReadWriteCloser) (pausedAt time.Time, err error) {
	link, err := p.Memory(ctx, p.address, "t1")
	if err != nil {
		return time.Time{}, err
	}
	defer link.Memory.Close()
	defer link.Answers.Close()
	r, err := memstream.NewReceiver(link, 1)
	if err != nil {
		return time.Time{}, err
	}
	if r.Definition != "<domain/>" || r.Sockets != len(sockets) {
		return time.Time{}, fmt.Errorf("the old host sends %q on %d sockets", r.Definition, r.Sockets)
	}
	return r.Copy(ctx, sockets)
}

// socket stands for one of QEMU.
type socket struct {
	io.Reader
	io.Writer
	io.Closer
}

// writing is a socket of the old QEMU.
func writing(memory io.Reader) socket { return socket{memory, io.Discard, io.NopCloser(nil)} }

// reading is a socket of the new QEMU, which answers nothing.
func reading(memory io.Writer) socket {
	silence, _ := io.Pipe()
	return socket{silence, memory, silence}
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b)
	return b
}

func TestEachSocketOfQEMUArrivesWholeAndInItsPlace(t *testing.T) {
	want := [][]byte{randomBytes(100), randomBytes(3 << 20), randomBytes(1<<20 + 1)}
	got := make([]bytes.Buffer, len(want))
	var from, to []io.ReadWriteCloser
	for i := range want {
		from, to = append(from, writing(bytes.NewReader(want[i]))), append(to, reading(&got[i]))
	}
	pausedAt, err := newHostPair(t, sending(from...)).receive(t.Context(), to...)
	if err != nil || time.Since(pausedAt) < time.Minute || pausedAt.IsZero() {
		t.Fatalf("paused at %v, want a minute ago; %v", pausedAt, err)
	}
	for i := range want {
		if !bytes.Equal(got[i].Bytes(), want[i]) {
			t.Errorf("socket %d has got %d bytes, and not the %d that were sent", i, got[i].Len(), len(want[i]))
		}
	}
}

// cutChannel loses all but its first write, as a connection that ends between two records of TLS.
type cutChannel struct {
	io.WriteCloser
	cut bool
}

func (c *cutChannel) Write(b []byte) (int, error) {
	if c.cut {
		return len(b), nil
	}
	c.cut = true
	return c.WriteCloser.Write(b)
}

func TestMemoryIsNotWholeIfAChannelEndsEarly(t *testing.T) {
	send := func(ctx context.Context, link hostops.Outgoing) error {
		await := link.Channel
		link.Channel = func(ctx context.Context, number int) (io.WriteCloser, error) {
			channel, err := await(ctx, number)
			return &cutChannel{WriteCloser: channel}, err
		}
		return sending(writing(bytes.NewReader(randomBytes(1<<20))))(ctx, link)
	}
	if _, err := newHostPair(t, sendFunc(send)).receive(t.Context(), reading(io.Discard)); !errors.Is(err, io.EOF) {
		t.Errorf("the new host says %v", err)
	}
}

func TestChannelIsOnlyForTheHostThatFetchesTheMemory(t *testing.T) {
	p := newHostPair(t, source{})
	refused := func(what, ticket string, number int) {
		t.Helper()
		if _, err := p.openChannel(t.Context(), p.address, ticket, number); err == nil || !strings.Contains(err.Error(), "404") {
			t.Errorf("%s: %v", what, err)
		}
	}
	refused("before the memory is asked for", "t1", 0)
	link, err := p.Memory(t.Context(), p.address, "t1")
	if err != nil {
		t.Fatal(err)
	}
	defer link.Memory.Close()
	defer link.Answers.Close()
	refused("with another ticket", "t2", 0)
	refused("beyond the last", "t1", hostops.ChannelsMax)
	p.asker.Store("third")
	refused("for another host with the ticket", "t1", 0)
	p.asker.Store("new")
	channel, err := link.Channel(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer channel.Close()
	refused("a second time", "t1", 0)
}
