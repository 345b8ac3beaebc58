package webui

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// worded is a refusal as pages/shared/problem.html shows it. Its times are still those of the hosts.
type worded struct {
	Head     string
	Lines    []string // what is wrong, each thing once
	Next     string
	Pages    []remedyPage // where the visitor can do what Next says
	Commands []string     // that do the same
	Help     manualSection
}

// refusalLinesMax bounds a refusal. Whoever has mended these lines gets the next ones.
const refusalLinesMax = 10

// wordsOf words a refusal.
func wordsOf(p *api.Problem) worded {
	w := worded{Head: wording.Headline(p), Lines: wording.FieldLines(p.Errors), Help: helpWith(p)}
	causes := p.Causes
	if len(causes) == 0 { // many refusals have their reasons only as text
		causes = wording.Plain(p.Reasons...)
	}
	w.Lines = append(w.Lines, wording.CauseLines(causes, p.Nearest)...)
	if more := len(w.Lines) - refusalLinesMax; more > 1 {
		w.Lines = append(w.Lines[:refusalLinesMax], fmt.Sprintf("There are %d more.", more))
	}
	w.remedy(p)
	return w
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
	{[]string{"person"}, remedyPage{"/people", "People"}},
	{[]string{"project", "member", "whoami"}, remedyPage{"/projects", "Projects"}},
	{[]string{"approval"}, remedyPage{"/approvals", "Approvals"}},
	{[]string{"host list", "status"}, remedyPage{"/hosts", "Hosts"}},
	{[]string{"login"}, remedyPage{"/login", "Log in"}},
	{[]string{"volume"}, remedyPage{"/volumes", "Volumes"}},
	{[]string{"offer"}, remedyPage{"/offers", "Held offers"}},
	{[]string{"token create"}, remedyPage{"/tokens", "Tokens"}},
	{[]string{"roll list"}, remedyPage{"/rolls", "Rolls"}},
	{[]string{"reserve", "package search"}, remedyPage{}},
}

// remedy words the next step. A command gives way to the page that does the same. A command that no page
// can do stays, because nothing else would help.
func (w *worded) remedy(p *api.Problem) {
	remedies := p.Remedies
	if len(remedies) == 0 {
		for clause := range strings.SplitSeq(p.Next, "; ") {
			remedies = append(remedies, wording.Do(clause))
		}
	}
	var steps []string
	for _, r := range remedies {
		page, ok := pageOf(r.Command)
		if page.Path != "" && !slices.Contains(w.Pages, page) {
			w.Pages = append(w.Pages, page)
		}
		if ok && r.Action != "" {
			w.Commands = append(w.Commands, "vcnctl "+r.Command)
		}
		if !ok && r.Command != "" {
			steps = append(steps, wording.Sentence(r.Text))
		} else if r.Action != "" {
			steps = append(steps, wording.Sentence(r.Action))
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
	for _, p := range api.Stored(withCounts(text)).Text() {
		if p.Kind == api.PartTime {
			out = append(out, textPiece{Time: p.Value})
		} else {
			out = append(out, textPiece{Words: p.Value})
		}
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
