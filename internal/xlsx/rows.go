package xlsx

import (
	"context"
	"encoding/xml"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// The size of a sheet, and of a number format, as Excel has them.
const (
	rowsMax        = 1 << 20
	columnsMax     = 1 << 14
	formatBytesMax = 255
)

// Row is a row with at least one cell that is not empty.
type Row struct {
	Number int // from 1
	Hidden bool
	Cells  []Cell // those that are not empty, from left to right
}

// Cell is a cell as people see it.
type Cell struct {
	Column  int // from 0
	Text    string
	Struck  bool // some of the text is struck through
	Unsaved bool // it is a formula whose value the file lacks
}

// Rows gives the rows of a sheet to a function, from top to bottom, until that returns false.
func (b *Book) Rows(ctx context.Context, s Sheet, each func(Row) bool) error {
	var row Row
	var cell xml.StartElement
	var c content
	column := -1
	return b.walk(ctx, s.part, func(t xml.Token) (err error) {
		c.take(t)
		switch e := t.(type) {
		case xml.StartElement:
			switch e.Name.Local {
			case "row":
				n, _ := strconv.Atoi(attr(e, "r")) // without a number it is the next one
				row, column = Row{Number: max(n, row.Number+1), Hidden: isTrue(attr(e, "hidden"))}, -1
			case "c":
				cell, c, column = e, content{}, max(columnOf(attr(e, "r")), column+1)
			}
			if row.Number > rowsMax || column >= columnsMax {
				return fmt.Errorf("row %d has a cell beyond the edge of a sheet", row.Number)
			}
		case xml.EndElement:
			if e.Name.Local == "c" && column >= 0 {
				shown, err := b.shown(cell, &c)
				shown.Column, c = column, content{}
				if (shown.Text != "" || shown.Unsaved) && (len(row.Cells) == 0 || row.Cells[len(row.Cells)-1].Column < column) {
					row.Cells = append(row.Cells, shown)
				}
				return err
			}
			if e.Name.Local == "row" && len(row.Cells) > 0 {
				if !each(row) {
					return errStop
				}
				row.Cells = nil
			}
		}
		return nil
	})
}

// columnOf returns the column of a reference such as AB12, and -1 without one.
func columnOf(ref string) int {
	n := 0
	for _, c := range []byte(ref) {
		if c < 'A' || c > 'Z' || n > columnsMax {
			break
		}
		n = n*26 + int(c-'A') + 1
	}
	return n - 1
}

// shown returns a cell without its column.
func (b *Book) shown(cell xml.StartElement, c *content) (Cell, error) {
	var s style
	if i, _ := strconv.Atoi(attr(cell, "s")); i >= 0 && i < len(b.styles) {
		s = b.styles[i]
	}
	out := Cell{Text: c.String(), Struck: c.struck || s.struck}
	switch kind := attr(cell, "t"); {
	case c.formula && (out.Text == "" && (kind != "str" || !c.hasValue) || out.Text == "0" && b.stale): // some writers save 0 for each formula
		return Cell{Unsaved: true}, nil
	case out.Text == "" || c.text.Len() > 0:
	case kind == "s":
		i, err := strconv.Atoi(strings.TrimSpace(out.Text))
		if err != nil || i < 0 || i >= len(b.strings) {
			return Cell{}, fmt.Errorf("the text of cell %.10s is missing", attr(cell, "r"))
		}
		out.Text, out.Struck = b.strings[i].text, out.Struck || b.strings[i].struck
	case kind == "b":
		out.Text = strings.ToUpper(strconv.FormatBool(out.Text == "1"))
	case kind == "" || kind == "n":
		out.Text = number(out.Text, s.format)
	}
	return out, nil
}

// dayZero is the day from which workbooks count.
var dayZero = time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)

// number writes a number with all its digits. It follows formats that fill up with zeros or put a
// text before the digits, as those of student numbers do. Dates are written as in ISO 8601.
func number(value, format string) string {
	n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || !(math.Abs(n) < 1e21) {
		return value
	}
	prefix, digits := literal(format)
	whole, decimals, _ := strings.Cut(digits, ".")
	switch small := strings.ToLower(format); {
	case whole != "" && strings.Trim(whole+decimals, "0") == "":
		return prefix + fmt.Sprintf("%0*.*f", len(digits), len(decimals), n)
	case strings.Contains(small, "yy") && n >= 0 && n < 100_000:
		at := dayZero.Add(time.Duration(math.Round(n*24*60*60)) * time.Second)
		if strings.Contains(small, "h") {
			return at.Format(time.DateTime)
		}
		return at.Format(time.DateOnly)
	}
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 15, 64), 64) // the digits that a spreadsheet shows
	return strconv.FormatFloat(n, 'f', -1, 64)
}

// literal cuts a text such as "s" or \s from the start of a number format.
func literal(format string) (text, rest string) {
	if quoted, ok := strings.CutPrefix(format, `"`); ok {
		text, rest, _ = strings.Cut(quoted, `"`)
		return text, rest
	}
	for len(format) > 1 && format[0] == '\\' {
		text, format = text+format[1:2], format[2:]
	}
	return text, format
}
