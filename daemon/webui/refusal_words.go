package webui

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// worded is a refusal as pages/shared/problem.html shows it.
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

// Refusal returns a problem as the page shows it.
func (v view) Refusal(p *api.Problem) worded { return v.forVisitor(wordsOf(p)) }

// ProblemPage is Refusal for a problem that has a page of its own.
func (v view) ProblemPage(p *api.Problem) worded { return v.forVisitor(problemPageOf(p)) }

// forVisitor formats the times of a refusal in the visitor's zone. It drops the link to the manual if this host has none.
func (v view) forVisitor(w worded) worded {
	w.Head, w.Next = say(w.Head, v.Zone, v.Now), say(w.Next, v.Zone, v.Now)
	for i, line := range w.Lines {
		w.Lines[i] = say(line, v.Zone, v.Now)
	}
	if v.Site.ManualPage("") == "" {
		w.Help = manualSection{}
	}
	return w
}
