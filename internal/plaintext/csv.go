package plaintext

import (
	"cmp"
	"encoding/csv"
	"io"
	"iter"
)

// CSV is a dialect of CSV. The zero value has commas, and ends lines with LF.
type CSV struct {
	Separator rune
	CRLF      bool
}

// Write writes rows as a file for spreadsheets. It begins with a byte-order mark, without which Excel does not read it as
// UTF-8. The caller passes people's text through [Cell].
func (d CSV) Write(w io.Writer, rows iter.Seq[[]string]) error {
	if _, err := io.WriteString(w, "\uFEFF"); err != nil {
		return err
	}
	out := csv.NewWriter(w)
	out.Comma, out.UseCRLF = cmp.Or(d.Separator, ','), d.CRLF
	for row := range rows {
		if err := out.Write(row); err != nil {
			return err
		}
	}
	out.Flush()
	return out.Error()
}
