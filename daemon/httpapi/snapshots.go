package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
)

// Snapshots is what this host can do about copies of the control state.
type Snapshots struct {
	// Make writes one of the state as it is at this host.
	Make func() ([]byte, error)
	// List returns those that the hosts keep, newest first.
	List func(ctx context.Context) ([]api.SnapshotCopy, error)
}

const snapshotType = "application/octet-stream"

type fileOut struct {
	Indexed
	Type  string `header:"Content-Type"`
	Cache string `header:"Cache-Control"`
	Body  []byte
}

func (s *Server) registerSnapshots() {
	file := operation("getSnapshot", http.MethodGet, api.PathSnapshot, "The whole control state, as a file",
		"It holds all secrets, the key of the certificate authority among them. vcnctl snapshot save writes it, and vcnd restore reads it.", 200, caller.SaveSnapshot)
	file.Responses["200"].Content = map[string]*huma.MediaType{snapshotType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
	add(s, file, func(context.Context, *nothing) (*fileOut, error) {
		index := s.cfg.State.View().Index()
		b, err := s.cfg.Snapshots.Make()
		return &fileOut{Indexed: at(index), Type: snapshotType, Cache: "no-store", Body: b}, err
	})
	add(s, operation("listSnapshots", http.MethodGet, api.PathSnapshots, "The copies of the control state that hosts keep", "Newest first.", 200, caller.ReadHosts),
		func(ctx context.Context, _ *nothing) (*listOf[api.SnapshotCopy], error) {
			index := s.cfg.State.View().Index()
			list, err := s.cfg.Snapshots.List(ctx)
			return listAt(index, list), err
		})
}
