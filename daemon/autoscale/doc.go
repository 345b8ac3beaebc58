// Package autoscale decides which extra workers the clusters with upTo get, keep and give back. It plans through
// package plan, and starts no goroutine. docs/design/elastic.md has the reasons.
//
//	queue of a frontend ──Scaler.Ask──▶ plan.Ask ──▶ fsm.WorkersProlong or fsm.WorkersFollow
//
// autoscale.go plans one cluster, and roster.go matches its jobs to workers. extra_for.go and keep_free.go follow
// the policies of these names. The files shares*.go divide the site between clusters that compete.
package autoscale
