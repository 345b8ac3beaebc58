package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// Do returns a remedy that needs no command.
func Do(action string) api.Remedy { return api.Remedy{Text: action, Action: action} }

// Run returns a remedy that a command of vcnctl carries out.
func Run(action, command string) api.Remedy {
	return api.Remedy{Text: action + ": vcnctl " + command, Action: action, Command: command}
}

// RunWith is Run, with another word between action and command.
func RunWith(action, command string) api.Remedy {
	return api.Remedy{Text: action + " with: vcnctl " + command, Action: action, Command: command}
}

// RunAside is Run with the command in parentheses.
func RunAside(action, command string) api.Remedy {
	return api.Remedy{Text: action + " (vcnctl " + command + ")", Action: action, Command: command}
}

// See returns the remedy of looking at what a command shows.
func See(command, shows string) api.Remedy {
	return api.Remedy{Text: strings.TrimSpace("vcnctl " + command + " " + shows), Command: command}
}

// Listed returns the remedy for a name that is not known.
func Listed(command string) api.Remedy { return See(command, "shows those there are") }

// Flag returns a remedy whose end, how, is only for users of vcnctl.
func Flag(kind api.RemedyKind, action, how string) api.Remedy {
	return api.Remedy{Kind: kind, Text: action + " " + how, Action: action}
}

// Plain returns causes that have only a text.
func Plain(texts ...string) (out []api.Cause) {
	for _, text := range texts {
		out = append(out, api.Cause{Text: text})
	}
	return out
}

// Reasons returns causes as the API's field reasons has them.
func Reasons(causes []api.Cause) (out []string) {
	for _, c := range causes {
		out = append(out, reason(c).String())
	}
	return out
}

func reason(c api.Cause) api.Text {
	return api.JoinTexts(": ", api.Words(c.Date), api.Words(c.Class), c.Description())
}

// Headline returns the first line of a refusal.
func (r Reader) Headline(p *api.Problem) string {
	switch {
	case r.Medium == CommandLine:
		return r.Format(p.Description())
	case p.Kind == api.CauseField:
		return "Please correct this:"
	case p.Kind == api.CauseShortage:
		return "There is not enough room at that time."
	}
	return Sentence(cmp.Or(r.Format(p.Description()), p.Title))
}

// Faults returns the lines below the headline: the wrong fields, and then the causes.
func (r Reader) Faults(p *api.Problem) []string {
	causes := p.Causes
	if len(causes) < len(p.Reasons) { // many refusals have their reasons only as text
		causes = Plain(p.Reasons...)
	}
	return append(r.FieldLines(p.Errors), r.CauseLines(causes, p.Nearest)...)
}

// Remedy returns one step. The web UI gets only the action, which may be empty, because it shows the command apart.
func (r Reader) Remedy(step api.Remedy) string {
	switch r.Medium {
	case WebUI:
		return Sentence(r.Stored(step.Action))
	case Mail:
		return Capital(r.Stored(step.Text)) // a full stop would be copied with the command
	}
	return r.Stored(step.Text)
}

// Advice returns a problem's next steps for the command line. Each remedy for a lack of capacity gets a line.
func (r Reader) Advice(p *api.Problem) string {
	if p.Code != api.CodeNoFit {
		return r.Stored(p.Next)
	}
	var lines []string
	for _, step := range p.Steps() {
		lines = append(lines, Capital(r.Remedy(step)))
	}
	return strings.Join(lines, "\n")
}

// CauseLines formats causes. The command line gets a line for each. Other readers get sentences, and equal causes,
// such as those of a series' dates, only once.
func (r Reader) CauseLines(causes []api.Cause, nearest []api.Offer) (out []string) {
	if r.Medium == CommandLine {
		for _, c := range causes {
			out = append(out, r.Format(reason(c)))
		}
		return out
	}
	when := "at that time"
	if i := slices.IndexFunc(nearest, func(o api.Offer) bool { return o.Kind == api.OfferLater && len(o.Parts) > 0 }); i >= 0 && len(causes) == 1 {
		when = r.Format(api.Textf("until %s", nearest[i].Parts[0].Start))
	}
	for _, c := range causes {
		line := Sentence(r.causeLine(c, when))
		if c.Field != nil {
			line = r.FieldLines([]api.FieldError{*c.Field})[0]
		}
		if !slices.Contains(out, line) {
			out = append(out, line)
		}
	}
	return out
}

func (r Reader) causeLine(c api.Cause, when string) string {
	switch s := c.Shortage; {
	case c.Kind == api.CauseNameTaken:
		return "The project has a cluster named " + WithoutDate(c.Name) + " already"
	case s != nil && s.Holders != "": // without the host, so that one holder of many is named once
		return r.Format(api.Textf("There is no room from %s: %s", s.At, api.Stored(s.Holders)))
	case s == nil || s.Each == "":
		return r.Format(c.Description())
	case c.Class == string(api.ClassGateway):
		return "No host has room for the frontend (" + s.Each + ") " + when
	case c.Class == string(api.ClassStorage):
		return "There is not enough storage for " + Count(s.Missing, "disk") + " of " + s.Each + " " + when
	case s.Missing == s.Wanted:
		return "No worker of this size (" + s.Each + ") is free " + when
	case s.Missing == s.Wanted-1:
		return fmt.Sprintf("Only 1 of %d workers is free %s", s.Wanted, when)
	default:
		return fmt.Sprintf("Only %d of %d workers are free %s", s.Wanted-s.Missing, s.Wanted, when)
	}
}

var dateOfName = lazyregexp.New(`-\d{8}(-\d{4})?$`)

// WithoutDate returns the name of a cluster without the date that a series has added.
func WithoutDate(name string) string { return dateOfName.ReplaceAllString(name, "") }

// BeyondLimit reports whether a limit of the project refuses a date.
func BeyondLimit(d api.SeriesDate) bool {
	return len(d.Causes) > 0 && d.Causes[0].Kind == api.CauseLimit
}

// LimitsOnce keeps only the first of the dates that limits refuse. The others would say the same of other days.
func LimitsOnce(missing []api.SeriesDate) []api.SeriesDate {
	n := slices.IndexFunc(missing, BeyondLimit) + 1
	return slices.Concat(missing[:n], slices.DeleteFunc(slices.Clone(missing[n:]), BeyondLimit))
}
