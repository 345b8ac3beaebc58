package webui

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"vcn/api"
)

// costView is an api.Cost as the pages show it: one line, and a bar for each budget.
type costView struct {
	Headline, Money, Homes string
	Budgets                []budgetBar
}

// budgetBar is the period of a budget in which least is left afterwards.
type budgetBar struct {
	api.BudgetUse
	Periods int // that the booking touches
}

func costViewOf(c *api.Cost) *costView {
	if c == nil {
		return nil
	}
	out := &costView{Headline: "Costs " + roundHours(c.CoreHours) + " core hours", Money: c.Money.String()}
	switch hours := roundHours(math.Abs(c.CoreHours)); {
	case c.CoreHours < 0:
		out.Headline = "Saves " + hours + " core hours"
	case hours == "1":
		out.Headline = "Costs 1 core hour"
	}
	if c.CoreHoursMax > max(c.CoreHours, 0) {
		out.Headline += ", up to " + roundHours(c.CoreHoursMax) + " with jobs"
		if most := c.MoneyMax.String(); most != out.Money {
			out.Money = cmp.Or(out.Money, "0") + ", up to " + most
		}
	}
	if c.KeepsHomes {
		out.Homes = c.HomesPerDay.String()
	}
	for _, use := range c.Budgets {
		i := slices.IndexFunc(out.Budgets, func(b budgetBar) bool { return b.Budget == use.Budget && b.Person == use.Person })
		if i < 0 {
			out.Budgets = append(out.Budgets, budgetBar{use, 1})
			continue
		}
		bar := &out.Budgets[i]
		bar.Periods++
		if use.Left-use.Uses < bar.After() {
			bar.BudgetUse = use
		}
	}
	return out
}

// After returns the hours that are left afterwards.
func (b budgetBar) After() float64 { return b.Left - b.Uses }

// Low reports whether the booking leaves little of the budget.
func (b budgetBar) Low() bool { return b.Uses > 0 && b.After() < lowBudgetShare*float64(b.Hours) }

// Period names the period.
func (b budgetBar) Period() string {
	if b.Per == api.PerMonth {
		return b.From.UTC().Format("January 2006")
	}
	return "the " + b.Per + " from " + b.From.UTC().Format("2 January 2006")
}

// roundHours keeps one decimal, because nobody plans with less.
func roundHours(hours float64) string {
	return strconv.FormatFloat(math.Round(hours*10)/10+0, 'f', -1, 64)
}
