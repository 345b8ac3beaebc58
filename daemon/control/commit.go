package control

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
)

const (
	// planTriesMax bounds how often one request is planned while the state moves under its plans.
	planTriesMax = 5
	// keyBytesMax bounds an idempotency key: 200 bytes from the client, and the ids of what is
	// changed.
	keyBytesMax = 400
)

// replan calls try again while the state moves under its plan.
func replan(try func() error) error {
	var err error
	for range planTriesMax {
		if err = try(); !plan.Stale(err) {
			return err
		}
	}
	return err
}

// request says which request a commit answers, so that a repeated one finds what the first one
// made.
type request struct {
	fsm.Requested
	project string
}

// commit plans an ask and applies the plan. It returns the reservation that was made or changed.
func (c *Control) commit(ctx context.Context, q request, a plan.Ask) (*fsm.Reservation, error) {
	var made *fsm.Reservation
	err := replan(func() (err error) {
		if made, err = c.replay(q); made != nil || err != nil {
			return err
		}
		p, err := c.planner.Propose(a, c.now())
		if err != nil {
			return err
		}
		made, err = c.carryOut(ctx, p)
		return err
	})
	if err == nil {
		return made, nil
	}
	// An earlier call whose outcome nobody learned may have been applied since.
	if old, rerr := c.replay(q); old != nil || rerr != nil {
		return old, rerr
	}
	return nil, c.problem(err)
}

// carryOut applies the steps of a proposal, and tells the planner what became of each.
func (c *Control) carryOut(ctx context.Context, p *plan.Proposal) (*fsm.Reservation, error) {
	var res fsm.Result
	var err error
	for i, s := range p.Steps {
		if err == nil {
			res, err = c.apply(ctx, s.Command)
			err = stepError(p, i, err)
		}
		c.planner.Land(s, err == nil)
	}
	if err == nil && p.Moved > 0 {
		c.cfg.Log.Info("promises moved to make room", "count", p.Moved)
	}
	return res.Reservation, err
}

// preview plans an ask and commits nothing. The plan is applied to a copy of the state, so that
// whatever would refuse the real request refuses the preview.
func (c *Control) preview(a plan.Ask) (*plan.Proposal, error) {
	var p *plan.Proposal
	err := replan(func() (err error) {
		if p, err = c.planner.Preview(a, c.now()); err != nil {
			return err
		}
		return c.try(c.cfg.State.View().Trial(), p)
	})
	if err != nil {
		return nil, c.problem(err)
	}
	return p, nil
}

// try applies the steps of a proposal to a copy of the state.
func (c *Control) try(trial fsm.Trial, p *plan.Proposal) error {
	for i, s := range p.Steps {
		if err := trial.Apply(s.Command, c.now()); err != nil {
			return stepError(p, i, err)
		}
	}
	return nil
}

// stepError returns the refusal of a step. If a promise that was to move is gone, the plan is stale.
func stepError(p *plan.Proposal, step int, err error) error {
	if step < len(p.Steps)-1 && (errors.Is(err, fsm.ErrState) || errors.Is(err, fsm.ErrNotFound)) {
		return fmt.Errorf("%w: %w", fsm.ErrChanged, err)
	}
	return err
}

// begin starts a request that may come again under its key. asked tells it from other requests
// under this key, which wait until done is called. If a repeated request did not wait, the first
// one would be in its way.
func (c *Control) begin(ctx context.Context, key, project string, asked any) (q request, done func(), err error) {
	if key == "" {
		return q, func() {}, nil
	}
	if len(key) > keyBytesMax {
		return q, nil, api.Invalid("the idempotency key is too long",
			[]api.FieldError{{Field: "Idempotency-Key", Want: fmt.Sprintf("at most %d bytes", keyBytesMax)}})
	}
	text, err := json.Marshal(asked)
	if err != nil {
		return q, nil, fmt.Errorf("hash request: %w", err)
	}
	hash := sha256.Sum256(text)
	if done, err = c.keys.Claim(ctx, key); err != nil {
		return q, nil, unconfirmed()
	}
	return request{fsm.Requested{Key: key, RequestHash: hash[:]}, project}, done, nil
}

// replay returns the reservation that a request made when it came before, or nil if the request
// is new. It is called before planning, because that reservation may have taken the last room.
func (c *Control) replay(q request) (*fsm.Reservation, error) {
	if q.Key == "" {
		return nil, nil
	}
	v := c.cfg.State.View()
	id, have, ok := v.KeyOf(q.project, q.Key)
	if !ok {
		return nil, nil
	}
	if !bytes.Equal(have, q.RequestHash) {
		return nil, problem(fsm.ErrKeyReused)
	}
	r, ok := v.Reservation(id)
	if !ok {
		return nil, nil // forgotten: make a new one
	}
	return &r, nil
}
