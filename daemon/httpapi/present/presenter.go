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
	// ShowsJobs reports whether its frontend answers requests about jobs.
	ShowsJobs(r model.Reservation) bool
	// FairShares returns the shares of the projects that have an active cluster with upTo.
	FairShares() map[string]api.FairShare
	// HostKey is the public ssh host key of a node, to pin; empty if there is none.
	HostKey(r model.Reservation, node string) string
}

// Presenter builds API types from one view. One goroutine at a time may use it.
type Presenter struct {
	v         *fsm.View
	source    Source
	hosts     map[string]hostFacts            // by id, those that were asked for
	users     map[string]*fsm.VolumeUsers     // by project, those that were asked for
	expiries  map[string]map[string]time.Time // of scheduled snapshots by their origin, those that were asked for
	waiting   map[string]int                  // places in the waitlist by id, once one was asked for
	reader    *caller.Caller                  // set on routes that viewers may call
	Brief     bool                            // count a reservation's accounts, and leave them out
	receivers map[ownerInProject][]string     // see receiverNames
}

type hostFacts struct {
	name, class string
	copies      int
}

// New returns a presenter of a view.
func New(v *fsm.View, source Source) *Presenter {
	return &Presenter{v: v, source: source, hosts: map[string]hostFacts{}, users: map[string]*fsm.VolumeUsers{}, expiries: map[string]map[string]time.Time{}}
}

// host looks a host up once. Most answers name few hosts. A forgotten one has only its name.
func (pr *Presenter) host(id string) hostFacts {
	facts, known := pr.hosts[id]
	if known {
		return facts
	}
	if h, ok := pr.v.Host(id); ok && h.Status != model.HostForgotten {
		facts = hostFacts{h.Name, h.Class(), h.DiskCopies()}
	} else if gone, ok := pr.v.ForgottenHost(id); ok {
		facts.name = gone.Name
	}
	pr.hosts[id] = facts
	return facts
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
