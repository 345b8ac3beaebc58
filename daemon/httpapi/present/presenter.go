package present

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Source has what a reservation's row does not say.
type Source interface {
	// Apps returns the web applications of a reservation's rolls.
	Apps(r model.Reservation) []api.RollApp
	// HostKey is the public ssh host key of a node, to pin; empty if there is none.
	HostKey(r model.Reservation, node string) string
}

// Presenter builds API types from one view.
type Presenter struct {
	v       *fsm.View
	names   map[string]string // hosts by id
	source  Source
	stores  map[string]storeFacts // by host ID
	waiting map[string]int        // places in the waitlist by id, once one was asked for
	reader  *caller.Caller        // set on routes that viewers may call
	Brief   bool                  // count a reservation's accounts, and leave them out
}

type storeFacts struct {
	class  string
	copies int
}

// New returns a presenter of a view.
func New(v *fsm.View, source Source) *Presenter {
	pr := &Presenter{v: v, source: source, names: map[string]string{}, stores: map[string]storeFacts{}}
	for _, h := range v.Forgotten() {
		pr.names[h.ID] = h.Name
	}
	for _, h := range v.Hosts() {
		if pr.names[h.ID] = h.Name; h.Status != model.HostForgotten {
			pr.stores[h.ID] = storeFacts{h.Class(), h.DiskCopies()}
		}
	}
	return pr
}

// For makes the presenter leave out the secrets of what a caller may see but not change.
func (pr *Presenter) For(who caller.Caller) *Presenter {
	pr.reader = &who
	return pr
}

func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// OrEmpty keeps lists from being null in JSON.
func OrEmpty[T any](s []T) []T {
	if s == nil {
		return []T{}
	}
	return s
}

// Now returns the time up to which what runs is counted. The state's clock stands still between commands.
func Now(v *fsm.View) time.Time {
	return slices.MaxFunc([]time.Time{time.Now(), v.Clock()}, time.Time.Compare)
}
