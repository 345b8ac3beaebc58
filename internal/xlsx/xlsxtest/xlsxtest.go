package xlsxtest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"html"
	"io"
	"path"
	"strings"
	"testing"
)

// Sheet is a sheet with the XML of its rows.
type Sheet struct {
	Name   string
	Hidden bool
	XML    string
}

// Parts has the XML inside the shared strings and inside the styles.
type Parts struct {
	Strings, Styles string
	Workbook        string // XML after the list of sheets
	Folder          string // of the parts; default: xl
}

// Row returns the XML of a row of inline strings. Empty cells are left out.
func Row(number int, cells ...string) string {
	var b strings.Builder
	for i, c := range cells {
		if c != "" {
			fmt.Fprintf(&b, `<c r="%c%d" t="inlineStr"><is><t>%s</t></is></c>`, 'A'+i, number, html.EscapeString(c))
		}
	}
	return fmt.Sprintf(`<row r="%d">%s</row>`, number, b.String())
}

// Workbook returns the bytes of a workbook.
func Workbook(t testing.TB, p Parts, sheets ...Sheet) []byte {
	t.Helper()
	var file bytes.Buffer
	z := zip.NewWriter(&file)
	folder := cmp.Or(p.Folder, "xl")
	put := func(name, root, inside string) {
		w, err := z.Create(path.Join(folder, name))
		if err == nil {
			_, err = io.WriteString(w, `<?xml version="1.0" encoding="UTF-8"?><`+root+">"+inside+"</"+root+">")
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	const relation = `<Relationship Id="%s" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/%s" Target="%s"/>`
	tabs, relations := "", fmt.Sprintf(relation, "a", "sharedStrings", "sharedStrings.xml")+fmt.Sprintf(relation, "b", "styles", path.Join("/", folder, "styles.xml"))
	for i, s := range sheets {
		part := fmt.Sprintf("worksheets/sheet%d.xml", len(sheets)-i) // the names of parts say nothing of the order
		state := map[bool]string{true: "hidden", false: "visible"}[s.Hidden]
		tabs += fmt.Sprintf(`<sheet name="%s" sheetId="%d" state="%s" r:id="r%[2]d"/>`, s.Name, i, state)
		relations += fmt.Sprintf(relation, fmt.Sprint("r", i), "worksheet", part)
		put(part, "worksheet", "<sheetData>"+s.XML+"</sheetData>")
	}
	put("workbook.xml", "workbook", "<sheets>"+tabs+"</sheets>"+p.Workbook)
	put("../_rels/.rels", "Relationships", fmt.Sprintf(relation, "a", "officeDocument", folder+"/workbook.xml"))
	put("_rels/workbook.xml.rels", "Relationships", relations)
	put("sharedStrings.xml", "sst", p.Strings)
	put("styles.xml", "styleSheet", p.Styles)
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}
