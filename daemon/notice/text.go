package notice

import (
	"cmp"
	"fmt"
	"strings"

	"vcn/daemon/homeguard"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Text returns the message for the receivers that notify names. Its first line is the subject of a mail.
func (n *Notice) Text() string {
	if len(n.Changes) > 0 {
		return n.changeText()
	}
	return fsm.MessageWithDrops(&n.Cluster, n.Event)
}

// TextFor returns the message for a person. It names no files of a cluster in which a private home restricts that person.
func (n *Notice) TextFor(p *model.Person) string {
	_, restricted := homeguard.Restriction(n.v, caller.Caller{Person: p.ID}, &n.Cluster)
	if restricted && len(n.Changes) == 0 {
		return n.Message
	}
	return n.Text()
}

// changeText says who has changed a reservation, and has one line for each change.
func (n *Notice) changeText() string {
	var fields, lines []string
	for _, c := range n.Changes {
		fields, lines = append(fields, c.Field), append(lines, changeLines(c)...)
	}
	by := ""
	if p, ok := n.v.Person(n.By); ok {
		by = " by " + cmp.Or(p.Name, p.Account, p.ID)
	} else if n.By != "" {
		by = " by token " + n.By
	}
	return fmt.Sprintf("%s was changed%s (%s).\n%s", n.Cluster.Name, by, strings.Join(fields, ", "), strings.Join(lines, "\n"))
}

// accountLabels has the words for the two lists of a change of accounts.
var accountLabels = map[string]struct{ from, to string }{
	model.FieldSudo:     {"No longer has sudo", "Now has sudo"},
	model.FieldAccounts: {"Removed accounts", "New accounts"},
	model.FieldKeys:     {to: "Changed ssh keys"},
}

func changeLines(c model.FieldChange) (lines []string) {
	labels, aboutAccounts := accountLabels[c.Field]
	if !aboutAccounts {
		return []string{fmt.Sprintf("%s is now %s, and was %s.", c.Field, cmp.Or(c.To, "none"), cmp.Or(c.From, "none"))}
	}
	if c.To != "" {
		lines = append(lines, labels.to+": "+c.To+".")
	}
	if c.From != "" {
		lines = append(lines, labels.from+": "+c.From+".")
	}
	return lines
}
