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
