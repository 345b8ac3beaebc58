package reservation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api/people"
	"vcn/cli/app"
)

const columnAdvice = "To read a column otherwise, add a flag such as --column B=mail or --column B=unused"

var errLayoutWithoutList = app.Usage("--column and --header are for a list of people", "Give the list with --users")

func layoutFlags(fl *pflag.FlagSet, l *people.Layout) {
	fl.StringArrayVar(&l.Columns, "column", nil, fmt.Sprintf("what a column of the list holds, by its letter or title, as B=mail; one of %s; may be repeated", people.Uses()))
	fl.StringVar(&l.Header, "header", "", "line of the list that has the titles of its columns, or none (default: found by the titles)")
}

// columnTable shows which column of a list was read as what.
func columnTable(columns []people.Column) string {
	if len(columns) == 0 {
		return ""
	}
	var rows [][]string
	for _, c := range columns {
		rows = append(rows, []string{c.ID, c.Title, c.Reading()})
	}
	return app.RenderTable([]string{"COLUMN", "TITLE", "READ AS"}, rows) + columnAdvice + "\n\n"
}

// columnLine is columnTable on one line.
func columnLine(columns []people.Column) string {
	var parts []string
	for _, c := range columns {
		parts = append(parts, c.Label()+": "+c.Reading())
	}
	return strings.Join(parts, "; ")
}

// noteUnused names what is left out of a list where no table does, so that a script's log has it.
func noteUnused(a *app.App, l userList) {
	if a.Flags.Output != app.OutputTable && slices.ContainsFunc(l.columns, people.Column.LeavesOut) {
		a.Note("%s: the columns are %s", l.file, columnLine(l.columns))
	}
}
