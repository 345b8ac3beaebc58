package people

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"vcn/api"
	"vcn/internal/plaintext"
	"vcn/internal/xlsx"
)

// sheetsMax bounds the sheets of a workbook that are looked at.
const sheetsMax = 100

// sheet is a sheet of a workbook as a text with tabs. Each row has the line of its number.
type sheet struct {
	xlsx.Sheet
	text   string
	hidden int // rows
}

// workbookText returns the text of the sheet with the list: the first visible one that has a header,
// or else the first visible one. The note names the sheets that are left out.
func workbookText(ctx context.Context, b []byte) (text, note string, err error) {
	s, others, err := listSheet(ctx, b)
	switch {
	case ctx.Err() != nil:
		return "", "", context.Cause(ctx)
	case errors.Is(err, xlsx.ErrNoWorkbook):
		return "", "", api.FieldError{Field: "list", Value: "a file of another program", Want: wantText}
	case err != nil:
		return "", "", api.FieldError{Field: "list", Value: "a spreadsheet", Want: fmt.Sprintf("a workbook that can be read, but %.200s. Save the list's sheet as \"CSV UTF-8\"", err)}
	}
	var notes []string
	if len(others) > 0 {
		notes = append(notes, fmt.Sprintf("only the sheet %q is read, and these are left out: %s. To read another one, make it the first", shorten(s.Name), strings.Join(others, ", ")))
	}
	if s.hidden > 0 {
		notes = append(notes, fmt.Sprintf("hidden rows are read like the others; the sheet has %d", s.hidden))
	}
	return norm.NFC.String(plaintext.Visible(s.text)), strings.Join(notes, "; "), nil
}

// listSheet returns the sheet with the list, and the names of the others that are not empty.
func listSheet(ctx context.Context, b []byte) (list sheet, others []string, err error) {
	book, err := xlsx.Open(ctx, b)
	if err != nil {
		return list, nil, err
	}
	if len(book.Sheets) > sheetsMax {
		return list, nil, fmt.Errorf("it has more than %d sheets", sheetsMax)
	}
	var filled []sheet
	for _, s := range book.Sheets {
		head, err := readSheet(ctx, book, s, headerRowsMax)
		if err != nil {
			return list, nil, err
		}
		if head.text != "" {
			filled = append(filled, head)
		}
	}
	i := slices.IndexFunc(filled, func(s sheet) bool { _, ok := findHeader(s.text); return ok && !s.Hidden })
	if i < 0 {
		i = max(0, slices.IndexFunc(filled, func(s sheet) bool { return !s.Hidden }))
	}
	for j, s := range filled {
		if j != i {
			others = append(others, fmt.Sprintf("%q", shorten(s.Name)))
		}
	}
	if len(filled) > 0 {
		list, err = readSheet(ctx, book, filled[i].Sheet, api.SpecSizeMax)
	}
	return list, others, err
}

// readSheet reads at most so many rows of a sheet.
func readSheet(ctx context.Context, book *xlsx.Book, s xlsx.Sheet, rows int) (sheet, error) {
	out := sheet{Sheet: s}
	var b strings.Builder
	line := 1
	err := book.Rows(ctx, s, func(row xlsx.Row) bool {
		b.WriteString(strings.Repeat("\n", max(0, row.Number-line)))
		line = row.Number
		column := 0
		for _, c := range row.Cells {
			b.WriteString(strings.Repeat("\t", c.Column-column) + cellText(c.Text))
			if column = c.Column; b.Len() > api.SpecSizeMax {
				return false
			}
		}
		if row.Hidden {
			out.hidden++
		}
		rows--
		return rows > 0
	})
	if err == nil && b.Len() > api.SpecSizeMax {
		err = fmt.Errorf("the sheet %q has more than %s of text", shorten(s.Name), api.Quantity(api.SpecSizeMax))
	}
	out.text = b.String()
	return out, err
}

// cellText returns a cell as a field on one line.
func cellText(text string) string {
	if strings.Contains(text, ssh2Begin) {
		if keys, faults, err := api.ReadKeys(text); err == nil && len(faults) == 0 {
			text = strings.Join(keys, " ")
		}
	}
	between := " "
	if !isKeyText(text) && strings.Contains(text, ".pub") {
		between = ","
	}
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r < ' ' }), between)
	if strings.HasPrefix(strings.TrimSpace(text), `"`) {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return text
}
