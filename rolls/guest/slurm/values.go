package slurm

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ParseTime reads a Unix time. Any word, such as N/A, is the zero time.
func ParseTime(text string) time.Time {
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

// ParseMinutes reads [[DAYS-]HOURS:]MINUTES:SECONDS. Any word, such as UNLIMITED, is 0.
func ParseMinutes(text string) int {
	parts := strings.Split(strings.Replace(text, "-", ":", 1), ":")
	slices.Reverse(parts)
	sum := 0
	for i, unit := range []int{0, 1, 60, 24 * 60}[:min(len(parts), 4)] {
		count, _ := strconv.Atoi(parts[i])
		sum += count * unit
	}
	return sum
}

// ParseMiB reads a size such as 800, 800M or 1.50G. Any word is 0.
func ParseMiB(text string) int {
	digits := strings.TrimRight(text, "MGTP")
	size, _ := strconv.ParseFloat(digits, 64)
	return int(math.Round(size * math.Pow(1024, float64(max(strings.Index("MGTP", text[len(digits):]), 0)))))
}

// ParseTRES reads a list of trackable resources, such as cpu=2,mem=1.50G,node=1. Memory is in MiB.
func ParseTRES(text string) map[string]int {
	amounts := map[string]int{}
	for one := range strings.SplitSeq(text, ",") {
		if name, amount, ok := strings.Cut(one, "="); ok {
			amounts[name] = ParseMiB(amount)
		}
	}
	return amounts
}
