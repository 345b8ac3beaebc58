package webui

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"vcn/api"
)

// The API words its refusals for programs and for vcnctl. This file words them for the pages, and
// pages/shared/problem.html shows them.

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
	"home": "Size of the homes", "scratch.size": "Scratch space", "scratch.over": "Data nodes for scratch",
	"volumes": "Data volumes", "volumes.name": "Data volume", "volumes.mount": "Directory of the data volume", "volumes.readOnly": "Read-only", "expose": "Open ports",
	"users": "People", "users.name": "Account", "users.keys": "Public key", "users.admin": "Administrator", "users.link": "Personal link",
	"users.member": "Member", "users.person.name": "Name of a person", "users.person.login": "Login of a person",
	"users.person.mail": "Mail address of a person", "users.person.number": "Student number",
	"keys": "Public key", "list": "List of people", "allMembers": "All members", "keepAddress": "Keep the address",
	"atEnd.action": "At the end", "atEnd.grace": "Time to save work", "atEnd.parkFor": "Time to keep the disks", "atEnd.warn": "Warnings before the end",
	"homeSnapshots": "Snapshots of the homes", "homeSnapshots.every": "A snapshot of the homes every", "homeSnapshots.keep": "Snapshots that stay",
	"homeBackups": "Backups of the homes", "homeBackups.every": "A backup of the homes every", "homeBackups.keep": "Backups that stay",
	"homeQuota": "Quota of a home", "atEnd.keepHomes": "Keep the homes as the volume",
	"notify.webhook": "Webhook", "notify.mail": "Mail address for notices",
}

var (
	pathShape = regexp.MustCompile(`^[a-z][A-Za-z]*(\[\d+\])?(\.[a-zA-Z]+(\[\d+\])?)*$`)
	pathIndex = regexp.MustCompile(`\[\d+\]`)
	wordStart = regexp.MustCompile(`\.|\B[A-Z]`)
)

// knownField returns the words for a path, or "".
func knownField(path string) string {
	path = strings.TrimPrefix(pathIndex.ReplaceAllString(path, ""), "spec.")
	if rest, ok := strings.CutPrefix(path, "each"); ok {
		path = "users" + rest
	}
	return fieldWords[path]
}

// fieldLabel returns what people call a field. A path without words of its own is spelled out:
// quota.parkBytes becomes "Quota park bytes".
func fieldLabel(field string) string {
	if !pathShape.MatchString(field) {
		return capital(field) // a line of a list, or a person
	}
	spelled := wordStart.ReplaceAllStringFunc(pathIndex.ReplaceAllString(field, ""), func(s string) string { return " " + strings.ToLower(strings.Trim(s, ".")) })
	return cmp.Or(knownField(field), capital(spelled))
}

// worded is a refusal in the words of the pages. Its times are still those of the hosts.
type worded struct {
	Head     string
	Lines    []string // what is wrong, each thing once
	Next     string
	Pages    []remedyPage // where the visitor can do what Next says
	Commands []string     // that do the same
}

// refusalLinesMax bounds a refusal. Whoever has mended these lines gets the next ones.
const refusalLinesMax = 10

var countsFields = regexp.MustCompile(`^(one field is|\d+ fields are) wrong$`)

// wordsOf words a refusal.
func wordsOf(p *api.Problem) worded {
	w := worded{Head: sentence(cmp.Or(p.Detail, p.Title)), Lines: append(fieldLines(p.Errors), reasonLines(p.Reasons, p.Nearest)...)}
	switch {
	case countsFields.MatchString(p.Detail):
		w.Head = "Please correct this:"
	case p.Detail == "the hosts cannot carry this in that slot":
		w.Head = "There is not enough room at that time."
	}
	if more := len(w.Lines) - refusalLinesMax; more > 1 {
		w.Lines = append(w.Lines[:refusalLinesMax], fmt.Sprintf("There are %d more.", more))
	}
	w.remedy(p.Next)
	return w
}

// fieldLines words wrong fields. Those with one label and one remedy share a line.
func fieldLines(errs []api.FieldError) []string {
	type kind struct{ label, want string }
	var order []kind
	values := map[kind][]string{}
	for _, e := range errs {
		k := kind{fieldLabel(e.Field), e.Want}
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
		return sentence("Leave it out: " + why)
	}
	return sentence("Please give " + want)
}

