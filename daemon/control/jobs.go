package control

import (
	"context"

	"vcn/fsm"
	"vcn/fsm/model"
)

// RecordJobs stores the last jobs of a cluster, as the host of its frontend tells them.
func (c *Control) RecordJobs(ctx context.Context, host string, record model.JobRecord) error {
	// Nothing follows from a record, so hosts need not repeat their reports after it.
	if _, err := c.applyQuietly(ctx, fsm.JobsNote{Host: host, Record: record}); err != nil {
		return problem(err)
	}
	return nil
}

// RecordJobUse stores what the jobs of a cluster have held, as the host of its frontend tells it. Only figures that have
// risen enter the log, so hosts can repeat all of theirs.
func (c *Control) RecordJobUse(ctx context.Context, host string, use model.JobUse) error {
	note, err := c.cfg.State.View().NewsOf(fsm.JobUseNote{Host: host, Use: use}, c.now())
	if err == nil && len(note.Use.Figures) > 0 {
		_, err = c.applyQuietly(ctx, note)
	}
	if err != nil {
		return problem(err)
	}
	return nil
}
