package api

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
)

// Cost is what a booking is charged if it runs to its end and nothing is refunded. It includes the grace and
// parked disks, and no data volume.
type Cost struct {
	CoreHours    float64     `json:"coreHours"`
	CoreHoursMax float64     `json:"coreHoursMax" doc:"if autoscaling adds all its workers for the whole slot"`
	Money        Money       `json:"money,omitempty" doc:"decimal amounts by currency; none without prices"`
	MoneyMax     Money       `json:"moneyMax,omitempty"`
	KeepsHomes   bool        `json:"keepsHomes,omitempty" doc:"the homes stay on a new data volume"`
	HomesPerDay  Money       `json:"homesPerDay,omitempty" doc:"what a data volume of the homes' size costs, by the prices at the end"`
	Budgets      []BudgetUse `json:"budgets,omitempty" doc:"each period that it touches, of the project's budgets and then of its owner's"`
}

// BudgetUse is what a booking takes of one period of a budget. The balance is that before the booking.
type BudgetUse struct {
	Balance
	Uses    float64 `json:"uses" doc:"hours"`
	UsesMax float64 `json:"usesMax" doc:"with autoscaling, which stops when nothing is left"`
}

// periodsShown is how many periods of one budget Lines names.
const periodsShown = 4

// Brief returns the money, or the core hours where there are no prices. It is empty for nil.
func (c *Cost) Brief() string {
	if c == nil {
		return ""
	}
	return cmp.Or(rangeText(c.Money.String(), c.MoneyMax.String()), c.coreHours())
}

func (c *Cost) coreHours() string {
	if c.CoreHours == 1 && c.CoreHoursMax == 1 {
		return "1 core hour"
	}
	return rangeText(hoursText(c.CoreHours), hoursText(c.CoreHoursMax)) + " core hours"
}

// Lines returns sentences for people: the whole cost, and then what it takes of each budget. It is empty for nil.
func (c *Cost) Lines() []string {
	if c == nil {
		return nil
	}
	lines := []string{c.headline()}
	nth := 0
	for i, b := range c.Budgets {
		if nth++; i > 0 && (b.Budget != c.Budgets[i-1].Budget || b.Person != c.Budgets[i-1].Person) {
			nth = 1
		}
		if nth <= periodsShown {
			lines = append(lines, b.sentence())
		} else if nth == periodsShown+1 {
			lines = append(lines, "Later "+b.Per+"s are charged, too.")
		}
	}
	if c.KeepsHomes && len(c.HomesPerDay) > 0 {
		lines = append(lines, "The kept homes also cost "+c.HomesPerDay.String()+" a day, until their volume is deleted.")
	}
	return lines
}

func (c *Cost) headline() string {
	switch {
	case c.CoreHours < 0 && c.CoreHoursMax <= 0:
		if len(c.Money) > 0 {
			return "Saves " + hoursText(-c.CoreHours) + " core hours (" + c.Money.String() + ")."
		}
		return "Saves " + hoursText(-c.CoreHours) + " core hours."
	case len(c.Money)+len(c.MoneyMax) > 0:
		return "Costs " + c.Brief() + " (" + c.coreHours() + ")."
	}
	return "Costs " + c.Brief() + "."
}

func (b BudgetUse) sentence() string {
	whose, period, left := "your project's", b.From.UTC().Format("January 2006"), hoursText(b.Left-b.Uses)
	if b.Person != "" {
		whose = b.Name + "'s own"
	}
	if b.Per != PerMonth {
		period = "the " + b.Per + " from " + b.From.UTC().Format("2 January 2006")
	}
	if b.Uses < 0 && b.UsesMax <= 0 {
		return fmt.Sprintf("Gives %s back to %s %d %s for %s, and leaves %s.", hoursText(-b.Uses), whose, b.Hours, b.Unit(), period, left)
	}
	if b.UsesMax > b.Uses {
		left = "at most " + left
	}
	return fmt.Sprintf("Uses %s of %s %d %s for %s, and leaves %s.", rangeText(hoursText(b.Uses), hoursText(b.UsesMax)), whose, b.Hours, b.Unit(), period, left)
}

func hoursText(hours float64) string {
	return strconv.FormatFloat(math.Round(hours*100)/100, 'f', -1, 64)
}

func rangeText(least, most string) string {
	if least == most {
		return least
	}
	return "from " + cmp.Or(least, "0") + " up to " + cmp.Or(most, "0")
}