var (
	ofDate      = regexp.MustCompile(`^[a-z][a-z0-9-]*-\d{8}(-\d{4})?: `)
	fieldInText = regexp.MustCompile(`^([a-zA-Z0-9.\[\]]+): (?:"(.*?)": )?want (.*)$`)
	nameTaken   = regexp.MustCompile(`^project \S+ has a live reservation named (\S+?)(-\d{8}(-\d{4})?)?$`)
	shortage    = regexp.MustCompile(`^(?:compute|gateway|storage): (\d+) of (\d+) (frontend|worker|volume)s? \((.*?)\) ha(?:s|ve) no host `)
	hostIsHeld  = regexp.MustCompile(`^\S+: short of .+? from (\S+): (.* holds? it.*)$`)
	ofClass     = regexp.MustCompile(`^(compute|gateway|storage|identifiers): `)
)

// reasonLines words why something does not fit. Equal reasons, as those of a series' dates, are said once.
func reasonLines(reasons []string, nearest []api.Offer) []string {
	when := "at that time"
	if i := slices.IndexFunc(nearest, func(o api.Offer) bool { return o.Kind == api.OfferLater && len(o.Parts) > 0 }); i >= 0 && len(reasons) == 1 {
		when = "until " + nearest[i].Parts[0].Start.UTC().Format(time.RFC3339)
	}
	var out []string
	for _, r := range reasons {
		if line := reasonLine(ofDate.ReplaceAllString(r, ""), when); !slices.Contains(out, line) {
			out = append(out, line)
		}
	}
	return out
}

func reasonLine(reason, when string) string {
	if m := fieldInText.FindStringSubmatch(reason); m != nil {
		return fieldLines([]api.FieldError{{Field: m[1], Value: m[2], Want: m[3]}})[0]
	}
	if m := nameTaken.FindStringSubmatch(reason); m != nil {
		return "The project has a cluster named " + m[1] + " already."
	}
	if m := hostIsHeld.FindStringSubmatch(reason); m != nil { // without the host, so that one holder of many is named once
		return sentence("There is no room from " + m[1] + ": " + m[2])
	}
	m := shortage.FindStringSubmatch(reason)
	if m == nil {
		return sentence(ofClass.ReplaceAllString(reason, ""))
	}
	missing, _ := strconv.Atoi(m[1]) // the pattern has digits there
	of, _ := strconv.Atoi(m[2])
	switch thing, each, free := m[3], m[4], of-missing; {
	case thing == "frontend":
		return sentence("No host has room for the frontend (" + each + ") " + when)
	case thing == "volume":
		return sentence("There is not enough storage for " + plural(missing, "disk") + " of " + each + " " + when)
	case free == 0:
		return sentence("No worker of this size (" + each + ") is free " + when)
	case free == 1:
		return fmt.Sprintf("Only 1 of %d workers is free %s.", of, when)
	default:
		return fmt.Sprintf("Only %d of %d workers are free %s.", free, of, when)
	}
}

// remedyPage is a page that does what a command does.
type remedyPage struct{ Path, Text string }

// remedyPages has the commands that hosts advise and pages can do. A command without a path is done on the
// page that shows the refusal.
var remedyPages = []struct {
	commands []string
	remedyPage
}{
	{[]string{"list", "show", "watch", "change", "release", "resume", "node list", "user"}, remedyPage{"/clusters", "Clusters"}},
	{[]string{"when"}, remedyPage{"/calendar", "Calendar"}},
	{[]string{"project", "member", "whoami"}, remedyPage{"/projects", "Projects"}},
	{[]string{"approval"}, remedyPage{"/approvals", "Approvals"}},
	{[]string{"host list", "status"}, remedyPage{"/hosts", "Hosts"}},
	{[]string{"login"}, remedyPage{"/login", "Log in"}},
	{[]string{"volume"}, remedyPage{"/volumes", "Volumes"}},
	{[]string{"offer"}, remedyPage{"/offers", "Offers"}},
	{[]string{"token create"}, remedyPage{"/tokens", "Tokens"}},
	{[]string{"roll list"}, remedyPage{"/rolls", "Rolls"}},
	{[]string{"reserve", "package search"}, remedyPage{}},
}

