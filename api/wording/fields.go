package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/option"
	"vcn/internal/lazyregexp"
)

// fieldWords names the fields of requests that are no option of a cluster, by their paths without indexes.
var fieldWords = map[string]string{
	"name": "Name", "slot": "Time", "for": "Length", "waitFor": "Time to wait", "expires": "Kept until",
	"workers": "Workers", "workers.name": "Name of the workers", "workers.extraOnly": "Workers only while jobs wait", "workers.appliance": "Kind of worker",
	"workers.limits.iops": "Disk requests of a worker", "workers.limits.diskRate": "Disk rate of a worker", "workers.limits.netRate": "Network rate of a worker",
	"frontend.limits.iops": "Disk requests of the frontend", "frontend.limits.diskRate": "Disk rate of the frontend", "frontend.limits.netRate": "Network rate of the frontend",
	"run.command": "Command", "run.user": "Account of the command", "run.dir": "Directory of the command", "run.fetch": "Results", "run.upload": "Upload",
	"run.variables": "Variables of the command", "run.ignoreFailedJobs": "Ignore failed jobs",
	"volumes.name": "Data volume", "volumes.mount": "Directory of the data volume", "volumes.readOnly": "Read-only",
	"shares.name": "Share", "shares.mount": "Directory of the share",
	"users": "People", "users.link": "Personal link",
	"users.member": "Member", "users.ownKeys": "Keys apart from the profile", "users.person.name": "Name of a person", "users.person.login": "Login of a person",
	"users.person.mail": "Mail address of a person", "users.person.number": "Student number",
	"keys": "Public key", "list": "List of people",
	"homeSnapshots": "Snapshots of the homes", "homeBackups": "Backups of the homes",

	// The forms of a project take their labels from here.
	"quota.cores": "Cores at one time", "quota.memory": "Memory at one time", "quota.storage": "Storage at one time",
	"quota.clusters": "Clusters at one time", "quota.devices": "Devices", "quota.longest": "Longest slot",
	"quota.ahead": "How far ahead a slot may start", "budgets": "Budgets",
	"quota.periods.name": "Name of the period", "quota.periods.from": "First day (UTC)", "quota.periods.until": "First day after it (UTC)",
	"quota.periods.cores": "Cores", "quota.periods.memory": "Memory", "quota.periods.storage": "Storage",
	"quota.periods.clusters": "Clusters", "quota.periods.devices": "Devices",
	"budgets.hours": "Hours of a budget", "budgets.per": "Period of a budget", "budgets.resource": "Resource of a budget",
}

var (
	pathShape = lazyregexp.New(`^[a-z][A-Za-z]*(\[\d+\])?(\.[a-zA-Z]+(\[\d+\])?)*$`)
	filePlace = lazyregexp.New(`^(\S+\.yaml): (\S+)$`)
	pathIndex = lazyregexp.New(`\[\d+\]`)
	wordStart = lazyregexp.New(`\.|\B[A-Z]`)
)

// KnownField returns the words for a path, or "".
func KnownField(path string) string {
	path = strings.TrimPrefix(pathIndex.ReplaceAllString(path, ""), "spec.")
	if rest, ok := strings.CutPrefix(path, "each"); ok {
		path = "users" + rest
	}
	for _, o := range option.All() {
		if o.Path != "" && strings.ReplaceAll(o.Path, "[0]", "") == path {
			return o.Label
		}
	}
	return fieldWords[path]
}

// FieldLabel returns what people call a field. A path without words of its own is spelled out:
// lengthMin becomes "Length min".
func FieldLabel(field string) string {
	if place := filePlace.FindStringSubmatch(field); place != nil { // a key in a file that the user has written
		return "“" + place[2] + "” in " + place[1]
	}
	if !pathShape.MatchString(field) {
		return Capital(field) // a line of a list, or a person
	}
	spelled := wordStart.ReplaceAllStringFunc(pathIndex.ReplaceAllString(field, ""), func(s string) string { return " " + strings.ToLower(strings.Trim(s, ".")) })
	return cmp.Or(KnownField(field), Capital(spelled))
}

// FieldLines formats wrong fields. The command line gets a line for each. For other readers, fields with the same
// label and the same advice share a line.
func (r Reader) FieldLines(errs []api.FieldError) (out []string) {
	if r.Medium == CommandLine {
		for _, e := range errs {
			out = append(out, r.Format(e.Line()))
		}
		return out
	}
	type kind struct{ label, advice string }
	var order []kind
	values := map[kind][]string{}
	for _, e := range errs {
		k := kind{FieldLabel(e.Field), r.fieldAdvice(e)}
		if _, seen := values[k]; !seen {
			order, values[k] = append(order, k), nil
		}
		if quoted := "“" + r.Stored(e.Value) + "”"; e.Value != "" && !slices.Contains(values[k], quoted) {
			values[k] = append(values[k], quoted)
		}
	}
	for _, k := range order {
		line := wrongValues(values[k]) + k.advice
		if k.label != "" {
			line = k.label + ": " + line
		}
		out = append(out, line)
	}
	return out
}

func wrongValues(values []string) string {
	switch n := len(values); n {
	case 0:
		return ""
	case 1:
		return values[0] + " does not work. "
	case 2:
		return values[0] + " and " + values[1] + " do not work. "
	default:
		return fmt.Sprintf("%s and %d others do not work. ", values[0], n-1)
	}
}

// fieldAdvice returns the sentence that says how to correct a field.
func (r Reader) fieldAdvice(e api.FieldError) string {
	if len(e.Because) > 0 {
		return Sentence("Leave it out, because " + r.Format(e.Because))
	}
	return Sentence("Please give " + r.Format(e.Wanted()))
}
