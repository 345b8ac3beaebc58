package transfer

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"

	"vcn/hostops"
)

// Fetcher opens streams at other hosts.
type Fetcher struct {
	// HTTPClient returns a client that reaches only the host with this id.
	HTTPClient func(host string) *http.Client
	// Dial opens a connection of its own to that host, for HTTP/1.1.
	Dial func(ctx context.Context, host string) (net.Conn, error)
	// HostOf returns the host that does the work of a storage host or of a shared store.
	HostOf func(keeper string) string
}

// Images is the store of images that a host serves.
type Images interface {
	Get(ctx context.Context, digest string) (hostops.Image, error)
	Export(ctx context.Context, digest string, bootOnly bool, w io.Writer) error
}

// Memories sends the memory of a node that migrates. The agent implements it.
type Memories interface {
	SendMemory(ctx context.Context, ticket string, open func(context.Context) hostops.Outgoing) error
}

// Server answers the Fetchers of other hosts.
type Server struct {
	Images   Images
	Memories Memories
	// Disks returns the agent of a storage host or of a shared store, or nil if that is not here.
	Disks   func(keeper string) Disks
	Backups Backups // nil without a repository
	Log     *slog.Logger

	sends   chan struct{} // taken by whole images while they are sent
	fetches *fetches
}