var (
	commandAside = regexp.MustCompile(` \((?:[^()]*[ ?])?(?:vcnctl |--[a-z]|\?[a-z])[^()]*\)`)
	withFlag     = regexp.MustCompile(` with --[a-z-]+`)
	commandLead  = regexp.MustCompile(`(:| with:?) $`)
)

// remedy words the next step. A command gives way to the page that does the same. A command that no page
// can do stays, because nothing else would help.
func (w *worded) remedy(next string) {
	var steps []string
	for clause := range strings.SplitSeq(commandAside.ReplaceAllString(next, ""), "; ") {
		before, words, _ := strings.Cut(clause, "vcnctl ")
		if page, ok := pageOf(words); ok {
			if page.Path != "" && !slices.Contains(w.Pages, page) {
				w.Pages = append(w.Pages, page)
			}
			if clause = commandLead.ReplaceAllString(before, ""); clause != before {
				words, _, _ = strings.Cut(words, ", or GET ")
				w.Commands = append(w.Commands, "vcnctl "+words)
			}
		}
		if !strings.Contains(clause, "vcnctl ") {
			clause = withFlag.ReplaceAllString(clause, "")
		}
		if clause != "" && !strings.HasPrefix(clause, "--") && !strings.HasPrefix(clause, "to change that one") {
			steps = append(steps, sentence(clause))
		}
	}
	w.Next = strings.Join(steps, " ")
}

func pageOf(command string) (remedyPage, bool) {
	for _, r := range remedyPages {
		if slices.ContainsFunc(r.commands, func(c string) bool { return strings.HasPrefix(command+" ", c+" ") }) {
			return r.remedyPage, true
		}
	}
	return remedyPage{}, false
}

var (
	sizeInText = regexp.MustCompile(`\b\d+(\.\d)?[KMGT]iB\b`)
	pathInText = regexp.MustCompile(`\b(slot|atEnd|notify|frontend|scratch|[a-z]+\[\d+\])\.[a-zA-Z]+\b`)
)

// sentence makes a sentence of a text of the hosts: with a capital letter and a full stop, with sizes as
// people write them, and without paths and asides for the command line.
func sentence(text string) string {
	text = strings.TrimSpace(commandAside.ReplaceAllString(text, ""))
	if !strings.Contains(text, "vcnctl ") {
		text = sizesInWords(text)
	}
	text = pathInText.ReplaceAllStringFunc(text, func(path string) string { return cmp.Or(strings.ToLower(knownField(path)), path) })
	if text != "" && !strings.ContainsAny(text[len(text)-1:], ".:?!") {
		text += "."
	}
	return capital(text)
}

// sizesInWords writes each size in a text as sizeWords does.
func sizesInWords(text string) string {
	return sizeInText.ReplaceAllStringFunc(text, func(s string) string {
		if q, err := api.ParseQuantity(api.NormalSize(s)); err == nil {
			return sizeWords(q)
		}
		return s
	})
}

// capital begins a text with a capital letter, unless its first word is clearly a name, such as compute-1.
func capital(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if word, _, _ := strings.Cut(text, " "); size == 0 || strings.HasPrefix(word, "vcn") || strings.ContainsAny(word, "-_@/0123456789") {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// textPiece is some words, and the time that follows them.
type textPiece struct{ Words, Time string }

// piecesOf cuts a text at its times.
func piecesOf(text string) (out []textPiece) {
	const cut = "\x00"
	marked := api.ReplaceTimes(strings.ReplaceAll(text, cut, ""), func(t time.Time, _ string) string { return cut + t.UTC().Format(time.RFC3339) + cut })
	for parts := range slices.Chunk(append(strings.Split(marked, cut), ""), 2) {
		out = append(out, textPiece{parts[0], parts[1]})
	}
	return out
}

var emptyTime = regexp.MustCompile(`<time class="said" datetime="([^"]+)">`)

// fillTimes writes the times of a page's refusals in the visitor's zone. Their template gets only the
// refusal, so it cannot know the zone.
func fillTimes(page []byte, zone *time.Location, now time.Time) []byte {
	if !bytes.Contains(page, []byte(`<time class="said"`)) {
		return page
	}
	return emptyTime.ReplaceAllFunc(page, func(tag []byte) []byte {
		return append(slices.Clone(tag), say(string(emptyTime.FindSubmatch(tag)[1]), cmp.Or(zone, time.UTC), now)...)
	})
}
