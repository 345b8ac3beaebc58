package api

import (
	"fmt"
	"strconv"
	"strings"
)

// Budget is how many hours of a resource may be spent in each period.
type Budget struct {
	Resource string `json:"resource,omitempty" doc:"default: cores"`
	Hours    int64  `json:"hours"`
	Per      string `json:"per" doc:"day, week, month, quarter or year, in UTC"`
}

// ParseBudget reads a budget such as 5000h/month.
func ParseBudget(text string) (Budget, error) {
	number, per, _ := strings.Cut(text, "h/")
	hours, err := strconv.ParseInt(number, 10, 64)
	if err != nil || per == "" {
		return Budget{}, FieldError{Field: "budget", Value: text, Want: "core hours in a period, such as 5000h/month"}
	}
	return Budget{Hours: hours, Per: per}, nil
}

// String returns the text that ParseBudget reads.
func (b Budget) String() string { return fmt.Sprintf("%dh/%s", b.Hours, b.Per) }

func (c *checker) budgets(at string, list []Budget) {
	if len(list) > BudgetsMax {
		c.bad(at, strconv.Itoa(len(list)), fmt.Sprintf("at most %d budgets", BudgetsMax))
	}
}
