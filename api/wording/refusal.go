package wording

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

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

// Reasons words causes for the API's field reasons.
func Reasons(causes []api.Cause) (out []string) {
	for _, c := range causes {
		parts := slices.DeleteFunc([]string{c.Date, c.Class, c.Text}, func(s string) bool { return s == "" })
		out = append(out, strings.Join(parts, ": "))
	}
	return out
}

// Advice words a problem's next step for the command. Each remedy for a lack of room gets a line.
func Advice(p *api.Problem) string {
	if p.Code != api.CodeNoFit {
		return p.Next
	}
	lines := strings.Split(p.Next, "; ")
	for i, line := range lines {
		lines[i] = Capital(line)
	}
	return strings.Join(lines, "\n")
}

// Headline words a problem's detail for the pages.
func Headline(p *api.Problem) string {
	switch p.Kind {
	case api.CauseField:
		return "Please correct this:"
	case api.CauseShortage:
		return "There is not enough room at that time."
	}
	return Sentence(cmp.Or(p.Detail, p.Title))
}

// CauseLines words causes for the pages. Equal causes, as those of a series' dates, are said once.
func CauseLines(causes []api.Cause, nearest []api.Offer) (out []string) {
	when := "at that time"
	if i := slices.IndexFunc(nearest, func(o api.Offer) bool { return o.Kind == api.OfferLater && len(o.Parts) > 0 }); i >= 0 && len(causes) == 1 {
		when = "until " + nearest[i].Parts[0].Start.UTC().Format(time.RFC3339)
	}
	for _, c := range causes {
		line := Sentence(causeLine(c, when))
		if c.Field != nil {
			line = FieldLines([]api.FieldError{*c.Field})[0]
		}
		if !slices.Contains(out, line) {
			out = append(out, line)
		}
	}
	return out
}

func causeLine(c api.Cause, when string) string {
	switch s := c.Shortage; {
	case c.Kind == api.CauseNameTaken:
		return "The project has a cluster named " + WithoutDate(c.Name) + " already"
	case s != nil && s.Holders != "": // without the host, so that one holder of many is named once
		return "There is no room from " + s.At.Format(time.RFC3339) + ": " + s.Holders
	case s == nil || s.Each == "":
		return c.Text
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
