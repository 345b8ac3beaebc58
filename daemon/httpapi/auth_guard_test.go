package httpapi

import (
	"context"
	"net/http"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"vcn/internal/caller"
)

// KindsFor is for the test of docs/howto/api.md.
var KindsFor = kindsFor

// FindReservation looks a reservation up as handlers do.
var FindReservation = ownedReservations.find

// RawPatterns returns the patterns of the raw routes of both listeners, for the tests that walk them.
func (s *Server) RawPatterns() (public, internal []string) {
	for _, r := range s.publicRoutes(nil) {
		public = append(public, r.pattern)
	}
	for _, r := range s.internalRoutes(nil) {
		internal = append(internal, r.pattern)
	}
	return public, internal
}

// AddWithoutAction registers an operation past add, as a careless change might.
func (s *Server) AddWithoutAction(path string) {
	huma.Register(s.api, huma.Operation{OperationID: "careless", Method: http.MethodGet, Path: path},
		func(context.Context, *nothing) (*nothing, error) { return nil, nil })
}

func TestServerDoesNotStartWithARouteWithoutAnAction(t *testing.T) {
	s := &Server{api: humago.New(http.NewServeMux(), apiConfig())}
	op := func(a caller.Action) func() {
		return func() {
			add(s, operation("new", http.MethodGet, "/v1/new", "", "", 204, a), func(context.Context, *nothing) (*nothing, error) { return nil, nil })
		}
	}
	raw := func(a caller.Action) func() {
		return func() { s.publicListener([]rawRoute{{"GET /new", a, http.NotFound}}) }
	}
	for name, c := range map[string]struct {
		register func()
		starts   bool
	}{
		"an operation with an action":               {op(caller.Read), true},
		"an operation without one":                  {op(""), false},
		"an operation whose action no role has":     {op("typo"), false},
		"a public route with an action":             {raw(caller.Public), true},
		"a public route without one":                {raw(""), false},
		"a public route whose action needs a token": {raw(caller.Read), false},
	} {
		func() {
			defer func() {
				if stop := recover(); (stop == nil) != c.starts {
					t.Errorf("%s: it panics with %v; want it to start: %t", name, stop, c.starts)
				}
			}()
			c.register()
		}()
	}
}

// UseAccount returns the status with which a token may work as an account.
func (s *Server) UseAccount(token, reservation, account string) int {
	who, p := s.admitHeader("Bearer "+token, caller.UseAccount)
	if p != nil {
		return p.Status
	}
	if _, _, err := s.accountOf(who, FindIn{ID: reservation}, account); err != nil {
		return asProblem(err).Status
	}
	return http.StatusOK
}
