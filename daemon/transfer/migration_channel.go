package transfer

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"

	"vcn/hostops"
	"vcn/internal/hostroute"
)

// A channel is a TLS connection of its own that carries a part of a memory: GET {ticket}/{number}, upgraded from
// HTTP/1.1. HTTP/2 would cost several times the CPU time, and put all bytes on one core.

const channelProtocol = "vcn-memory"

// openChannel opens a channel of a memory that this host is fetching.
func (f Fetcher) openChannel(ctx context.Context, host, ticket string, number int) (io.ReadCloser, error) {
	conn, err := f.Dial(ctx, host)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	req := &http.Request{URL: &url.URL{Host: host, Path: pathMemory + ticket + "/" + strconv.Itoa(number)},
		Header: http.Header{"Connection": {"Upgrade"}, "Upgrade": {channelProtocol}}}
	_ = req.Write(conn) // or no answer comes
	in := bufio.NewReader(conn)
	res, err := http.ReadResponse(in, req)
	if err == nil && res.StatusCode != http.StatusSwitchingProtocols {
		err = fmt.Errorf("host %s answered %s", host, res.Status)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("open a further connection: %w", err)
	}
	return struct {
		io.Reader
		io.Closer
	}{in, conn}, nil
}

// fetcher is a host that fetches a memory. Only that host gets the channels, even if another one knows the ticket.
type fetcher struct{ host, ticket string }

// fetches are the memories that this host is sending.
type fetches struct {
	mu      sync.Mutex
	running map[fetcher]*fetch
}

// fetch hands each channel from its request to the driver.
type fetch struct {
	ended    <-chan struct{}
	asked    [hostops.ChannelsMax]atomic.Bool
	channels [hostops.ChannelsMax]chan net.Conn
}

// admit lets a host open channels until ctx ends.
func (all *fetches) admit(ctx context.Context, who fetcher) *fetch {
	f := &fetch{ended: ctx.Done()}
	for i := range f.channels {
		f.channels[i] = make(chan net.Conn)
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	all.running[who] = f
	context.AfterFunc(ctx, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.running, who)
	})
	return f
}

// claim returns the fetch of a host, once for each channel. It returns nil otherwise.
func (all *fetches) claim(who fetcher, number uint64) *fetch {
	all.mu.Lock()
	defer all.mu.Unlock()
	f := all.running[who]
	if f == nil || number >= hostops.ChannelsMax {
		return nil
	}
	if f.asked[number].Swap(true) {
		return nil
	}
	return f
}

// await is hostops.Outgoing.Channel.
func (f *fetch) await(ctx context.Context, number int) (io.WriteCloser, error) {
	select {
	case conn := <-f.channels[number]:
		return conn, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s Server) serveChannel(w http.ResponseWriter, r *http.Request) {
	var f *fetch
	number, err := strconv.ParseUint(r.PathValue("number"), 10, 8)
	if err == nil {
		f = s.fetches.claim(fetcher{hostroute.SenderOf(r.Context()).Host, r.PathValue("ticket")}, number)
	}
	if f == nil {
		http.Error(w, "the sender fetches no memory with such a channel", http.StatusNotFound)
		return
	}
	w.Header().Set("Connection", "Upgrade")
	w.Header().Set("Upgrade", channelProtocol)
	w.WriteHeader(http.StatusSwitchingProtocols)
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		s.Log.Warn("cannot open a connection for the memory of a node", "err", err)
		return
	}
	select {
	case f.channels[number] <- conn:
	case <-f.ended:
		conn.Close()
	}
}
