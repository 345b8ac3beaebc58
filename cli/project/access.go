package project

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
)

const accessLong = `--reach and --reach-from close the project's clusters, also those that run. --shares grants
directories of the site. Each of these flags replaces its whole list. A cluster that does not
run loses a share that is taken back; one that runs must be parked or released first.

Projects that compete for extra workers share them in proportion to their --weight.

`

// accessFlags make the rules, grants and weight of a project. A list stays nil if its flag is not given.
func accessFlags(fl *pflag.FlagSet, to *api.ProjectSpec) {
	app.ReachFlags(fl, &to.Reach, &to.ReachFrom, "its clusters")
	fl.Var((*app.ListValue)(&to.Shares), "shares", "all shares that its clusters may read, with commas, or none")
	fl.StringVar(&to.SiteBackups, "site-backups", "", "whether the site's default schedule backs up its data: on or off")
	fl.Func("weight", "its weight, a whole `number`, among projects that compete for extra workers; a new project has 1", func(text string) error {
		weight, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("a whole number from 1 to %d", api.WeightMax)
		}
		to.Weight = &weight
		return nil
	})
}

// withAccess returns a project with the rules, grants and weight of the flags.
func withAccess(flags, p api.ProjectSpec) api.ProjectSpec {
	p.Reach, p.ReachFrom, p.Shares = flags.Reach, flags.ReachFrom, flags.Shares
	p.SiteBackups, p.Weight = flags.SiteBackups, flags.Weight
	if slices.Equal(p.Shares, []string{"none"}) {
		p.Shares = []string{}
	}
	return p
}
