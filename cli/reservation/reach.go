package reservation

import (
	"fmt"
	"strings"

	"vcn/api"
	"vcn/cli/app"
)

// showRules prints the rules of a closed cluster. If rules were asked for, it also says that a cluster is open.
func showRules(a *app.App, r api.Reservation, asked bool) {
	switch {
	case r.Reach != nil:
		fmt.Fprintf(a.Stdout, "It may reach: %s. It is reached from: %s.\n", rulesText(r.Reach), rulesText(r.ReachFrom))
	case asked:
		fmt.Fprintf(a.Stdout, "%s is open now: it may reach all, and is reached from all.\n", r.Name)
	}
}

func rulesText(rules []string) string {
	if len(rules) == 1 && rules[0] == api.ReachAll {
		return "all (open)"
	}
	return app.OneLine(strings.Join(rules, ", "))
}
