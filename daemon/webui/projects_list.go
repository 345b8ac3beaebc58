package webui

import (
	"strconv"

	"vcn/api"
)

func projectTable() *listTable[projectUse] {
	return &listTable[projectUse]{Path: "/projects", Noun: "project", SearchHint: "Name, description or manager", defaultSort: "-hours",
		searched: func(p projectUse) []string { return append(p.Managers(), p.Name, p.Description) },
		Columns: []tableColumn[projectUse]{
			textColumn("name", "Project", func(p projectUse) string { return p.Name }),
			numberColumn("members", "Members", func(p projectUse) int { return len(p.Members) }),
			numberColumn("running", "Running", func(p projectUse) int { return p.Running }),
			numberColumn("cores", "Cores now", func(p projectUse) int64 { return p.Cores().Now }),
			numberColumn("hours", "Core hours", func(p projectUse) int64 { return p.ChargedSeconds }),
			numberColumn("cost", "Cost", func(p projectUse) float64 { return roughAmount(p.Cost) }),
			numberColumn("budget", "Budget used", projectUse.budgetShare),
		}}
}

// Cores returns what the project holds of its quota of cores.
func (p projectUse) Cores() api.Held {
	for _, h := range p.Held {
		if h.Resource == api.BudgetCores {
			return h
		}
	}
	return api.Held{}
}

// budgetShare returns the largest share that is used or booked of one of the project's budgets.
func (p projectUse) budgetShare() (share float64) {
	for _, b := range p.OwnBalances() {
		share = max(share, (b.Used+b.Booked)/float64(max(b.Hours, 1)))
	}
	return share
}

// roughAmount adds the amounts of all currencies. That is good enough for an order.
func roughAmount(m api.Money) (total float64) {
	for _, text := range m {
		amount, _ := strconv.ParseFloat(text, 64) // the API writes decimals
		total += amount
	}
	return total
}
