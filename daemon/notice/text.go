package notice

import (
	"cmp"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Text returns the message for the receivers that notify names. Its first line is the subject of a mail.
func (n *Notice) Text() api.Text {
	if len(n.Changes) > 0 {
		return n.changeText()
	}
	return n.withJoined(fsm.MessageWithDrops(&n.Cluster, n.Event))
}

// withJoined adds a line for each joined event. It also says who has booked for somebody else, and what a suspension means.
func (n *Notice) withJoined(text api.Text) api.Text {
	lines := []api.Text{text}
	switch {
	case n.addsToSeries():
		lines = append(lines, api.Textf("It was added to the series %s%s.", n.v.CourseName(n.Cluster.Series), n.by(n.By)))
	case n.resumes() && n.By != "" && n.By != n.Cluster.Owner:
		lines = append(lines, api.Textf("It was resumed%s.", n.by(n.By)))
	case n.Kind == kindSuspended:
		lines = append(lines, api.Words("Its members can now only view and release what they have. Ask an operator to resume the project."))
	}
	for _, e := range n.Joined {
		lines = append(lines, e.Text())
	}
	return api.JoinTexts("\n", lines...)
}

// TextFor returns the message for a person. It names the files of a cluster only to those who may open its consoles.
func (n *Notice) TextFor(p *model.Person) api.Text {
	if text, ok := n.firstNewsOfLoss(); ok {
		return text
	}
	if terms := n.termsOfHandOver(p); len(terms) > 0 {
		return api.JoinTexts("\n", append([]api.Text{n.Text()}, terms...)...)
	}
	if !n.v.AsOwner(n.ProjectID(), p.ID).Entitled(caller.OpenConsole, n.v.OwnershipOf(&n.Cluster)) {
		return n.TextWithoutFiles()
	}
	return n.Text()
}

// TextWithoutFiles returns the message without the names of the cluster's files.
func (n *Notice) TextWithoutFiles() api.Text {
	if len(n.Changes) > 0 {
		return n.changeText()
	}
	return n.withJoined(n.Event.Text())
}

// changeText says who has changed a reservation, and has one line for each change.
func (n *Notice) changeText() api.Text {
	var fields []string
	var lines []api.Text
	for _, c := range n.Changes {
		fields, lines = append(fields, strings.ToLower(wording.FieldLabel(c.Field))), append(lines, changeLines(c)...)
	}
	return api.Textf("Cluster %s was changed%s (%s).\n%s", n.Cluster.Name, n.by(n.By), strings.Join(fields, ", "), api.JoinTexts("\n", lines...))
}

// by returns a phrase such as " by Ana" for the id of a person or a token, or "" for an empty id.
func (n *Notice) by(id string) string {
	if p, ok := n.v.Person(id); ok {
		return " by " + cmp.Or(p.Name, p.Account, p.ID)
	}
	if id == "" {
		return ""
	}
	return " by token " + id
}

// accountLabels has the words for the two lists of a change of accounts.
var accountLabels = map[string]struct{ from, to string }{
	model.FieldSudo:     {"No longer has sudo", "Now has sudo"},
	model.FieldAccounts: {"Removed accounts", "New accounts"},
	model.FieldKeys:     {to: "Changed ssh keys"},
}

func changeLines(c model.FieldChange) (lines []api.Text) {
	labels, aboutAccounts := accountLabels[c.Field]
	if !aboutAccounts {
		return []api.Text{api.Textf("%s: now %s, before %s.", wording.FieldLabel(c.Field), api.Stored(cmp.Or(c.To, "none")), api.Stored(cmp.Or(c.From, "none")))}
	}
	if c.To != "" {
		lines = append(lines, api.Textf("%s: %s.", labels.to, c.To))
	}
	if c.From != "" {
		lines = append(lines, api.Textf("%s: %s.", labels.from, c.From))
	}
	return lines
}
