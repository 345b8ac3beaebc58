package sitepolicy

import (
	"regexp"

	"vcn/api"
)

// EventKind is the kind of the events that record a change of the policy.
const EventKind = "policy.set"

// Change is one setting that an upgrade turns on.
type Change struct {
	Field    string // its name in api.Policy's JSON
	From, To string
}

// setting is a field of the policy that earlier releases left off.
type setting struct {
	field string
	off   string
	value func(*api.Policy) *string
}

var settings = []setting{
	{"os", api.OSDebian12, func(p *api.Policy) *string { return &p.OS }},
	{"freshImages", "0s", func(p *api.Policy) *string { return &p.FreshImages }},
	{"patchWithin", "0s", func(p *api.Policy) *string { return &p.PatchWithin }},
	{"keepDeleted", "0s", func(p *api.Policy) *string { return &p.KeepDeleted }},
	{"snapshots", api.ScheduleNever, func(p *api.Policy) *string { return &p.Snapshots.Every }},
	{"backups", api.ScheduleNever, func(p *api.Policy) *string { return &p.Backups.Every }},
	{"lapseAfter", "0s", func(p *api.Policy) *string { return &p.LapseAfter }},
	{"extraFor", "0s", func(p *api.Policy) *string { return &p.ExtraFor }},
	{"keepFree", "0%", func(p *api.Policy) *string { return &p.KeepFree }},
}

// Upgrade returns a policy with the default for each setting that the operator has not chosen, and lists the changes.
// events are the messages of the site's events of the kind EventKind. An empty field of p counts as off.
func Upgrade(p api.Policy, events []string) (api.Policy, []Change) {
	if lapses := p.LapseAfter != "" && p.LapseAfter != "0s"; lapses {
		p.LapseOf = api.LapseOfAll // that is what the operator has chosen
	}
	defaults, chosen := api.DefaultPolicy(), changedFields(events)
	if chosen["keepDeleted"] && p.KeepDeleted == "0s" {
		chosen["patchWithin"] = true // patching replaces disks, and this site would not keep the old ones
	}
	var changes []Change
	for _, s := range settings {
		value := s.value(&p)
		if isOff := *value == "" || *value == s.off; isOff && !chosen[s.field] {
			*value = *s.value(&defaults)
			changes = append(changes, Change{Field: s.field, From: s.off, To: *value})
		}
	}
	p.Snapshots, p.Backups = withKeep(p.Snapshots, defaults.Snapshots), withKeep(p.Backups, defaults.Backups)
	return p, changes
}

// withKeep gives a schedule that was just turned on its default number of copies.
func withKeep(s, defaults api.Schedule) api.Schedule {
	if s.Every == defaults.Every && s.Keep == 0 {
		return defaults
	}
	return s
}

// listedField finds the fields in a message such as "the policy was changed by op: waitMax 20 → 5, keepDeleted 3d → 0s".
var listedField = regexp.MustCompile(`[:,] (\w+) `)

func changedFields(events []string) map[string]bool {
	fields := map[string]bool{}
	for _, message := range events {
		for _, found := range listedField.FindAllStringSubmatch(message, -1) {
			fields[found[1]] = true
		}
	}
	return fields
}
