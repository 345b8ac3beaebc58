package bytesize

import (
	"strings"

	"github.com/docker/go-units"
)

var binaryUnits = []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}

// Text formats a size with at most one decimal, such as "4 GiB" or "5.5 GiB". A negative size counts as 0.
func Text(bytes int64) string {
	text := units.CustomSize("%.1f %s", float64(max(bytes, 0)), units.KiB, binaryUnits)
	return strings.Replace(text, ".0 ", " ", 1)
}

// Compact formats a size for a narrow column, in at most seven characters, such as "1.5KiB" or "100MiB".
func Compact(bytes float64) string {
	if bytes < 0.5 {
		return "0"
	}
	text := units.CustomSize("%.1f%s", bytes, units.KiB, binaryUnits)
	if bytes < units.KiB || len(text) > len("99.9KiB") {
		return units.CustomSize("%.0f%s", bytes, units.KiB, binaryUnits)
	}
	return text
}
