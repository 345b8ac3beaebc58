package hostroute

import (
	"context"
	"net/http"
	"slices"
)

// Callers says who may call a route.
type Callers string

// The Mux refuses all other hosts on the routes of these callers.
const (
	Leader Callers = "the leader"
	Peers  Callers = "Raft peers"
)

// The Mux lets any host through to the routes of these callers. Their handlers decide.
const (
	// Self routes act only on what is the sender's own.
	Self Callers = "any host, for itself"
	// Assigned routes act only if the sender has a part in the work that it names.
	Assigned Callers = "the host that has the work"
	// Bearer routes need a secret that the sender was given: a person's token, or a ticket, permit or digest from the leader.
	Bearer Callers = "any host, with a secret"
	// AnyHost routes hold nothing back.
	AnyHost Callers = "any host"
)

// Route is a pattern of http.ServeMux, and who may call it.
type Route struct {
	Pattern string
	Callers Callers
}

// Sender is the host that has sent a request, as this host knows it.
type Sender struct {
	Host  string // its id, from its certificate
	Peer  bool   // it is a Raft peer
	Leads bool
}

// Identify returns the sender of a request. ok is false if the request has no host's certificate.
type Identify func(*http.Request) (from Sender, ok bool)

type senderKey struct{}

// SenderOf returns the sender of a request that has passed a Mux. Other requests have the zero Sender.
func SenderOf(ctx context.Context) Sender {
	from, _ := ctx.Value(senderKey{}).(Sender)
	return from
}

// Mux routes the requests of other hosts. All routes are added before it serves.
type Mux struct {
	identify Identify
	mux      *http.ServeMux
	routes   []Route
}

// NewMux returns a Mux without routes.
func NewMux(identify Identify) *Mux {
	return &Mux{identify: identify, mux: http.NewServeMux()}
}

// Handle adds a route. It panics if callers is none of the constants.
func (m *Mux) Handle(pattern string, callers Callers, serve http.HandlerFunc) {
	if !slices.Contains([]Callers{Leader, Peers, Self, Assigned, Bearer, AnyHost}, callers) {
		panic("route " + pattern + " does not say who may call it")
	}
	m.routes = append(m.routes, Route{pattern, callers})
	m.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		from, ok := m.identify(r)
		switch {
		case !ok:
			http.Error(w, "this is for hosts of the cluster, by their certificate", http.StatusForbidden)
		case callers == Leader && !from.Leads:
			http.Error(w, "it follows another leader", http.StatusForbidden)
		case callers == Peers && !from.Peer:
			http.Error(w, "it does not know the sender as a Raft peer", http.StatusForbidden)
		default:
			serve(w, r.WithContext(context.WithValue(r.Context(), senderKey{}, from)))
		}
	})
}

// Routes returns all routes, in the order in which they were added.
func (m *Mux) Routes() []Route { return slices.Clone(m.routes) }

// ServeHTTP serves a request by its route.
func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.mux.ServeHTTP(w, r) }
