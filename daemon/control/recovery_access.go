package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/revocation"
	"vcn/fsm"
	"vcn/fsm/model"
)

// revocationsMax bounds the revocations of one command, so that it fits into a log entry.
const revocationsMax = 1000

// repeatRevocations takes away again what the audit trails and the hosts' assignments know as revoked. It returns
// what the recovery has repeated so far, and the other lost changes. After an error it must be called again.
func (c *Control) repeatRevocations(ctx context.Context, held []model.Holdings) ([]api.Difference, error) {
	unread := c.fetchTrails(ctx)
	lost := c.cfg.State.View().LostLog()
	assigned := revocation.AssignmentsOf(held, lost)
	commands, err := c.repeatKnown(ctx, assigned.Recorded)
	err = cmp.Or(err, unread)
	if err == nil {
		err = c.markAccessChecked(ctx)
	}
	// A trail or a record that is still to come may name the cause of what the other hosts only imply.
	if err == nil && allHaveAnswered(c.cfg.State.View(), held) {
		_, err = c.repeatKnown(ctx, assigned.Implied)
	}
	list := slices.Concat(c.cfg.State.View().RepeatedRevocations(), revocation.LostChanges(commands, lost.Last(), assigned))
	if c.cfg.Trail != nil && unread == nil && !c.trails.survived {
		list = append(list, noTrail)
	}
	return list, err
}

// repeatLateRevocations does the same after the recovery, for the trails of hosts that have returned.
func (c *Control) repeatLateRevocations(ctx context.Context, v *fsm.View) error {
	if c.cfg.Trail == nil || c.now().Sub(v.LostLog().Last().Gap.To) > model.LateTrailsMax {
		return nil
	}
	unread := c.fetchTrails(ctx)
	if c.trails.unused {
		if _, err := c.repeatKnown(ctx, revocation.Assignments{}.Recorded); err != nil {
			return err
		}
	}
	return unread
}

// repeatKnown repeats the revocations in this host's trail and in another history. It returns the trail's commands.
func (c *Control) repeatKnown(ctx context.Context, other func(*fsm.View) revocation.History) ([]model.AuditedCommand, error) {
	v := c.cfg.State.View() // before the trail is read, so that the trail knows of each grant in v
	commands, err := c.commandsAfter(v.LostLog().From())
	if err != nil {
		return nil, fmt.Errorf("read the audit trail: %w", err)
	}
	history := slices.Concat(revocation.OfTrail(commands), other(v))
	for part := range slices.Chunk(v.UnmetRevocations(history.Revocations(v.LostLog())), revocationsMax) {
		if _, err := c.apply(ctx, fsm.AccessRevoke{Revocations: part}); err != nil {
			return commands, fmt.Errorf("repeat revocations: %w", err)
		}
	}
	c.trails.unused = false
	return commands, nil
}

func (c *Control) commandsAfter(from time.Time) ([]model.AuditedCommand, error) {
	if c.cfg.Trail == nil {
		return nil, nil
	}
	return c.cfg.Trail.CommandsAfter(from)
}

// markAccessChecked lets the tokens and logins of the restored state work.
func (c *Control) markAccessChecked(ctx context.Context) error {
	if !c.cfg.State.View().AccessUnchecked() {
		return nil
	}
	_, err := c.apply(ctx, fsm.AccessRevoke{Checked: true})
	return err
}

func allHaveAnswered(v *fsm.View, held []model.Holdings) bool {
	answered := map[string]bool{}
	for i := range held {
		answered[held[i].Host] = true
	}
	return !slices.ContainsFunc(v.Machines(), func(h model.Host) bool { return h.Status == model.HostAlive && !answered[h.ID] })
}
