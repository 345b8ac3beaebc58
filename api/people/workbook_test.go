package people

import (
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"vcn/internal/xlsx/xlsxtest"
)

func TestReadTakesTheSheetWithTheList(t *testing.T) {
	file := xlsxtest.Workbook(t, xlsxtest.Parts{},
		xlsxtest.Sheet{Name: "Read me", XML: xlsxtest.Row(1, "Fill in the next sheet")},
		xlsxtest.Sheet{Name: "Old", Hidden: true, XML: xlsxtest.Row(1, "Name") + xlsxtest.Row(2, "Bo")},
		xlsxtest.Sheet{Name: "7b", XML: xlsxtest.Row(1, "Class 7b") + xlsxtest.Row(3, "", "Name", "Your\nkey") + xlsxtest.Row(4, "", "Lind, Mara", key1+"\n"+key2) +
			xlsxtest.Row(7, "", `"Tunde" Oke`) + xlsxtest.Row(9, "", "Total")},
		xlsxtest.Sheet{Name: "Empty"})
	l := read(t, string(file))
	if got := outcome(l); got != "mara-lind** tunde-oke -1 -9" || l.People[1].Line != 7 {
		t.Errorf("got %s of %+v", got, l.People)
	}
	if len(l.Notes) != 1 || !strings.Contains(l.Notes[0], `only the sheet "7b" is read, and these are left out: "Read me", "Old".`) {
		t.Errorf("got notes %q", l.Notes)
	}
}

func TestHostileWorkbooksAreRefusedWithinBounds_Slow(t *testing.T) {
	const (
		uploadBytesMax    = 2 << 20   // of the web UI
		allocatedBytesMax = 200 << 20 // includes garbage
		sharedCell        = `<c t="s"><v>0</v></c>`
	)
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	repeat := strings.Repeat
	shared := func(text string) xlsxtest.Parts { return xlsxtest.Parts{Strings: "<si><t>" + text + "</t></si>"} }
	for name, c := range map[string]struct {
		parts  xlsxtest.Parts
		rows   string
		copies int // further sheets with the same rows
		want   string
	}{
		"a zip bomb":                    {rows: repeat("<a/>"+repeat(" ", 100_000), 200), want: "unpacks to more than 16 MiB"},
		"a cell in the last corner":     {rows: `<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>`, want: "more than 1MiB of text"},
		"cells at the far edge":         {rows: repeat(`<row><c r="XFD1"><v>1</v></c></row>`, 1000), want: "more than 1MiB of text"},
		"a far row in many sheets":      {rows: `<row r="1000000"><c><v>1</v></c></row>`, copies: 99, want: "more than 4MiB of text"},
		"a huge shared string":          {parts: shared(repeat("a", 1<<20)), want: "more than 256 KiB"},
		"one long string in many cells": {parts: shared(repeat("a", 30_000)), rows: "<row>" + repeat(sharedCell, 16_000) + "</row>", want: "more than 1MiB of text"},
		"a string of tabs in many rows": {parts: shared(repeat("\t", 200_000)), rows: repeat("<row>"+sharedCell+"</row>", 10_000), want: "more than 1MiB of text"},
		"many shared strings":           {parts: xlsxtest.Parts{Strings: repeat("<si/>", 600_000)}, want: "more than 500000 texts and styles"},
		"many styles":                   {parts: xlsxtest.Parts{Styles: "<cellXfs>" + repeat("<xf/>", 600_000)}, want: "more than 500000 texts and styles"},
		"many attributes":               {rows: "<row " + repeat(`a="" `, 200_000) + "/>", want: "more than 256 KiB"},
		"deep XML":                      {rows: repeat("<a>", 100_000), want: "more than 100 levels deep"},
	} {
		file := xlsxtest.Workbook(t, c.parts, slices.Repeat([]xlsxtest.Sheet{{Name: "a", XML: c.rows}}, 1+c.copies)...)
		if len(file) > uploadBytesMax {
			t.Fatalf("%s: the file has %d bytes, so nobody could upload it", name, len(file))
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := new(Known).Read(t.Context(), file, beside, AccountSizeMax)
		runtime.ReadMemStats(&after)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		allocated := after.TotalAlloc - before.TotalAlloc
		t.Logf("%s: %d MiB", name, allocated>>20)
		if allocated > allocatedBytesMax {
			t.Errorf("%s: allocated %d MiB, want at most %d", name, allocated>>20, allocatedBytesMax>>20)
		}
	}
	if files, err := os.ReadDir(temporary); err != nil || len(files) > 0 {
		t.Errorf("temporary files: %v, %v", files, err)
	}
}

func TestTwoNamesInOneCellAreRefused(t *testing.T) {
	for name, rows := range map[string]string{
		"below a header":   xlsxtest.Row(1, "Name", "Mail") + xlsxtest.Row(2, "Anna Berg\nBen Roth", "anna@uni.example"),
		"without a header": xlsxtest.Row(1, "Mara Lind") + xlsxtest.Row(2, "Anna Berg\nBen Roth"),
	} {
		file := xlsxtest.Workbook(t, xlsxtest.Parts{}, xlsxtest.Sheet{Name: "7b", XML: rows})
		l, err := Known{Links: true}.Read(t.Context(), file, os.DirFS(t.TempDir()), AccountSizeMax)
		if err == nil || !strings.Contains(err.Error(), "line 2") || !strings.Contains(err.Error(), "several lines") {
			t.Errorf("%s: got %+v and %v", name, l.People, err)
		}
	}
}
