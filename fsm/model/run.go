package model

import "vcn/api"

// Run is what has become of Spec.Run. It is zero until the frontend reports. See fsm/reservation_run.go.
type Run struct {
	Status api.RunStatus
	// Attached says that a client fetches the results. The cluster ends after that.
	Attached bool `json:",omitzero"`
	// Over says that the cluster has begun to end once. If it is resumed, it is an ordinary cluster.
	Over bool `json:",omitzero"`
}

// HasOpenRun reports whether the reservation ends with a run.
func (r *Reservation) HasOpenRun() bool { return r.Spec.Run != nil && !r.Run.Over }

// HasRunVolume reports whether the homes are on a data volume that was made for the run.
func (r *Reservation) HasRunVolume() bool {
	return r.Spec.Run != nil && r.Spec.Run.Upload != "" && r.Spec.Run.Upload == r.Spec.HomeVolume()
}

// RunWork is a run whose frontend is on this host.
type RunWork struct {
	api.Run
	// Started keeps a frontend that has lost its homes from starting the command again.
	Started bool `json:",omitzero"`
	// MayGrow says that waiting jobs may still get extra workers.
	MayGrow bool `json:",omitzero"`
	// Repeats says that it is a date of a series, whose other dates need the same upload.
	Repeats bool `json:",omitzero"`
}

// RunReport is what a frontend says of its run.
type RunReport struct {
	State             api.RunState
	Message, Log      string `json:",omitempty"`
	ExitCode          int    `json:",omitzero"`
	Started, Attached bool   `json:",omitzero"`
}
