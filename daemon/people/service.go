package people

import (
	"cmp"
	"context"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Leader is what a Service needs of the leader.
type Leader interface {
	View() *fsm.View
	// Now returns the site's time.
	Now() time.Time
	// Apply commits a command. It returns the state's refusal, or an *api.Problem if the command may not be committed.
	Apply(ctx context.Context, cmd fsm.Command) error
	// Problem turns a refusal that any command can get into an *api.Problem. It returns other errors, and nil, as they are.
	Problem(err error) error
	// ShowsJobs reports whether a cluster answers requests about its jobs.
	ShowsJobs(r model.Reservation) bool
}

// Service answers the requests about people. It is safe for concurrent use.
type Service struct {
	leader Leader
	issuer string
	site   string

	deviceLogins deviceLogins
	sessionUses  sessionUses
}

// New returns a Service. issuer names the site's identity provider, and site is the URL of the web UI. Both may be empty.
func New(leader Leader, issuer, site string) *Service {
	return &Service{leader: leader, issuer: issuer, site: site}
}

// PersonBehind returns the person on whose role a caller's rights rest. It is empty for an operator, and for
// a token that an operator made.
func PersonBehind(v *fsm.View, who caller.Caller) string {
	if who.May(caller.ManageTokens, caller.Site) {
		return ""
	}
	own, _ := v.TokenByID(who.Token)
	return cmp.Or(who.Person, own.Maker)
}

// AuthorBehind returns the person behind a caller whose rights rest on no role in a project. It is empty if
// that person is not known.
func AuthorBehind(v *fsm.View, who caller.Caller) string {
	if PersonBehind(v, who) != "" {
		return ""
	}
	own, _ := v.TokenByID(who.Token)
	return cmp.Or(who.Person, own.Author)
}
