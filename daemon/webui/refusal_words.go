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
	Commands []string     // that do what Next says
	Help     manualSection
}

// refusalLinesMax bounds a refusal. Whoever has mended these lines gets the next ones.
const refusalLinesMax = 10

// wordsOf formats a refusal for a visitor.
func wordsOf(reader wording.Reader, p *api.Problem) worded {
	w := worded{Head: reader.Headline(p), Lines: reader.Faults(p), Help: helpWith(p)}
	if more := len(w.Lines) - refusalLinesMax; more > 1 {
		w.Lines = append(w.Lines[:refusalLinesMax], fmt.Sprintf("There are %d more.", more))
	}
	w.addSteps(reader, p.Steps())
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
	{[]string{"list", "show", "watch", "change", "release", "resume", "node list", "user", "series list", "series show"}, remedyPage{"/clusters", "Clusters"}},
	{[]string{"when"}, remedyPage{"/calendar", "Calendar"}},
	{[]string{"person"}, remedyPage{"/people", "People"}},
	{[]string{"project", "member", "whoami"}, remedyPage{"/projects", "Projects"}},
	{[]string{"approval"}, remedyPage{"/approvals", "Approvals"}},
	{[]string{"host list", "host maintenance", "status"}, remedyPage{"/hosts", "Hosts"}},
	{[]string{"login"}, remedyPage{"/login", "Log in"}},
	{[]string{"volume"}, remedyPage{"/volumes", "Volumes"}},
	{[]string{"offer"}, remedyPage{"/offers", "Held offers"}},
	{[]string{"token create", "token list"}, remedyPage{"/tokens", "Tokens"}},
	{[]string{"roll list"}, remedyPage{"/rolls", "Rolls"}},
	{[]string{"reserve", "package search"}, remedyPage{}},
}

// addSteps adds the next steps. A command gets a link to the page that does the same. The command itself is shown
// beside its action, or if no page can do it.
func (w *worded) addSteps(reader wording.Reader, remedies []api.Remedy) {
	var steps []string
	for _, r := range remedies {
		page, hasPage := pageOf(r.Command)
		if page.Path != "" && !slices.Contains(w.Pages, page) {
			w.Pages = append(w.Pages, page)
		}
		if r.Action != "" {
			steps = append(steps, reader.Remedy(r))
		}
		onlyLinked := hasPage && r.Action == ""
		if r.Command != "" && !onlyLinked {
			w.Commands = append(w.Commands, "vcnctl "+r.Command)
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
func (v view) Refusal(p *api.Problem) worded { return v.forVisitor(wordsOf(v.Reader(), p)) }

// ProblemPage is Refusal for a problem that has a page of its own.
func (v view) ProblemPage(p *api.Problem) worded { return v.forVisitor(problemPageOf(v.Reader(), p)) }

// forVisitor drops the link to the manual if this host has none.
func (v view) forVisitor(w worded) worded {
	if v.Site.ManualPage("") == "" {
		w.Help = manualSection{}
	}
	return w
}
