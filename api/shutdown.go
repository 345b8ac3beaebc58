package api

import "time"

// ShutdownStage says how far a shutdown of the site is.
type ShutdownStage string

// The stages, in their order. After the last one the shutdown is not listed any more.
const (
	ShutdownPlanned  ShutdownStage = "planned"
	ShutdownStopping ShutdownStage = "stopping" // workers power off, and then their frontends
	ShutdownOff      ShutdownStage = "off"      // the power may go
	ShutdownStarting ShutdownStage = "starting" // its time is over, and the clusters wait for the hosts
)

// ShutdownWithin is the default of ShutdownRequest.Within.
const ShutdownWithin = 10 * time.Minute

// Shutdown is a maintenance of the whole site, in which no cluster runs.
type Shutdown struct {
	ID       string        `json:"id"`
	Start    time.Time     `json:"start" doc:"when the clusters begin to stop"`
	End      time.Time     `json:"end" doc:"when the clusters go on, if the hosts are back"`
	Reason   string        `json:"reason"`
	By       string        `json:"by,omitempty" doc:"who planned it"`
	Stage    ShutdownStage `json:"stage" doc:"planned, stopping, off (the power may go) or starting"`
	WaitsFor []string      `json:"waitsFor" doc:"what holds up the stages stopping and starting; at most 50 entries"`
	GoesOnAt time.Time     `json:"goesOnAt,omitzero" doc:"in the stage starting: when the clusters go on without the missing hosts"`
	Stops    []string      `json:"stops" doc:"clusters that stop, and go on afterwards, as PROJECT/NAME"`
	Ends     []string      `json:"ends" doc:"clusters whose slots end meanwhile, as PROJECT/NAME; their data is kept for seven days"`
	Delays   []string      `json:"delays" doc:"bookings that begin late, as PROJECT/NAME"`
	Lapses   []string      `json:"lapses" doc:"bookings that lose their whole slot, as PROJECT/NAME"`
}

// ShutdownRequest plans a shutdown of the site. With the start "asap" it begins one, or joins the one under way.
type ShutdownRequest struct {
	Slot   Slot   `json:"slot" doc:"start, and end or for, as of a reservation"`
	Reason string `json:"reason" doc:"why, for everybody whom it concerns; at most 200 bytes"`
	Within string `json:"within,omitempty" doc:"the time for stopping, 10s to 1h; after half of it frontends wait for no worker. Default: 10m"`
	Anyway bool   `json:"anyway,omitempty" doc:"plan it although bookings begin late, or lose their slots"`
}

// Window returns the time that is asked for, at the moment now. Errors are FieldErrors.
func (r ShutdownRequest) Window(now time.Time) (start, end time.Time, err error) {
	return MaintenanceRequest{Slot: r.Slot}.Window(now)
}

// StopTime returns Within of a valid request, or its default.
func (r ShutdownRequest) StopTime() time.Duration {
	if within, err := ParseDuration(r.Within); err == nil {
		return within
	}
	return ShutdownWithin
}

// Validate checks the request. Whether its times are to come is for Window.
func (r ShutdownRequest) Validate() []FieldError {
	c := checker{errs: MaintenanceRequest{Slot: r.Slot, Reason: r.Reason}.Validate()}
	if r.Within != "" {
		c.length("within", r.Within, 10*time.Second, time.Hour, "a length from 10s to 1h")
	}
	return c.errs
}
