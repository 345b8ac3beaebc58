package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"vcn/daemon/agent"
	"vcn/hostops"
	"vcn/internal/hostroute"
)

const (
	// pathMemory is where hosts fetch the memories of nodes that migrate: POST {ticket}. Both bodies are
	// under way at the same time, which HTTP/2 allows.
	pathMemory = "/internal/memories/"
	// headerChannels is in the request and in its answer. A host of release 0.6 uses no channels without it.
	headerChannels = "Vcn-Channels"
)

// Memory opens the memory of a node that runs on another host.
func (f Fetcher) Memory(ctx context.Context, host, ticket string) (hostops.Incoming, error) {
	back, answers := io.Pipe()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+pathMemory+ticket, back)
	if err != nil {
		return hostops.Incoming{}, fmt.Errorf("ask for its memory: %w", err)
	}
	req.Header.Set(headerChannels, channelProtocol)
	res, err := f.HTTPClient(host).Do(req)
	if err != nil {
		return hostops.Incoming{}, fmt.Errorf("ask for its memory: %w", errors.Unwrap(err)) // without the URL, which has the ticket
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		return hostops.Incoming{}, fmt.Errorf("ask for its memory: host %s answered %s", host, res.Status)
	}
	openChannel := func(ctx context.Context, number int) (io.ReadCloser, error) {
		return f.openChannel(ctx, host, ticket, number)
	}
	return hostops.Incoming{Memory: res.Body, Answers: answers, Channel: openChannel}, nil
}

func (s Server) serveMemory(w http.ResponseWriter, r *http.Request) {
	stream := flushing{w, http.NewResponseController(w)}
	ended := make(chan struct{})
	ticket := r.PathValue("ticket")
	err := s.Memories.SendMemory(r.Context(), ticket, func(ctx context.Context) hostops.Outgoing {
		fetch := s.fetches.admit(ctx, fetcher{hostroute.SenderOf(r.Context()).Host, ticket})
		w.Header().Set(headerChannels, channelProtocol)
		w.Header().Set("Content-Type", "application/octet-stream")
		_ = stream.Flush() // if this fails, so does the next write
		context.AfterFunc(ctx, func() {
			defer close(ended)
			_ = stream.SetWriteDeadline(time.Now().Add(lastWriteMax))
		})
		return hostops.Outgoing{Memory: stream, Answers: r.Body, Channel: fetch.await}
	})
	if errors.Is(err, agent.ErrNoOffer) {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	<-ended
	if err != nil {
		s.Log.Warn("cannot send the memory of a node", "err", err)
	}
}

// lastWriteMax is how long a write may still wait for a host when its migration is over.
const lastWriteMax = time.Second

// flushing sends each write at once: the node stands still while the last ones are under way.
type flushing struct {
	w io.Writer
	*http.ResponseController
}

func (f flushing) Write(b []byte) (int, error) {
	n, err := f.w.Write(b)
	if err != nil {
		return n, err
	}
	return n, f.Flush()
}
