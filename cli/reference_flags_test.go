package cli

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// flagGroups are the groups of flags that the reference prints only once. The texts of the flags come from the named
// command. Another command takes a group if it has all of these flags with the same texts.
var flagGroups = []struct{ title, command, flags string }{
	{"New cluster", "reserve", `admin at-end blueprint boot cpus dedicated device disk disks expose frontend-cpus frontend-disk
		frontend-limits frontend-memory grace home home-quota home-storage keep-address keep-paths key limits memory min-workers
		needs os packages park-for placement project reach reach-from scratch scratch-over share storage title up-to user volume warn`},
	{"Booking", "reserve", "except keep-homes partial repeat wait-for workers"},
	{"Start and end", "reserve", "end latest start zone"},
	{"Changing a cluster", "change", `add-group add-volume at-end cpus disk expose extend for frontend-cpus frontend-disk
		frontend-limits frontend-memory grace home home-quota keep-paths limits memory packages park-for reach reach-from
		remove-volume rolls shape shorten title up-to warn`},
	{"Applying a change", "change", "allow-data-loss dry-run no-wait wait wait-timeout"},
	{"Copies of the homes", "reserve", "home-backups home-backups-keep home-snapshots home-snapshots-keep keep-homes-as"},
	{"Notifications", "reserve", "mail webhook"},
	{"Lists of people", "reserve", "column header users"},
	{"Accounts for members", "reserve", "all-members members"},
	{"Changing accounts", "user add", "dry-run from no-wait series wait wait-timeout"},
	{"Expiry of a volume", "volume create", "expires for"},
	{"Quotas and budgets", "project create", "ahead budget clusters cores devices from longest memory period remove-period storage until"},
	{"Project settings", "project create", "description reach reach-from shares site-backups weight"},
	{"Ranges of pools", "pool add", "public-pool subnets vlans"},
}

const (
	// commonTitle is the heading of the flags that many commands take, and that belong to no group.
	commonTitle = "Single flags"
	// commonCommandsMin is how many commands must share a flag for it to be listed there.
	commonCommandsMin = 5
)

type flagGroup struct {
	title string
	rows  []flagRow
}

// flagIndex holds the flags that the reference prints only once.
type flagIndex struct {
	groups []flagGroup
	common []flagRow // no two have the same name
}

// sharedFlags looks up flagGroups in the command tree, and finds the common flags among the remaining ones.
func sharedFlags(t *testing.T, root *cobra.Command) flagIndex {
	t.Helper()
	byCommand := map[string][]flagRow{}
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for _, s := range commands(c) {
			byCommand[s.CommandPath()] = flagRows(s.LocalFlags())
			walk(s)
		}
	}
	walk(root)

	var index flagIndex
	for _, g := range flagGroups {
		names := strings.Fields(g.flags)
		rows := slices.DeleteFunc(slices.Clone(byCommand["vcnctl "+g.command]), func(r flagRow) bool { return !slices.Contains(names, r.name) })
		if len(rows) != len(names) {
			t.Fatalf("vcnctl %s has only %d of the %d flags of the group %q", g.command, len(rows), len(names), g.title)
		}
		index.groups = append(index.groups, flagGroup{g.title, rows})
	}

	takers, uses := map[string]int{}, map[flagRow]int{}
	for _, rows := range byCommand {
		own, links := index.split(rows)
		for _, link := range links {
			takers[link]++
		}
		for _, row := range own {
			uses[row]++
		}
	}
	for _, g := range index.groups {
		if takers[sectionLink(g.title, g.title)] < 2 {
			t.Errorf("the group %q is not shared by two commands: correct flagGroups", g.title)
		}
	}
	index.common = commonFlags(uses)
	return index
}

// commonFlags returns the most frequent row of each flag name, if enough commands use that row.
func commonFlags(uses map[flagRow]int) []flagRow {
	rows := slices.SortedFunc(maps.Keys(uses), func(a, b flagRow) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(uses[b], uses[a]), cmp.Compare(a.line, b.line))
	})
	rows = slices.CompactFunc(rows, func(a, b flagRow) bool { return a.name == b.name })
	return slices.DeleteFunc(rows, func(r flagRow) bool { return uses[r] < commonCommandsMin })
}

// split divides the flags of a command into the rows of its own table and links to the shared flags.
func (x flagIndex) split(rows []flagRow) (own []flagRow, links []string) {
	rest := slices.Clone(rows)
	for _, g := range x.groups {
		others := slices.DeleteFunc(slices.Clone(rest), func(r flagRow) bool { return slices.Contains(g.rows, r) })
		if len(rest)-len(others) == len(g.rows) {
			rest, links = others, append(links, sectionLink(g.title, g.title))
		}
	}
	for _, row := range rest {
		if slices.Contains(x.common, row) {
			links = append(links, sectionLink("`--"+row.name+"`", commonTitle))
		} else {
			own = append(own, row)
		}
	}
	return own, links
}

func sectionLink(text, title string) string {
	return fmt.Sprintf("[%s](#%s)", text, strings.ReplaceAll(strings.ToLower(title), " ", "-"))
}

func (x flagIndex) write(b *bytes.Buffer) {
	b.WriteString("\n## Shared flags\n\nSeveral commands take each of these groups of flags. The section of a command names the groups that it takes.\n")
	for _, g := range x.groups {
		fmt.Fprintf(b, "\n### %s\n\n", g.title)
		flagTable(b, g.rows)
	}
	fmt.Fprintf(b, "\n### %s\n\nA command takes one of these flags if its section names that flag as shared. If a command has a flag of the same\n"+
		"name in its own table or in a group, the description there applies.\n\n", commonTitle)
	flagTable(b, x.common)
}
