package cli

import (
	"fmt"
	"strings"

	"vcn/api"
)

func (a *app) showChangePlan(p api.ChangePlan) {
	if len(p.Fields) == 0 {
		fmt.Fprintf(a.stdout, "Nothing of %s would change.\n", oneLine(p.Name))
		return
	}
	fmt.Fprint(a.stdout, a.changeTable(p))
	fmt.Fprintf(a.stdout, "\nSlot: %s to %s. Nothing was changed.\n", a.clockTime(p.Start), a.clockTime(p.End))
	if p.LosesData {
		fmt.Fprintf(a.stdout, "It LOSES DATA. To do it all the same, add: --allow-data-loss %s\n", oneLine(p.Name))
	}
}

// changeTable is a plan field by field.
func (a *app) changeTable(p api.ChangePlan) string {
	rows := make([][]string, len(p.Fields))
	for i, c := range p.Fields {
		how := c.How
		if how == api.HowLosesData {
			how = strings.ToUpper(how)
		}
		rows[i] = []string{c.Field, a.zoned(c.From), a.zoned(c.To), how, c.Note}
	}
	return renderTable([]string{"FIELD", "FROM", "TO", "HOW", "NOTE"}, rows)
}

// changeText is a pending change in a line.
func (a *app) changeText(p *api.PendingChange) string {
	if p == nil {
		return ""
	}
	var parts []string
	if len(p.Leaving) > 0 {
		parts = append(parts, "leaving: "+someNodes(p.Leaving))
	}
	if len(p.Joining) > 0 {
		parts = append(parts, "joining: "+someNodes(p.Joining))
	}
	if p.Deadline != nil {
		parts = append(parts, "until "+a.clockTime(*p.Deadline)+" at the latest")
	}
	if p.Message != "" {
		parts = append(parts, a.inReaderZone(p.Message))
	}
	if len(parts) == 0 {
		return "under way"
	}
	return oneLine(strings.Join(parts, "; "))
}
