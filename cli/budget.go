package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"vcn/api"
)

// showBalances is a table of what is left of each budget.
func (a *app) showBalances(list []api.Balance) {
	if len(list) == 0 {
		return
	}
	hours := func(h float64) string { return strconv.FormatFloat(h, 'f', 1, 64) }
	var rows [][]string
	for _, b := range list {
		rows = append(rows, []string{b.String(), cmp.Or(oneLine(b.Name), "the project"), hours(b.Used), hours(b.Booked), hours(b.Left), b.Unit(), b.Until.UTC().Format(time.DateOnly)})
	}
	fmt.Fprint(a.stdout, "\n"+renderTable([]string{"BUDGET", "OF", "USED", "BOOKED", "LEFT", "UNIT", "RENEWED (UTC)"}, rows))
}
