package present

import (
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/plaintext"
)

// auditCellBytesMax is below the 32 767 characters that a cell of Excel holds.
const auditCellBytesMax = 30_000

// AuditTitles is the first row of the audit trail as CSV.
var AuditTitles = []string{"time_utc", "who", "from", "project", "what", "object", "result", "details", "request", "person", "token", "id"}

// AuditRow returns an entry as a row of that file.
func AuditRow(e api.AuditEntry) []string {
	result, lines := "done", e.Lines()
	if e.Refusal != nil {
		result = "refused"
	}
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	details := plaintext.Clip(strings.Join(lines, " | "), auditCellBytesMax, "…")
	row := []string{e.Time.UTC().Format(time.DateTime), e.Who, e.From, e.Project, e.What, e.Object, result, details, e.Request, e.Person, e.Token, e.ID}
	for i := range row {
		row[i] = plaintext.Cell(row[i])
	}
	return row
}
