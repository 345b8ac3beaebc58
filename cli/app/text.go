package app

import (
	"fmt"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// Printable drops control characters but line ends from text that others
// wrote, so that it cannot drive the terminal.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && r != '\t' && (r < 0x20 || r >= 0x7f && r < 0xa0) {
			return -1
		}
		return r
	}, s)
}

func ShapeText(n api.NodeShape, devices api.Devices) string {
	return strings.TrimSuffix(wording.Shape(n, api.Quantity.Short)+", "+devices.Text(), ", ")
}

// OneLine is text of others, fit for a line of output.
func OneLine(s string) string { return strings.ReplaceAll(Printable(s), "\n", " ") }

func WhoOpens(web api.App) string {
	if web.Admins {
		return "admins"
	}
	return "everybody"
}

func Dash(s string) string {
	if s == "" {
		return ""
	}
	return ": " + s
}

func Cut(s string, width int) string {
	r := []rune(s)
	if len(r) <= width {
		return s
	}
	return string(r[:width-1]) + "…"
}

// SomeOf names at most a few.
func SomeOf(names []string) string {
	const few = 8
	if len(names) <= few {
		return strings.Join(names, " ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:few], " "), len(names)-few)
}

func FileName(f string) string {
	if f == "-" {
		return "stdin"
	}
	return f
}
