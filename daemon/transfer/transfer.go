package transfer

import (
	"context"
	"io"
	"log/slog"
	"net/http"

	"vcn/hostops"
)

// Fetcher opens streams at other hosts.
type Fetcher struct {
	// HTTPClient returns a client that reaches only the host with this id.
	HTTPClient func(host string) *http.Client
}

// Images is the store of images that a host serves.
type Images interface {
	Get(ctx context.Context, digest string) (hostops.Image, error)
	Export(ctx context.Context, digest string, bootOnly bool, w io.Writer) error
}

// Memories sends the memory of a node that migrates. The agent implements it.
type Memories interface {
	SendMemory(ctx context.Context, ticket string, answers io.Reader, open func(context.Context) io.Writer) error
}

// Server answers the Fetchers of other hosts.
type Server struct {
	Images   Images
	Memories Memories
	Log      *slog.Logger

	sends chan struct{} // taken by whole images while they are sent
}
