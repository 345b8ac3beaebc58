// Package xlsx reads the cells of a workbook in Office Open XML as texts.
//
//	zip ──▶ workbook.xml: the sheets ──▶ [Book.Rows]: shared strings, number formats, cells
//
// The file may be a stranger's. All parts together unpack to at most [UnpackedBytesMax], and the
// reader keeps no tree of them and writes no files. Formulas are not computed: a cell has the value
// that was saved.
//
// Decisions: docs/design/access.md.
package xlsx
