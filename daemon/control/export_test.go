package control

import (
	"context"
	"errors"
	"fmt"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
)

// CheckInventory compares the inventory that was followed change by change with one
// made anew.
func CheckInventory(c *Control) error { return c.planner.Check() }

// Pending counts the plans that are pending.
func Pending(c *Control) int { return c.planner.Pending() }

// FitsAsItIs returns nil if a specification fits where it wants to begin, and no promise has to
// move.
func FitsAsItIs(c *Control, spec api.Spec) error {
	moves, err := FitsMoving(c, spec)
	if moves > 0 {
		return errors.New("it fits only where others move")
	}
	return err
}

// FitsMoving does what FitsAsItIs does, but lets promises move. It returns how many would move.
func FitsMoving(c *Control, spec api.Spec) (moves int, err error) {
	p, err := c.preview(context.Background(), &plan.Reserve{Spec: spec})
	if err != nil {
		return 0, err
	}
	return p.Moved, nil
}

// WhenFull returns the answer to a request whose commit failed with full: the leader's
// disk is full.
func WhenFull(c *Control, full error) error {
	c.cfg.Errors.Full = func(err error) bool { return errors.Is(err, full) }
	return c.applyProblem(fsm.HostReport{}, fmt.Errorf("apply command: %w", full))
}

// Bounds of moving promises for others.
const (
	RoomMovesMax = plan.MovesMax
	RoomSoon     = plan.MoveSoon
	RoomWhy      = plan.MoveWhy
)

// NeedsNewPlan decides whether a request is planned again.
var NeedsNewPlan = needsNewPlan

// RepeatRevocations is the part of a recovery that takes access away.
var RepeatRevocations = (*Control).repeatRevocations
