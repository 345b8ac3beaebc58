package revocation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// LostChanges lists the changes that people have asked for in a lost range, and that a recovery does not bring back.
func LostChanges(commands []model.AuditedCommand, lost model.LostRange, held Assignments) (list []api.Difference) {
	for _, c := range commands {
		e := c.Entry
		if !c.Requested || !lost.Has(e.Index) || len(e.Changes) == 0 {
			continue
		}
		if held.haveResultOf(e) || onlyRemoves(c) || isLogin(e) {
			continue
		}
		list = append(list, api.Difference{
			Kind: "change", Project: e.Project, Name: cmp.Or(e.Object, e.Changes[0].Kind),
			Found:  fmt.Sprintf("%s by %s at %s: %s", e.What, e.Who, e.Time.UTC().Format(time.RFC3339), e.Summary()),
			Action: adviceFor(c),
		})
	}
	return list
}

// haveResultOf reports whether a host has a record of the entry's subject that is at least as new.
func (a Assignments) haveResultOf(e api.AuditEntry) bool {
	id := e.Changes[0].ID
	return max(a.records[id].index, a.volumes[id].index) >= e.Index
}

func revokes(c model.AuditedCommand) bool {
	return slices.ContainsFunc(c.Access, func(a model.AccessChange) bool { return a.Narrows })
}

// onlyRemoves reports whether a command has done nothing but remove rows that give access.
func onlyRemoves(c model.AuditedCommand) bool {
	doesMore := slices.ContainsFunc(c.Entry.Changes, func(row api.AuditChange) bool { return row.Effect != "removed" })
	return revokes(c) && !c.Partial && !doesMore
}

// isLogin reports whether an entry is one of the many that their people repeat without being asked.
func isLogin(e api.AuditEntry) bool { return e.What == "session begin" || e.What == "link used" }

func adviceFor(c model.AuditedCommand) string {
	switch {
	case c.Partial:
		return "it is lost, and an earlier release has recorded it; repeat it if it took away more than a token or a login"
	case revokes(c):
		return "what it took away stays so, unless it was given back; anything else of it is lost"
	}
	return "it is lost; repeat it if it is still wanted"
}
