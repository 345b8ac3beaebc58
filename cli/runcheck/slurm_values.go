package runcheck

import (
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// Each function here returns zero for a value that sets no bound, or that it cannot read.

var (
	sizeShape = lazyregexp.New(`(?i)^(\d{1,7})(?:([KMGT])B?)?$`)
	timeShape = lazyregexp.New(`^(?:(\d{1,4})-)?(\d{1,6})(?::(\d{1,6}))?(?::(\d{1,6}))?$`)
)

// parseCount reads numbers that are small enough to be multiplied.
func parseCount(text string) int {
	n, err := strconv.ParseUint(text, 10, 20)
	if err != nil {
		return 0
	}
	return int(n)
}

// parseMiB reads a size, whose unit is M by default.
func parseMiB(text string) int {
	m := sizeShape.FindStringSubmatch(text)
	if m == nil {
		return 0
	}
	n, _ := strconv.Atoi(m[1])
	switch strings.ToUpper(m[2]) {
	case "K":
		return ceilDiv(n, 1<<10)
	case "G":
		return n << 10
	case "T":
		return n << 20
	}
	return n
}

// parseTime reads M, M:S, H:M:S, D-H, D-H:M and D-H:M:S, and rounds up to minutes.
func parseTime(text string) time.Duration {
	m := timeShape.FindStringSubmatch(text)
	if m == nil {
		return 0
	}
	days, hours, minutes, seconds := m[1], m[2], m[3], m[4]
	if days == "" && seconds == "" {
		hours, minutes, seconds = "", m[2], m[3]
	}
	return time.Duration((parseCount(days)*24+parseCount(hours))*60+parseCount(minutes)+ceilDiv(parseCount(seconds), 60)) * time.Minute
}

// parseNodes reads N, MIN-MAX, MIN-MAX:STEP and lists of numbers.
func parseNodes(text string) (least, most int) {
	text, _, _ = strings.Cut(text, ":")
	for _, field := range strings.FieldsFunc(text, func(r rune) bool { return r == '-' || r == ',' }) {
		n := parseCount(field)
		if n == 0 {
			return 0, 0
		}
		if least == 0 || n < least {
			least = n
		}
		most = max(most, n)
	}
	return least, most
}

// parseGPUs reads the first entry of a list of [TYPE:]COUNT. The type of a GPU is its pool.
func parseGPUs(text string) (pool string, count int) {
	text, _, _ = strings.Cut(text, ",")
	if !isKnown(text) {
		return "", 0
	}
	pool, number, hasBoth := strings.Cut(text, ":")
	switch {
	case hasBoth:
		return strings.ToLower(pool), parseCount(number)
	case api.ValidPoolName(strings.ToLower(text)):
		return strings.ToLower(text), 1
	}
	return "", parseCount(text)
}

// parseGres reads the GPUs in a list of NAME[[:TYPE]:COUNT].
func parseGres(text string) (pool string, count int) {
	for entry := range strings.SplitSeq(text, ",") {
		if entry == "gpu" {
			return "", 1
		}
		if rest, isGPU := strings.CutPrefix(entry, "gpu:"); isGPU {
			return parseGPUs(rest)
		}
	}
	return "", 0
}

func ceilDiv(a, b int) int { return (a + b - 1) / b }
