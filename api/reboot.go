package api

import "time"

// PathReboots is the site's one plan of rolling reboots: GET RebootPlan; POST RebootRequest: RebootPlan (?dryRun=true); DELETE 204.
const PathReboots = "/v1/reboots"

// RebootDisks says what becomes of the disks that running nodes have on a host that reboots.
type RebootDisks string

// The choices.
const (
	RebootDisksMove  RebootDisks = "move"  // they move to other stores first
	RebootDisksPause RebootDisks = "pause" // they stay, and their nodes stand still until the host is back
)

// RebootState says how far the reboot of a host is.
type RebootState string

// The states, in their order. The last three are final.
const (
	RebootWaiting   RebootState = "waiting"
	RebootDraining  RebootState = "draining"
	RebootRebooting RebootState = "rebooting"
	RebootChecking  RebootState = "checking"
	RebootDone      RebootState = "done"
	RebootFailed    RebootState = "failed"
	RebootCancelled RebootState = "cancelled"
)

// UnderWay reports whether the host is out of service in this state.
func (s RebootState) UnderWay() bool {
	return s == RebootDraining || s == RebootRebooting || s == RebootChecking
}

// Pending reports whether the reboot waits or is under way.
func (s RebootState) Pending() bool { return s == RebootWaiting || s.UnderWay() }

// RebootRequest has hosts rebooted, one at a time.
type RebootRequest struct {
	Hosts    []string    `json:"hosts,omitempty" doc:"ids or names"`
	All      bool        `json:"all,omitempty" doc:"all living hosts, in place of hosts"`
	Deadline string      `json:"deadline,omitempty" doc:"when all hosts must be done, as a time with a zone. Nodes that cannot migrate restart if their host has no gap between two slots before then"`
	Disks    RebootDisks `json:"disks,omitempty" doc:"move (the default): disks in use move to other stores first; pause: their nodes stand still until the host is back"`
	Start    string      `json:"start,omitempty" doc:"when the first host may begin: now, or a time with a zone. Without it, hosts on which no node restarts begin at once, and the others a day after their owners were told"`
	Hours    DailyHours  `json:"hours,omitempty" doc:"the hours of each day in which hosts reboot, such as 22:00-06:00"`
	Zone     string      `json:"zone,omitempty" doc:"the zone of hours, such as Europe/Berlin; UTC by default"`
}

// RebootStartNow is the Start of a plan that gives owners no notice.
const RebootStartNow = "now"

// Validate checks the request, but not whether its hosts exist and its deadline can be met.
func (r RebootRequest) Validate() []FieldError {
	var c checker
	if r.All == (len(r.Hosts) > 0) {
		c.bad("hosts", "", "either some hosts, or all")
	}
	switch r.Disks {
	case "", RebootDisksMove, RebootDisksPause:
	default:
		c.bad("disks", string(r.Disks), "move or pause")
	}
	if r.Deadline != "" && r.DeadlineTime().IsZero() {
		c.bad("deadline", r.Deadline, wantTime)
	}
	if _, err := ParseTime(r.Start); err != nil && r.Start != "" && r.Start != RebootStartNow {
		c.bad("start", r.Start, "now, or "+wantTime)
	}
	if !r.Hours.Valid() {
		c.bad("hours", string(r.Hours), wantDailyHours)
	}
	if _, err := LoadZone(r.Zone); err != nil && r.Zone != "" {
		c.bad("zone", r.Zone, "a time zone, such as Europe/Berlin")
	}
	return c.errs
}

// StartTime returns the start of a valid request; zero if it has none.
func (r RebootRequest) StartTime(now time.Time) time.Time {
	if r.Start == "" {
		return time.Time{}
	}
	if start, err := ParseTime(r.Start); err == nil && start.After(now) {
		return start
	}
	return now
}

// DeadlineTime returns the deadline of a valid request; zero if it has none.
func (r RebootRequest) DeadlineTime() time.Time {
	deadline, err := ParseTime(r.Deadline)
	if err != nil {
		return time.Time{}
	}
	return deadline
}

// RebootPlan is the latest plan of reboots. It has no hosts if there has never been one.
type RebootPlan struct {
	Hosts    []HostReboot `json:"hosts" doc:"ordered by their start"`
	Deadline time.Time    `json:"deadline,omitzero"`
	Disks    RebootDisks  `json:"disks,omitempty"`
	Start    time.Time    `json:"start,omitzero" doc:"no host begins earlier"`
	Hours    DailyHours   `json:"hours,omitempty" doc:"the hours of each day in which hosts reboot"`
	Zone     string       `json:"zone,omitempty" doc:"of hours"`
	By       string       `json:"by,omitempty" doc:"who planned it"`
	WarningList
}

// Pending reports whether a host waits for its reboot, or is at it.
func (p RebootPlan) Pending() bool {
	for _, h := range p.Hosts {
		if h.State.Pending() {
			return true
		}
	}
	return false
}

// Failure returns the reboot that has stopped the plan, or nil.
func (p RebootPlan) Failure() *HostReboot {
	for i := range p.Hosts {
		if p.Hosts[i].State == RebootFailed {
			return &p.Hosts[i]
		}
	}
	return nil
}

// HostReboot is the part of one host in a RebootPlan.
type HostReboot struct {
	Host     string      `json:"host" doc:"name"`
	State    RebootState `json:"state" doc:"waiting, draining, rebooting, checking, done, failed or cancelled"`
	Start    time.Time   `json:"start" doc:"an estimate while it waits"`
	End      time.Time   `json:"end" doc:"an estimate until it is over"`
	Message  string      `json:"message,omitempty" doc:"what it waits for, or why it has failed"`
	Migrates []string    `json:"migrates,omitempty" doc:"clusters whose nodes or disks move while they run, as PROJECT/NAME. This and the next two are set while it waits"`
	Pauses   []string    `json:"pauses,omitempty" doc:"clusters with nodes that stand still while the host is off"`
	Restarts []string    `json:"restarts,omitempty" doc:"clusters with nodes that restart"`
}
