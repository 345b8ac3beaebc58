package xlsx

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"vcn/internal/xlsx/xlsxtest"
)

// cells writes the cells of a workbook's first sheet as "row.column=text".
func cells(ctx context.Context, file []byte) (string, error) {
	b, err := Open(ctx, file)
	if err != nil || len(b.Sheets) == 0 {
		return "", err
	}
	var out []string
	err = b.Rows(ctx, b.Sheets[0], func(r Row) bool {
		for _, c := range r.Cells {
			out = append(out, fmt.Sprintf("%d.%d=%s", r.Number, c.Column, c.Text))
		}
		return len(out) < 1000
	})
	return strings.Join(out, " "), err
}

var parts = xlsxtest.Parts{
	Strings: `<si><t>a</t></si><si/><si><r><t>Ma</t></r><r><rPr><b/></rPr><t>ra</t></r><rPh><t>マラ</t></rPh></si><si><t>x_x000D_y</t></si>`,
	Styles: `<numFmts><numFmt numFmtId="164" formatCode="000000"/><numFmt numFmtId="165" formatCode="&quot;s&quot;0000"/></numFmts>` +
		`<cellStyleXfs><xf numFmtId="164"/></cellStyleXfs><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="22"/></cellXfs>`,
}

func TestCellsAreWhatPeopleSee(t *testing.T) {
	for rows, want := range map[string]string{
		`<row r="2"><c r="B2" t="s"><v>2</v></c><c r="C2" t="s"><v>1</v></c><c r="AA2" t="s"><v>3</v></c></row>`:       "2.1=Mara 2.26=x\ry",
		`<row><c t="inlineStr"><is><t>a &amp; b</t></is></c><c/><c t="b"><v>1</v></c></row><row><c><v>1</v></c></row>`: "1.0=a & b 1.2=TRUE 2.0=1",
		`<row><c><v>1.23456789012E+11</v></c><c><v>4711.0</v></c><c><v>0.30000000000000004</v></c></row>`:              "1.0=123456789012 1.1=4711 1.2=0.3",
		`<row><c s="1"><v>4711</v></c><c s="2"><v>17</v></c><c s="3"><v>47757.375</v></c></row>`:                       "1.0=004711 1.1=s0017 1.2=2030-10-01 09:00:00",
		`<x:row><x:c t="str"><x:f>LOWER(B1)</x:f><x:v>mlind</x:v></x:c><x:c t="e"><x:v>#N/A</x:v></x:c></x:row>`:       "1.0=mlind 1.1=#N/A",
	} {
		if got, err := cells(t.Context(), xlsxtest.Workbook(t, parts, xlsxtest.Sheet{XML: rows}, xlsxtest.Sheet{})); err != nil || got != want {
			t.Errorf("%s\ngives %q, %v, want %q", rows, got, err, want)
		}
	}
}

func TestDamagedWorkbooksAreRefused(t *testing.T) {
	for rows, want := range map[string]string{
		`<row><c r="A1" t="s"><v>9</v></c></row>`:         "the text of cell A1 is missing",
		`<row r="9999999999"/>`:                           "beyond the edge",
		`<row><c r="ZZZZZZZZZZZZZZZ1"><v>1</v></c></row>`: "beyond the edge",
		`<row><c><v>&bomb;</v></c></row>`:                 "syntax error",
	} {
		if _, err := cells(t.Context(), xlsxtest.Workbook(t, parts, xlsxtest.Sheet{XML: rows})); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50s: got %v, want %s", rows, err, want)
		}
	}
}

func TestReadingEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := cells(ctx, xlsxtest.Workbook(t, parts)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func FuzzRows(f *testing.F) {
	f.Add(xlsxtest.Row(1, "a", "", "b"), parts.Strings, parts.Styles)
	f.Fuzz(func(t *testing.T, rows, shared, styles string) {
		b, err := Open(t.Context(), xlsxtest.Workbook(t, xlsxtest.Parts{Strings: shared, Styles: styles}, xlsxtest.Sheet{XML: rows}))
		if err != nil {
			return
		}
		_ = b.Rows(t.Context(), b.Sheets[0], func(r Row) bool { // it may refuse the rest
			for i, c := range r.Cells {
				if c.Column < 0 || c.Column >= columnsMax || i > 0 && c.Column <= r.Cells[i-1].Column {
					t.Fatalf("the cells are %+v", r.Cells)
				}
			}
			return true
		})
	})
}
