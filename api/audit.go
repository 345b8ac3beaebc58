package api

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// PathAudit is the audit trail: GET AuditList (?from= &until= &project= &who= &refused=true &lost=true &limit= &before=).
const PathAudit = "/v1/audit"

// PathAuditExport is the same as text/csv. Without a limit it has all entries that match.
const PathAuditExport = "/v1/audit.csv"

// Bounds of the entries in one AuditList, and in one export.
const (
	AuditLimitDefault = 100
	AuditLimitMax     = 1000
	AuditExportMax    = 100_000
)

// AuditQuery selects entries of the audit trail. Its zero value selects the latest.
type AuditQuery struct {
	From, Until time.Time // From counts, and Until does not
	Project     string
	Who         string // the id of a person or token, an address, or a part of a name
	Refused     bool   // only refusals
	Limit       int
	Before      string // Next of an earlier answer
	Lost        bool   // only the requested changes that the snapshot of a recent restore did not have
}

// AuditList is a part of the audit trail, the latest entry first.
type AuditList struct {
	Items []AuditEntry `json:"items"`
	Next  string       `json:"next,omitempty" doc:"there may be older entries, also if items is short or empty: ask again with this as before"`
}

// AuditEntry is something that was done, looked at or refused.
type AuditEntry struct {
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`
	Index   uint64    `json:"index,omitempty" doc:"Raft index of the command; absent for a request without one"`
	Who     string    `json:"who" doc:"a person, a token, vcn itself, or unknown"`
	Person  string    `json:"person,omitempty" doc:"id"`
	Token   string    `json:"token,omitempty" doc:"id"`
	From    string    `json:"from,omitempty" doc:"the client's address"`
	Project string    `json:"project,omitempty" doc:"whose managers see the entry; absent: only operators do"`
	What    string    `json:"what" doc:"the command or the operation, such as reservation book or node console"`
	Object  string    `json:"object,omitempty" doc:"name of what it was done to"`
	Request string    `json:"request,omitempty" doc:"method and path"`

	Changes     []AuditChange `json:"changes,omitempty"`
	MoreChanges int           `json:"moreChanges,omitempty" doc:"how many changed objects are left out"`
	Refusal     *AuditRefusal `json:"refusal,omitempty"`
}

// AuditChange is one object before and after a command.
type AuditChange struct {
	Kind    string       `json:"kind" doc:"such as reservation, token or host"`
	Name    string       `json:"name,omitempty"`
	ID      string       `json:"id,omitempty"`
	Project string       `json:"project,omitempty"`
	Effect  string       `json:"effect" enum:"created,changed,removed"`
	Fields  []AuditField `json:"fields,omitempty"`
	Cut     bool         `json:"cut,omitempty" doc:"more fields have changed"`
}

// AuditField is a field that a command has changed. The names are those of the stored state, and may
// change with a release.
type AuditField struct {
	Name   string `json:"name" doc:"such as spec.workers[compute].count"`
	Before string `json:"before,omitempty" doc:"a secret is (hidden)"`
	After  string `json:"after,omitempty"`
}

// AuditRefusal is the answer that a refused request got.
type AuditRefusal struct {
	Status int    `json:"status"`
	Detail string `json:"detail"`
	Count  int    `json:"count,omitempty" doc:"the entry stands for so many refusals that got no entry of their own, and shows the last"`
}

// Summary says in a few words what came of the entry.
func (e AuditEntry) Summary() string {
	const summaryBytesMax = 100
	switch {
	case e.Refusal != nil:
		return cut(e.Lines()[0], summaryBytesMax)
	case len(e.Changes) == 0:
		return "done"
	case e.Changes[0].Effect != "changed":
		return e.Changes[0].Kind + " " + e.Changes[0].Effect
	}
	var fields []string
	for _, f := range e.Changes[0].Fields {
		fields = append(fields, f.Name+" "+cmp.Or(f.Before, "-")+" → "+cmp.Or(f.After, "-"))
	}
	return cut(strings.Join(fields, ", "), summaryBytesMax)
}

// Lines returns the refusal, or each changed object with its fields below it.
func (e AuditEntry) Lines() (lines []string) {
	if r := e.Refusal; r != nil && r.Count > 1 {
		return []string{fmt.Sprintf("refused %d times, last with %d: %s", r.Count, r.Status, r.Detail)}
	} else if r != nil {
		return []string{fmt.Sprintf("refused with %d: %s", r.Status, r.Detail)}
	}
	for _, c := range e.Changes {
		lines = append(lines, strings.TrimSpace(c.Kind+" "+cmp.Or(c.Name, c.ID))+" "+c.Effect)
		for _, f := range c.Fields {
			value := cmp.Or(f.Before, "-") + " → " + cmp.Or(f.After, "-")
			if c.Effect != "changed" {
				value = f.Before + f.After // it has only one of them
			}
			lines = append(lines, "  "+f.Name+": "+value)
		}
		if c.Cut {
			lines = append(lines, "  and more fields")
		}
	}
	if e.MoreChanges > 0 {
		lines = append(lines, fmt.Sprintf("and %d more objects", e.MoreChanges))
	}
	return lines
}
