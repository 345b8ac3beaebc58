package api

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The resources of budgets. Memory and storage are counted in GiB hours.
const (
	BudgetCores    = "cores"
	BudgetMemory   = "memory"
	BudgetStorage  = "storage"
	BudgetClusters = "clusters"
)

// The periods of budgets. They begin at midnight in UTC, and a week begins on Monday.
const (
	PerDay     = "day"
	PerWeek    = "week"
	PerMonth   = "month"
	PerQuarter = "quarter"
	PerYear    = "year"
)

// BudgetHoursMax bounds the hours of one budget.
const BudgetHoursMax int64 = 100_000_000_000

var (
	budgetResources = []string{BudgetCores, BudgetMemory, BudgetStorage, BudgetClusters}
	budgetPeriods   = []string{PerDay, PerWeek, PerMonth, PerQuarter, PerYear}
	wantResource    = "one of the resources " + strings.Join(budgetResources, ", ") + ", or a pool such as device:a100"
)

// Budget is how many hours of a resource may be spent in each period.
type Budget struct {
	Resource string `json:"resource,omitempty" doc:"cores, memory, storage, clusters or device:POOL; default: cores"`
	Hours    int64  `json:"hours" doc:"of memory and storage: GiB hours"`
	Per      string `json:"per" doc:"day, week, month, quarter or year, in UTC"`
}

// Balance is what is spent and left of a budget in one period.
type Balance struct {
	Budget
	Person string    `json:"person,omitempty" doc:"id of the member whose budget it is; empty: the project's"`
	Name   string    `json:"name,omitempty" doc:"of that member"`
	From   time.Time `json:"from"`
	Until  time.Time `json:"until"`
	Used   float64   `json:"used" doc:"hours that were charged until now"`
	Booked float64   `json:"booked" doc:"hours that are booked for the rest of the period"`
	Left   float64   `json:"left" doc:"hours; negative after an approval, or if the budget was lowered"`
}

// ParseBudget reads a budget such as 5000h/month, which is of cores, or memory=20000h/week.
func ParseBudget(text string) (Budget, error) {
	var b Budget
	rest := text
	if resource, after, named := strings.Cut(text, "="); named && resource != "" {
		b.Resource, rest = resource, after
	}
	number, per, ok := strings.Cut(strings.NewReplacer("hours", "h", "hour", "h").Replace(rest), "h/")
	hours, err := strconv.ParseInt(strings.TrimSpace(number), 10, 64)
	if err != nil || !ok {
		return Budget{}, FieldError{Field: "budget", Value: text, Want: "whole hours in a period, such as 5000h/month (of cores) or memory=20000h/week"}
	}
	b.Hours, b.Per = hours, per
	var c checker
	if b.validate(&c, "budget"); len(c.errs) > 0 {
		return Budget{}, FieldError{Field: "budget", Value: text, Want: c.errs[0].Want}
	}
	return b, nil
}

// String returns the text that ParseBudget reads.
func (b Budget) String() string {
	text := fmt.Sprintf("%dh/%s", b.Hours, b.Per)
	if b.Of() == BudgetCores {
		return text
	}
	return b.Resource + "=" + text
}

// Of returns the budget's resource.
func (b Budget) Of() string { return cmp.Or(b.Resource, BudgetCores) }

// Pool returns the pool of a budget of devices. It is empty for any other.
func (b Budget) Pool() string {
	if pool, ok := strings.CutPrefix(b.Resource, devicePrefix); ok {
		return pool
	}
	return ""
}

// Unit returns the words after a number of the budget's hours, such as "core hours".
func (b Budget) Unit() string {
	if pool := b.Pool(); pool != "" {
		return "hours of " + pool
	}
	if of := b.Of(); of == BudgetMemory || of == BudgetStorage {
		return "GiB hours of " + of
	}
	return strings.TrimSuffix(b.Of(), "s") + " hours"
}

// Period returns the first instant of the period that has t, and that of the next period.
func (b Budget) Period(t time.Time) (from, until time.Time) {
	t = t.UTC()
	year, month, day := t.Date()
	months, days := 0, 1
	switch b.Per {
	case PerWeek:
		day, days = day-(int(t.Weekday())+6)%7, 7
	case PerMonth:
		day, months, days = 1, 1, 0
	case PerQuarter:
		month, day, months, days = month-(month-1)%3, 1, 3, 0
	case PerYear:
		month, day, months, days = time.January, 1, 12, 0
	}
	from = time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	return from, from.AddDate(0, months, days)
}

func (b Budget) validate(c *checker, at string) {
	if !slices.Contains(budgetResources, b.Of()) && !ValidPoolName(b.Pool()) {
		c.bad(at+".resource", b.Resource, wantResource)
	}
	if b.Hours < 0 || b.Hours > BudgetHoursMax {
		c.bad(at+".hours", strconv.FormatInt(b.Hours, 10), fmt.Sprintf("0 to %d hours", BudgetHoursMax))
	}
	if !slices.Contains(budgetPeriods, b.Per) {
		c.bad(at+".per", b.Per, "one of the periods "+strings.Join(budgetPeriods, ", "))
	}
}

func (c *checker) budgets(at string, list []Budget) {
	if len(list) > BudgetsMax {
		c.bad(at, strconv.Itoa(len(list)), fmt.Sprintf("at most %d budgets", BudgetsMax))
		return
	}
	for i, b := range list {
		field := fmt.Sprintf("%s[%d]", at, i)
		b.validate(c, field)
		if slices.ContainsFunc(list[:i], func(o Budget) bool { return o.Of() == b.Of() && o.Per == b.Per }) {
			c.bad(field, b.String(), "one budget for each resource and period")
		}
	}
}
