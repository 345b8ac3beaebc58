package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// completeFlags lets the shell complete --project, --rolls and --at-end, of a command and of those below it.
func completeFlags(a *app.App, c *cobra.Command) {
	atEnd := cobra.FixedCompletions([]string{api.EndRelease, api.EndPark}, cobra.ShellCompDirectiveNoFileComp)
	for name, complete := range map[string]cobra.CompletionFunc{"project": completeProject(a), "rolls": completeRolls(a), "at-end": atEnd} {
		if c.Flags().Lookup(name) != nil || c.PersistentFlags().Lookup(name) != nil {
			_ = c.RegisterFlagCompletionFunc(name, complete) // a command's own function stays
		}
	}
	for _, sub := range c.Commands() {
		completeFlags(a, sub)
	}
}

func completeProject(a *app.App) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		return app.Complete(a, (*client.Client).ListProjects, func(p api.Project) string { return p.Name })(c, nil, typed)
	}
}

// completeRolls completes the last name of a list with commas.
func completeRolls(a *app.App) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, typed string) (lists []string, _ cobra.ShellCompDirective) {
		names, directive := app.Complete(a, (*client.Client).ListRolls, func(r api.Roll) string { return r.Name })(c, nil, typed)
		earlier := typed[:strings.LastIndexByte(typed, ',')+1]
		for _, name := range slices.Compact(names) {
			if strings.HasPrefix(earlier+name, typed) && !slices.Contains(strings.Split(earlier, ","), name) {
				lists = append(lists, earlier+name)
			}
		}
		return lists, directive | cobra.ShellCompDirectiveNoSpace
	}
}
