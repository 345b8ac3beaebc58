package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// fieldWords names the fields of requests, by their paths without indexes.
var fieldWords = map[string]string{
	"name": "Name", "title": "Title", "project": "Project",
	"slot": "Time", "slot.start": "Start", "slot.latest": "Latest start", "slot.end": "End", "slot.for": "Length", "slot.zone": "Time zone",
	"slot.repeat": "Dates", "slot.except": "Dates left out", "for": "Length", "waitFor": "Time to wait", "expires": "Kept until",
	"frontend.cpus": "Cores of the frontend", "frontend.memory": "Memory of the frontend", "frontend.disk": "Disk of the frontend",
	"workers": "Workers", "workers.name": "Name of the workers", "workers.count": "Workers", "workers.upTo": "Most workers while jobs wait",
	"workers.extraOnly": "Workers only while jobs wait", "workers.cpus": "Cores of a worker",
	"workers.memory": "Memory of a worker", "workers.disk": "Disk of a worker", "workers.appliance": "Kind of worker", "workers.boot": "How workers boot",
	"workers.disks": "Where workers have their disks", "minWorkers": "Workers with which it is ready",
	"workers.devices": "Devices of a worker", "workers.needs": "Labels of the workers' hosts", "workers.dedicated": "Dedicated cores", "placement": "How workers are placed",
	"workers.limits.iops": "Disk requests of a worker", "workers.limits.diskRate": "Disk rate of a worker", "workers.limits.netRate": "Network rate of a worker",
	"frontend.limits.iops": "Disk requests of the frontend", "frontend.limits.diskRate": "Disk rate of the frontend", "frontend.limits.netRate": "Network rate of the frontend",
	"storage": "Class of storage", "homeStorage": "Class of storage for the homes",
	"os": "System", "rolls": "Software", "packages": "More packages", "image": "Imported image", "userData": "User data",
	"run.command": "Command", "run.user": "Account of the command", "run.dir": "Directory of the command", "run.fetch": "Results", "run.upload": "Upload",
	"run.variables": "Variables of the command", "run.ignoreFailedJobs": "Ignore failed jobs",
	"home": "Size of the homes", "scratch.size": "Scratch space", "scratch.over": "Data nodes for scratch",
	"volumes": "Data volumes", "volumes.name": "Data volume", "volumes.mount": "Directory of the data volume", "volumes.readOnly": "Read-only", "expose": "Open ports",
	"reach": "May reach", "reachFrom": "Reached from", "shares": "Shares", "shares.name": "Share", "shares.mount": "Directory of the share",
	"users": "People", "users.name": "Account", "users.keys": "Public key", "users.admin": "Administrator", "users.link": "Personal link",
	"users.member": "Member", "users.ownKeys": "Keys apart from the profile", "users.person.name": "Name of a person", "users.person.login": "Login of a person",
	"users.person.mail": "Mail address of a person", "users.person.number": "Student number",
	"keys": "Public key", "list": "List of people", "allMembers": "All members", "keepAddress": "Keep the address",
	"atEnd.action": "At the end", "atEnd.grace": "Time to save work", "atEnd.parkFor": "Time to keep the disks", "atEnd.warn": "Warnings before the end",
	"homeSnapshots": "Snapshots of the homes", "homeSnapshots.every": "A snapshot of the homes every", "homeSnapshots.keep": "Snapshots that stay",
	"homeBackups": "Backups of the homes", "homeBackups.every": "A backup of the homes every", "homeBackups.keep": "Backups that stay",
	"homeQuota": "Quota of a home", "atEnd.keepHomes": "Keep the homes as the volume",
	"notify.webhook": "Webhook", "notify.mail": "Mail address for notices",
}

var (
	pathShape = lazyregexp.New(`^[a-z][A-Za-z]*(\[\d+\])?(\.[a-zA-Z]+(\[\d+\])?)*$`)
	pathIndex = lazyregexp.New(`\[\d+\]`)
	wordStart = lazyregexp.New(`\.|\B[A-Z]`)
)

// KnownField returns the words for a path, or "".
func KnownField(path string) string {
	path = strings.TrimPrefix(pathIndex.ReplaceAllString(path, ""), "spec.")
	if rest, ok := strings.CutPrefix(path, "each"); ok {
		path = "users" + rest
	}
	return fieldWords[path]
}

// FieldLabel returns what people call a field. A path without words of its own is spelled out:
// quota.parkBytes becomes "Quota park bytes".
func FieldLabel(field string) string {
	if !pathShape.MatchString(field) {
		return Capital(field) // a line of a list, or a person
	}
	spelled := wordStart.ReplaceAllStringFunc(pathIndex.ReplaceAllString(field, ""), func(s string) string { return " " + strings.ToLower(strings.Trim(s, ".")) })
	return cmp.Or(KnownField(field), Capital(spelled))
}

// FieldLines words wrong fields. Those with one label and one remedy share a line.
func FieldLines(errs []api.FieldError) []string {
	type kind struct{ label, want string }
	var order []kind
	values := map[kind][]string{}
	for _, e := range errs {
		k := kind{FieldLabel(e.Field), e.Want}
		if _, seen := values[k]; !seen {
			order, values[k] = append(order, k), nil
		}
		if quoted := "“" + e.Value + "”"; e.Value != "" && !slices.Contains(values[k], quoted) {
			values[k] = append(values[k], quoted)
		}
	}
	var out []string
	for _, k := range order {
		line := wrongValues(values[k]) + wantWords(k.want)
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

// wantWords makes a sentence of what a field wants.
func wantWords(want string) string {
	if _, why, ok := strings.Cut(want, ": "); ok && strings.HasPrefix(want, "nothing") {
		return Sentence("Leave it out: " + why)
	}
	return Sentence("Please give " + want)
}
