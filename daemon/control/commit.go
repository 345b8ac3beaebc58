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
	"vcn/fsm/model"
)

const (
	// planTriesMax bounds how often one request is planned while the state moves under its plans.
	planTriesMax = 5
	// keyBytesMax bounds an idempotency key: 200 bytes from the client, and the ids of what is
	// changed.
	keyBytesMax = 400
)

// commit is the one loop of every request that is decided on a snapshot of the state. try decides and
// applies, and runs again while the state moves under it.
//
// If q has a key, earlier returns the answer that q got when it came before. It is asked before each try,
// because that answer may have taken the last room. It is also asked after a try that failed, because a
// call whose outcome nobody learned may have been applied since.
func commit[T any](c *Control, q request, earlier func(request) (T, bool, error), try func() (T, error)) (T, error) {
	var none T
	var failed error
	var plannedAt uint64
	for tries := 0; ; tries++ {
		if q.Key != "" {
			if old, ok, err := earlier(q); ok || err != nil {
				return old, err
			}
		}
		if failed != nil && (!needsNewPlan(failed, plannedAt) || tries == planTriesMax) {
			return none, c.problem(failed)
		}
		plannedAt = c.cfg.State.View().Index()
		made, err := try()
		if failed = err; err == nil {
			return made, nil
		}
	}
}

// needsNewPlan reports whether a try that began at this index of the state may have failed because the
// state has changed. A command whose outcome is unknown is no refusal, so it is never repeated.
func needsNewPlan(err error, plannedAt uint64) bool {
	if plan.Stale(err) {
		return true
	}
	refusal, ok := errors.AsType[*fsm.RefusalError](err)
	return ok && refusal.StateIndex > plannedAt
}

// request says which request a commit answers, so that a repeated one finds what the first one
// made.
type request struct {
	model.Requested
	project string
}

// commitAsk commits an ask, and returns the reservation that was made or changed.
func (c *Control) commitAsk(ctx context.Context, q request, a plan.Ask) (*model.Reservation, error) {
	return commit(c, q, c.reservationOf, func() (*model.Reservation, error) {
		res, err := c.carryOut(ctx, a)
		return res.Reservation, err
	})
}

// carryOut plans an ask once, applies the steps, and tells the planner what became of each.
func (c *Control) carryOut(ctx context.Context, a plan.Ask) (res fsm.Result, err error) {
	p, err := c.planner.Propose(ctx, a, c.now())
	if err != nil {
		return res, err
	}
	err = c.checkBoundsOfSteps(p)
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
	return res, err
}

// previewed is a proposal, with the state before it and after it.
type previewed struct {
	*plan.Proposal
	before, after *fsm.View
}

// preview plans an ask and commits nothing. The plan is applied to a copy of the state, so that
// whatever would refuse the real request refuses the preview.
func (c *Control) preview(ctx context.Context, a plan.Ask) (*previewed, error) {
	return commit(c, request{}, nil, func() (*previewed, error) {
		p, err := c.planner.Preview(ctx, a, c.now())
		if err != nil {
			return nil, err
		}
		before := c.cfg.State.View()
		trial := before.DryRun()
		err = c.try(trial, p)
		return &previewed{p, before, trial.View()}, err
	})
}

// try applies the steps of a proposal to a copy of the state.
func (c *Control) try(trial fsm.DryRun, p *plan.Proposal) error {
	if err := c.checkBoundsOfSteps(p); err != nil {
		return err
	}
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
	return request{model.Requested{Key: key, RequestHash: hash[:]}, project}, done, nil
}

// madeBy returns the id of the object that a request made when it came before. It fails if the key was
// used for another request.
func madeBy(v *fsm.View, q request) (id string, ok bool, err error) {
	if q.Key == "" {
		return "", false, nil
	}
	id, hash, ok := v.KeyOf(q.project, q.Key)
	if ok && !bytes.Equal(hash, q.RequestHash) {
		return "", false, problem(fsm.ErrKeyReused)
	}
	return id, ok, nil
}

// reservationOf returns the reservation that a request made or changed when it came before.
func (c *Control) reservationOf(q request) (*model.Reservation, bool, error) {
	v := c.cfg.State.View()
	id, ok, err := madeBy(v, q)
	if !ok {
		return nil, false, err
	}
	r, ok := v.Reservation(id)
	if !ok {
		return nil, false, nil // forgotten: make a new one
	}
	return &r, true, nil
}
