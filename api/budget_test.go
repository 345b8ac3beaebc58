package api

import (
	"strings"
	"testing"
	"time"
)

func TestBudgetIsReadAsItIsWritten(t *testing.T) {
	for text, unit := range map[string]string{"5000h/month": "core hours", "0h/day": "core hours", "memory=20000h/week": "GiB hours of memory",
		"storage=1h/year": "GiB hours of storage", "clusters=720h/quarter": "cluster hours"} {
		if b, err := ParseBudget(text); err != nil || b.String() != text || b.Unit() != unit {
			t.Errorf("%s: read as %s of %s (%v)", text, b, b.Unit(), err)
		}
	}
}

func TestWrongBudgetSaysWhatWouldBeRight(t *testing.T) {
	for text, want := range map[string]string{"": "such as", "5000": "such as", "5000/month": "such as", "1.5h/day": "whole hours", "=5h/day": "such as",
		"5h/fortnight": "day, week", "gpus=5h/day": "cores, memory", "-1h/day": "0 to", "100000000001h/day": "0 to"} {
		if _, err := ParseBudget(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want one with %q", text, err, want)
		}
	}
	twice := []Budget{{Hours: 1, Per: PerDay}, {Hours: 9, Per: PerWeek}, {Resource: BudgetCores, Hours: 2, Per: PerDay}}
	var c checker
	c.budgets("budgets", twice)
	if errs := c.errs; len(errs) != 1 || errs[0].Field != "budgets[2]" {
		t.Errorf("two budgets of cores for a day: %v", errs)
	}
}

func TestBudgetPeriodsAreThoseOfUTC(t *testing.T) {
	sunday := time.Date(2028, 3, 6, 8, 0, 0, 0, time.FixedZone("Tokyo", 9*3600)) // Monday there
	for per, want := range map[string]string{PerDay: "2028-03-05 2028-03-06", PerWeek: "2028-02-28 2028-03-06", PerMonth: "2028-03-01 2028-04-01",
		PerQuarter: "2028-01-01 2028-04-01", PerYear: "2028-01-01 2029-01-01"} {
		from, until := Budget{Per: per}.Period(sunday)
		if got := from.Format(time.DateOnly) + " " + until.Format(time.DateOnly); got != want {
			t.Errorf("%s: %s, want %s", per, got, want)
		}
	}
}
