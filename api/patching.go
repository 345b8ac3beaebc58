package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/internal/hostlist"
)

// Patching is what vcn does so that the nodes of a cluster have their updates within Policy.PatchWithin.
type Patching struct {
	Restart  *PatchRestart  `json:"restart,omitempty" doc:"the announced restart of the frontend or of login nodes"`
	Renewing []string       `json:"renewing,omitempty" doc:"nodes whose turn it is; workers among them get no new jobs"`
	Drops    []PatchDrop    `json:"drops,omitempty" doc:"what the new disks will lack"`
	Warnings []PatchWarning `json:"warnings,omitempty"`
}

// PatchRestart is an announced time at which nodes with logins get new disks.
type PatchRestart struct {
	Nodes  []string  `json:"nodes"`
	At     time.Time `json:"at"`
	Latest time.Time `json:"latest" doc:"the latest time to which it can be moved"`
	Begun  bool      `json:"begun,omitempty" doc:"it cannot be moved any more"`
}

// PatchDrop names what people have added to some nodes, and what their new disks will lack.
type PatchDrop struct {
	Nodes    []string   `json:"nodes"`
	From     time.Time  `json:"from" doc:"the nodes keep their disks at least until then"`
	Items    []Addition `json:"items,omitempty" doc:"each is on at least one of the nodes"`
	More     int        `json:"more,omitempty" doc:"number of further ones that a node did not list"`
	Unknown  bool       `json:"unknown,omitempty" doc:"a node cannot say what was added to it"`
	Withheld bool       `json:"withheld,omitempty" doc:"the items are only for those who may open the nodes' consoles, and not in the answer to a change"`
}

// PatchCause says why nodes do not get their updates in time.
type PatchCause string

// The causes.
const (
	PatchOldRolls      PatchCause = "old_rolls"
	PatchImported      PatchCause = "imported"
	PatchFrontendStays PatchCause = "frontend_stays"
	PatchRun           PatchCause = "run"
	PatchNetboot       PatchCause = "netboot"
	PatchScratch       PatchCause = "scratch"
	PatchOldDisk       PatchCause = "old_disk"
	PatchStopped       PatchCause = "stopped"
	PatchNotBack       PatchCause = "not_back"
	PatchHeld          PatchCause = "held"
	PatchOverdue       PatchCause = "overdue"
)

// PatchWarning is about nodes that vcn does not renew, or not in time.
type PatchWarning struct {
	Cause   PatchCause `json:"cause" doc:"old_rolls, imported, frontend_stays, run, netboot, scratch, old_disk, stopped, not_back, held or overdue; later releases may add some"`
	Message string     `json:"message"`
}

// PatchMoveRequest moves an announced restart.
type PatchMoveRequest struct {
	At   string `json:"at" doc:"now, or a time up to patching.restart.latest, written like slot.start"`
	Zone string `json:"zone,omitempty" doc:"of at, if that has no offset; default: that of the slot"`
}

// PatchNow is the time of a restart that is to begin at once.
const PatchNow = "now"

// Resolve returns the time that is asked for. zone is that of the cluster's slot.
func (r PatchMoveRequest) Resolve(zone *time.Location, now time.Time) (time.Time, []FieldError) {
	var err error
	if r.Zone != "" {
		if zone, err = LoadZone(r.Zone); err != nil {
			return now, []FieldError{{Field: "zone", Value: r.Zone, Want: wantOf(err)}}
		}
	}
	if strings.EqualFold(strings.TrimSpace(r.At), PatchNow) {
		return now, nil
	}
	at, err := ParseTimeIn(strings.TrimSpace(r.At), zone)
	switch {
	case err != nil:
		return now, []FieldError{{Field: "at", Value: r.At, Want: "now, or " + wantOf(err)}}
	case at.Before(now.Add(-time.Minute)):
		return now, []FieldError{{Field: "at", Value: r.At, Want: "now, or a time that is not over"}}
	}
	return at, nil
}

// Lines names all that the nodes will lose, and says how to keep it. Only a frontend keeps files.
func (d PatchDrop) Lines(cluster string) (lines []string) {
	nodes := hostlist.Fold(d.Nodes)
	if d.Withheld {
		return []string{"A new disk drops changes of " + nodes + ". Only those who may open consoles there see which."}
	}
	if d.Unknown {
		lines = append(lines, "vcn cannot tell all that was added to "+nodes+". A new disk has none of it.")
	}
	if len(d.Items) > 0 {
		lines = append(lines, "A new disk drops these changes of "+nodes+":")
	}
	for _, item := range d.Items {
		lines = append(lines, "  "+item.String())
	}
	if d.More > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more, which are too many to list", d.More))
	}
	lines = append(lines, "To keep packages, name them beside those that the cluster has: vcnctl change "+cluster+" --packages NAMES")
	if slices.Contains(d.Nodes, FrontendName) {
		return append(lines, "To keep files: vcnctl change "+cluster+" --keep-paths PATHS")
	}
	return append(lines, "To keep files, put them into a home, a data volume or a roll.")
}
