package api

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// ReasonBytesMax bounds the reason of something that is done to a host.
const ReasonBytesMax = 200

// Cordon says why a host takes nothing new.
type Cordon struct {
	Reason string    `json:"reason"`
	By     string    `json:"by,omitempty" doc:"who said so"`
	Since  time.Time `json:"since"`
}

// String is for people.
func (c Cordon) String() string {
	if c.By == "" {
		return "cordoned: " + c.Reason
	}
	return "cordoned by " + c.By + ": " + c.Reason
}

// CordonOwner says whose a cordon is.
type CordonOwner string

// The owners of cordons.
const (
	CordonByOperator    CordonOwner = "operator"
	CordonByMaintenance CordonOwner = "maintenance"
	CordonByReboot      CordonOwner = "reboot"
)

// HostCordon is one owner's reason to keep a host out of service. A host is in service when it has none.
type HostCordon struct {
	Owner       CordonOwner `json:"owner" doc:"operator, maintenance or reboot"`
	Maintenance string      `json:"maintenance,omitempty" doc:"id of the maintenance or reboot"`
	Reason      string      `json:"reason"`
	By          string      `json:"by,omitempty"`
	Since       time.Time   `json:"since"`
	Until       time.Time   `json:"until,omitzero" doc:"its planned end; without one it lasts until an operator uncordons the host"`
	Drains      bool        `json:"drains,omitempty" doc:"nodes and disks have to leave the host"`
}

// CordonRequest keeps everything new away from a host.
type CordonRequest struct {
	Reason string `json:"reason" doc:"why, for everybody who looks at the hosts; at most 200 bytes"`
}

// Validate checks the request.
func (r CordonRequest) Validate() []FieldError {
	var c checker
	c.reason("reason", r.Reason, false)
	return c.errs
}

// UncordonRequest lets a host take new clusters again.
type UncordonRequest struct {
	Reason string      `json:"reason,omitempty" doc:"what has changed, for the events; at most 200 bytes"`
	Owner  CordonOwner `json:"owner,omitempty" doc:"lifts the first cordon of this owner, so that a repeated request lifts no other owner's: operator, maintenance or reboot"`
}

// Validate checks the request.
func (r UncordonRequest) Validate() []FieldError {
	var c checker
	c.reason("reason", r.Reason, true)
	switch r.Owner {
	case "", CordonByOperator, CordonByMaintenance, CordonByReboot:
	default:
		c.bad("owner", string(r.Owner), "operator, maintenance or reboot")
	}
	return c.errs
}

// reason checks why something is done to a host.
func (c *checker) reason(field, text string, optional bool) {
	switch {
	case strings.TrimSpace(text) == "" && !(optional && text == ""):
		c.bad(field, text, "why, in a few words, such as \"a disk fails\"")
	case len(text) > ReasonBytesMax || !utf8.ValidString(text):
		c.bad(field, text, fmt.Sprintf("UTF-8 text of at most %d bytes", ReasonBytesMax))
	}
}

// ForgetRequest removes a host for good.
type ForgetRequest struct {
	Reason string `json:"reason,omitempty" doc:"why, for the events and for the host itself, should it come back; at most 200 bytes"`

	Restore bool `json:"restore,omitempty" doc:"the leader restores each lost volume that has a backup, in place; also for a host that is forgotten already"`
}

// Validate checks the request.
func (r ForgetRequest) Validate() []FieldError {
	var c checker
	c.reason("reason", r.Reason, true)
	return c.errs
}

// HostLoss is what is lost with a host that is forgotten, and what becomes of the rest.
type HostLoss struct {
	Host         string            `json:"host" doc:"name"`
	Alive        bool              `json:"alive,omitempty" doc:"only in a dry run: the host lives, and cannot be forgotten before its vcnd is stopped"`
	Reservations []ReservationLoss `json:"reservations" doc:"those that have something on the host"`
	Volumes      []string          `json:"volumes" doc:"data volumes that are lost, as PROJECT/NAME"`
	Deleted      []string          `json:"deleted,omitempty" doc:"deleted volumes that cannot be taken back then, as PROJECT/NAME"`

	Forgotten bool       `json:"forgotten,omitempty" doc:"the host was forgotten before, and data has what is still lost"`
	Data      []DataLoss `json:"data,omitempty" doc:"the data volumes and the homes of clusters that are lost, with their backups"`
	Unlisted  bool       `json:"unlisted,omitempty" doc:"the repository of backups cannot be read, so data has the backups that the state knows of"`
}

// DataLoss is what becomes of one data volume, or of the homes of a cluster.
type DataLoss struct {
	ID       string     `json:"id"`
	Name     string     `json:"name"`
	Project  string     `json:"project"`
	Saved    *time.Time `json:"saved,omitempty" doc:"the time that its latest backup shows; none: it has no backup"`
	Restores bool       `json:"restores" doc:"the leader restores that backup"`
	Effect   string     `json:"effect" doc:"what happens, for people"`
}

// ReservationLoss is what becomes of one reservation.
type ReservationLoss struct {
	ID      string   `json:"id"`
	Name    string   `json:"name"`
	Project string   `json:"project"`
	State   State    `json:"state"`
	Disks   []string `json:"disks" doc:"nodes whose disks are lost"`
	Effect  string   `json:"effect" doc:"what happens, for people"`
	Fails   bool     `json:"fails" doc:"always false: if the disk of a frontend is lost, vcn rebuilds the frontend, and the cluster does not fail"`
}
