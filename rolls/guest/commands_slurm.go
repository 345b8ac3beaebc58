package guest

import (
	"context"
	"os"
	"time"

	"vcn/rolls/guest/jobids"
	"vcn/rolls/guest/node"
)

// slurmTimeout bounds a command that waits for Slurm's daemons.
const slurmTimeout = 3 * time.Minute

// withSlurmTimeout returns a command that takes no arguments, and ends after slurmTimeout.
func withSlurmTimeout(run func(context.Context, node.Node) error) func(node.Node, []string) error {
	return func(n node.Node, _ []string) error {
		ctx, cancel := context.WithTimeout(context.Background(), slurmTimeout)
		defer cancel()
		return run(ctx, n)
	}
}

// returnJobIDs runs as ExecStopPost, for which systemd sets SERVICE_RESULT.
func returnJobIDs(n node.Node, _ []string) error {
	return jobids.Stop(n, os.Getenv("SERVICE_RESULT") == "success")
}
