// Package autoscale decides which extra workers the clusters with upTo get, keep and give back. It plans through
// package plan, and starts no goroutine. docs/design/autoscaling.md has the reasons.
//
//	queue of a frontend ──Scaler.Ask──▶ plan.Ask ──▶ fsm.WorkersProlong or fsm.WorkersFollow
//
// The files:
//
//	autoscale.go  the plan of one cluster              prolong.go    workers that follow their running jobs
//	roster.go     its workers, and the jobs for each   failures.go   workers that are replaced, and pauses
//	demand.go     which workers can run one job        extra_for.go  the policy extraFor
//	reasons.go    why a job waits                      keep_free.go  the policy keepFree
//	shares*.go    the division of the site between clusters that compete
package autoscale
