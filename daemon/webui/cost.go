package webui

import (
	"cmp"
	"context"
	"math"
	"slices"

	"vcn/api"
	"vcn/api/client"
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
	out := &costView{Headline: "Costs " + number(c.CoreHours) + " core hours", Money: money(c.Money)}
	switch hours := number(math.Abs(c.CoreHours)); {
	case c.CoreHours < 0:
		out.Headline = "Saves " + hours + " core hours"
	case hours == "1":
		out.Headline = "Costs 1 core hour"
	}
	if c.CoreHoursMax > max(c.CoreHours, 0) {
		out.Headline += ", up to " + number(c.CoreHoursMax) + " with jobs"
		if most := money(c.MoneyMax); most != out.Money {
			out.Money = cmp.Or(out.Money, "0") + ", up to " + most
		}
	}
	if c.KeepsHomes {
		out.Homes = money(c.HomesPerDay)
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

// briefCost writes the money of a cost, or its core hours where there are no prices. It returns "" for nil.
func briefCost(c *api.Cost) string {
	if c == nil {
		return ""
	}
	least, most, unit := money(c.Money), money(c.MoneyMax), ""
	if least+most == "" {
		least, most, unit = number(c.CoreHours), number(c.CoreHoursMax), " core hours"
	}
	switch {
	case least != most:
		return "from " + cmp.Or(least, "0") + " up to " + cmp.Or(most, "0") + unit
	case least == "1":
		return "1 core hour"
	}
	return least + unit
}

// After returns the hours that are left afterwards.
func (b budgetBar) After() float64 { return b.Left - b.Uses }

// Spent returns the hours that are used or booked afterwards.
func (b budgetBar) Spent() float64 { return float64(b.Hours) - b.After() }

// Low reports whether the booking leaves little of the budget.
func (b budgetBar) Low() bool { return b.Uses > 0 && b.After() < lowBudgetShare*float64(b.Hours) }

// Period names the period.
func (b budgetBar) Period() string {
	if b.Per == api.PerMonth {
		return b.From.UTC().Format("January 2006")
	}
	return "the " + b.Per + " from " + b.From.UTC().Format("2 January 2006")
}

// costOfCluster returns what a cluster was charged, and will be if it runs to its end. It is empty if that is nothing, or
// cannot be had.
func costOfCluster(ctx context.Context, v *visit, c api.Reservation) string {
	found, _, _ := v.FindReservations(ctx, client.Find{Project: c.Project, Search: c.ID, All: true, Brief: true})
	if len(found) != 1 || found[0].CoreHours == 0 {
		return ""
	}
	hours := briefCost(&api.Cost{CoreHours: found[0].CoreHours, CoreHoursMax: found[0].CoreHours})
	if price := money(found[0].Money); price != "" {
		return price + " (" + hours + ")"
	}
	return hours
}
