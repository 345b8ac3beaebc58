package api

import "time"

// States of a Rollout.
const (
	RolloutBuilding = "building"
	RolloutRenewing = "renewing"
	RolloutWaiting  = "waiting"
	RolloutFailed   = "failed"
)

// Rollout says how far the nodes of a cluster are with other rolls or packages.
type Rollout struct {
	State    string   `json:"state" enum:"building,renewing,waiting,failed" doc:"building: its images. renewing: nodes get new disks. waiting: nothing more happens until the owner acts. failed: an image cannot be built, and no node has changed for it"`
	Outdated []string `json:"outdated" doc:"the nodes whose disks have other rolls or packages"`
	Message  string   `json:"message"`
	Parts    Text     `json:"parts,omitempty" doc:"message in typed parts; absent if it has only words and times"`
	Command  string   `json:"command,omitempty" doc:"the command that renews the frontend, while that is left to the owner"`
}

// PendingChange is a change that takes time: workers that leave are drained first.
type PendingChange struct {
	Leaving  []string   `json:"leaving,omitempty" doc:"workers that are being drained"`
	Joining  []string   `json:"joining,omitempty" doc:"workers that are being added"`
	Deadline *time.Time `json:"deadline,omitempty" doc:"when workers that still run jobs are stopped all the same; those whose jobs are unknown never are"`
	Message  string     `json:"message,omitempty"`
}
