// Package compare has the script by which a host compares a cluster's scheduler with vcn's own view. The host sends
// it to the frontend each time. So it belongs to no roll, and works in the clusters of all releases.
//
// The script reports the workers that take no jobs, and how long jobs may run on the others. It also keeps Slurm's
// reservations in step with the cluster's downtimes, and reports settings of the owner's that are not in effect.
// docs/design/autoscaling.md has the decisions.
package compare
