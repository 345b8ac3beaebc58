package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"vcn/daemon/agent"
)

// pathMemory is where hosts fetch the memories of nodes that migrate: POST {ticket}. Both bodies are
// under way at the same time, which HTTP/2 allows.
const pathMemory = "/internal/memories/"

// Memory opens the memory of a node that runs on another host.
func (f Fetcher) Memory(ctx context.Context, host, ticket string, answers io.ReadCloser) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+pathMemory+ticket, answers)
	if err != nil {
		return nil, fmt.Errorf("ask for its memory: %w", err)
	}
	res, err := f.HTTPClient(host).Do(req)
	if err != nil {
		return nil, fmt.Errorf("ask for its memory: %w", errors.Unwrap(err)) // without the URL, which has the ticket
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		return nil, fmt.Errorf("ask for its memory: host %s answered %s", host, res.Status)
	}
	return res.Body, nil
}

func (s Server) serveMemory(w http.ResponseWriter, r *http.Request) {
	stream := flushing{w, http.NewResponseController(w)}
	ended := make(chan struct{})
	err := s.Memories.SendMemory(r.Context(), r.PathValue("ticket"), r.Body, func(ctx context.Context) io.Writer {
		w.Header().Set("Content-Type", "application/octet-stream")
		_ = stream.Flush() // if this fails, so does the next write
		context.AfterFunc(ctx, func() {
			defer close(ended)
			_ = stream.SetWriteDeadline(time.Now().Add(lastWriteMax))
		})
		return stream
	})
	if errors.Is(err, agent.ErrNoOffer) {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	<-ended
	if err != nil { // the new host misses the end of the stream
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
