package people

import (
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

func TestReadBoundsTheTextOfAWorkbook_NoRace(t *testing.T) {
	long := xlsxtest.Parts{Strings: "<si><t>" + strings.Repeat("a", 30_000) + "</t></si>"}
	for name, rows := range map[string]string{
		"one long string in many cells": strings.Repeat(`<row><c t="s"><v>0</v></c></row>`, 1000),
		"cells at the far edge":         strings.Repeat(`<row><c r="XFD1"><v>1</v></c></row>`, 1000),
	} {
		_, err := Read(xlsxtest.Workbook(t, long, xlsxtest.Sheet{Name: "a", XML: rows}), beside, AccountSizeMax)
		if err == nil || !strings.Contains(err.Error(), "more than 1MiB of text") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
