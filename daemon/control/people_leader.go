package control

import (
	"context"
	"time"

	"vcn/daemon/people"
	"vcn/fsm"
	"vcn/fsm/model"
)

// People returns the service that answers the requests about persons, sessions and memberships.
func (c *Control) People() *people.Service { return c.people }

// peopleLeader implements people.Leader.
type peopleLeader struct{ c *Control }

func (l peopleLeader) View() *fsm.View                    { return l.c.cfg.State.View() }
func (l peopleLeader) Now() time.Time                     { return l.c.now() }
func (l peopleLeader) Problem(err error) error            { return problem(err) }
func (l peopleLeader) ShowsJobs(r model.Reservation) bool { return l.c.ShowsJobs(r) }

func (l peopleLeader) Apply(ctx context.Context, cmd fsm.Command) error {
	_, err := l.c.apply(ctx, cmd)
	return err
}

// recordSessionUses is a round of the task "sessions".
func (c *Control) recordSessionUses(ctx context.Context, v *fsm.View) (Next, error) {
	return Next{Poll: people.SessionUsesEvery}, c.people.RecordSessionUses(ctx, v)
}
