package people

import (
	"bytes"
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

// headsBytesMax bounds the text of the first rows of all sheets together.
const headsBytesMax = 4 * api.SpecSizeMax

// WorkbookSizeMax bounds the file of a workbook, which may have pictures. Its text is bounded like any list.
const WorkbookSizeMax = 32 * api.MiB

// unsaved stands for a formula without a value. It is a fault only in a column that is used.
const unsaved = "#FORMULA!"

// lineBreak stands for a line break within a cell. It is visible, because people correct the text in the web UI.
const lineBreak = "↵"

// IsWorkbook reports whether a file begins like a workbook.
func IsWorkbook(b []byte) bool { return bytes.HasPrefix(b, []byte("PK\x03\x04")) }

// sheet is a sheet of a workbook as a text with tabs. Each row has the line of its number.
type sheet struct {
	xlsx.Sheet
	text                    string
	size                    int   // of the cells as they were saved, and of the tabs and line feeds between them
	hidden, struck, unsaved []int // rows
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
	tell := func(what string, lines []int) {
		if len(lines) > 0 {
			notes = append(notes, what+": "+someLines(slices.Compact(lines)))
		}
	}
	tell("hidden rows are read like the others", s.hidden)
	tell("cells that are struck through are read like the others", s.struck)
	tell("formulas were saved without their values", s.unsaved)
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
	headsBytes := 0
	for _, s := range book.Sheets {
		head, err := readSheet(ctx, book, s, headerRowsMax)
		if err != nil {
			return list, nil, err
		}
		headsBytes += head.size
		if headsBytes > headsBytesMax {
			return list, nil, fmt.Errorf("the first rows of its sheets have more than %s of text", api.Quantity(headsBytesMax))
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
		lineFeeds := max(0, row.Number-line)
		b.WriteString(strings.Repeat("\n", lineFeeds))
		out.size += lineFeeds
		line = row.Number
		column := 0
		for _, c := range row.Cells {
			if c.Unsaved {
				c.Text, out.unsaved = unsaved, append(out.unsaved, line)
			}
			if c.Struck {
				out.struck = append(out.struck, line)
			}
			tabs := c.Column - column
			out.size += tabs + len(c.Text)
			if out.size > api.SpecSizeMax {
				return false
			}
			b.WriteString(strings.Repeat("\t", tabs) + cellText(c.Text))
			column = c.Column
		}
		if row.Hidden {
			out.hidden = append(out.hidden, line)
		}
		rows--
		return rows > 0
	})
	if err == nil && max(out.size, b.Len()) > api.SpecSizeMax {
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
	between := " " + lineBreak + " "
	if isKeyText(text) {
		between = " "
	} else if strings.Contains(text, ".pub") {
		between = ","
	}
	text = strings.ReplaceAll(strings.TrimSpace(text), "\t", " ")
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r < ' ' }), between)
	if strings.HasPrefix(strings.TrimSpace(text), `"`) {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return text
}
