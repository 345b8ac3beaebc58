package api

import (
	"strconv"
	"strings"
	"time"
)

// Bounds of the policies for clusters that run all year.
const (
	ExtraForMin    = 10 * time.Minute
	ExtraForMax    = year
	KeepFreeMax    = 90 // percent
	PatchWithinMin = 10 * time.Minute
	PatchWithinMax = year
)

// ParsePercent reads a whole percentage such as "10%". The sign may be left out.
func ParsePercent(text string) (int, error) {
	return strconv.Atoi(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(text), "%")))
}

// FormatPercent is the inverse of ParsePercent.
func FormatPercent(percent int) string { return strconv.Itoa(percent) + "%" }

func (c *checker) standingPolicies(p Policy) {
	c.lengthOrZero("extraFor", p.ExtraFor, ExtraForMin, ExtraForMax, "10m to 1y, such as 2d; or 0s: no bound")
	c.lengthOrZero("patchWithin", p.PatchWithin, PatchWithinMin, PatchWithinMax, "10m to 1y, such as 14d; or 0s: never")
	if p.KeepFree == "" {
		return
	}
	percent, err := ParsePercent(p.KeepFree)
	if inRange := percent >= 0 && percent <= KeepFreeMax; err != nil || !inRange {
		c.bad("keepFree", p.KeepFree, "a whole percentage from 0% to 90%, such as 10%")
	}
}

// lengthOrZero checks a length of time that may be left out, and that 0s switches off.
func (c *checker) lengthOrZero(field, text string, least, most time.Duration, want string) {
	if text == "" {
		return
	}
	d, err := ParseDuration(text)
	if inRange := d >= least && d <= most; err != nil || !inRange && d != 0 {
		c.bad(field, text, want)
	}
}
