package cli

import (
	"cmp"
	"fmt"

	"vcn/api"
)

// showHeld shows what a project holds of its quota, if it holds anything.
func (a *app) showHeld(p api.ProjectDetail) {
	var rows [][]string
	for _, h := range p.Held {
		if h.Peak > 0 {
			rows = append(rows, []string{h.Resource, h.Text(h.Now, h.Limit), h.Text(h.Peak, h.PeakLimit), cmp.Or(a.clockTime(h.PeakAt), "now")})
		}
	}
	if len(rows) > 0 {
		fmt.Fprint(a.stdout, "\n"+renderTable([]string{"HELD", "NOW", "PEAK AHEAD", "PEAK FROM"}, rows))
	}
	if p.OverQuota != "" {
		fmt.Fprintf(a.stdout, "\nThe project is over its quota: %s.\nIt keeps what it holds, and gets no more of that resource at such times.\n", oneLine(a.inReaderZone(p.OverQuota)))
	}
}
