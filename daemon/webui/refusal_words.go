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

	"vcn/api"
	"vcn/internal/wording"
)

// The API words its refusals for programs and for vcnctl. This file words them for the pages, and
// pages/shared/problem.html shows them.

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
	w := worded{Head: wording.Sentence(cmp.Or(p.Detail, p.Title)), Lines: append(wording.FieldLines(p.Errors), reasonLines(p.Reasons, p.Nearest)...)}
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
		return wording.FieldLines([]api.FieldError{{Field: m[1], Value: m[2], Want: m[3]}})[0]
	}
	if m := nameTaken.FindStringSubmatch(reason); m != nil {
		return "The project has a cluster named " + m[1] + " already."
	}
	if m := hostIsHeld.FindStringSubmatch(reason); m != nil { // without the host, so that one holder of many is named once
		return wording.Sentence("There is no room from " + m[1] + ": " + m[2])
	}
	m := shortage.FindStringSubmatch(reason)
	if m == nil {
		return wording.Sentence(ofClass.ReplaceAllString(reason, ""))
	}
	missing, _ := strconv.Atoi(m[1]) // the pattern has digits there
	of, _ := strconv.Atoi(m[2])
	switch thing, each, free := m[3], m[4], of-missing; {
	case thing == "frontend":
		return wording.Sentence("No host has room for the frontend (" + each + ") " + when)
	case thing == "volume":
		return wording.Sentence("There is not enough storage for " + wording.Count(missing, "disk") + " of " + each + " " + when)
	case free == 0:
		return wording.Sentence("No worker of this size (" + each + ") is free " + when)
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
			steps = append(steps, wording.Sentence(clause))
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
