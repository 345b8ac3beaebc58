package app

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// A word of another tool is never run in place of one of ours: the same word deletes different things in each of them.
// It gets a proposal that says what the command does.

// synonyms are verbs that mean the same. Of each row a group proposes the first one that it has.
var synonyms = [][]string{
	{"list", "ls", "get", "ps", "status"},
	{"show", "get", "describe", "info", "inspect", "status"},
	{"create", "add", "new"},
	{"change", "set", "edit", "update", "modify", "patch"},
	{"delete", "remove", "release", "revoke", "forget", "withdraw", "cancel", "rm", "del", "destroy", "terminate", "kill"},
}

// guesses has the words that mean more than a synonym says, and the commands that they may mean.
var guesses = []struct {
	group, words string
	commands     []string
}{
	{"", "cancel scancel kill", []string{"release", "job cancel", "series cancel"}},
	{"", "stop pause suspend shutdown", []string{"park", "release", "node stop"}},
	{"", "create new add launch init book up", []string{"reserve"}},
	{"", "start", []string{"reserve", "resume", "node start"}},
	{"", "salloc", []string{"reserve"}},
	{"", "submit sbatch srun", []string{"run", "ssh"}},
	{"", "queue squeue", []string{"job list", "list"}},
	{"", "sinfo", []string{"calendar", "node list"}},
	{"", "sacct cost", []string{"usage"}},
	{"", "scontrol", []string{"show", "change"}},
	{"", "log logs", []string{"events", "job output", "node console"}},
	{"", "exec shell attach port-forward", []string{"ssh"}},
	{"", "console", []string{"node console"}},
	{"", "restart reboot", []string{"node restart"}},
	{"", "scale resize", []string{"grow", "shrink", "change"}},
	{"", "rename", []string{"change"}},
	{"", "copy scp file push pull", []string{"cp"}},
	{"", "wait", []string{"watch"}},
	{"", "config remote", []string{"context"}},
	{"", "quota", []string{"project show"}},
	{"", "drain", []string{"host drain"}},
	{"", "cordon", []string{"host cordon"}},
	{"", "uncordon", []string{"host uncordon"}},
	{"job", "log logs", []string{"job output"}},
	{"job", "stop", []string{"job cancel"}},
	{"job", "submit run create", []string{"job start", "run"}},
	{"node", "log logs", []string{"node console"}},
	{"node", "reboot", []string{"node restart"}},
	{"node", "add create", []string{"grow"}},
	{"node", "delete remove rm drain", []string{"shrink"}},
	{"node", "ssh exec shell", []string{"ssh"}},
	{"host", "add create", []string{"host install"}},
	{"host", "restart", []string{"host reboot"}},
	{"image", "add create", []string{"image build", "image import"}},
	{"project", "switch use select", []string{"context use"}},
	{"series", "create new", []string{"reserve", "series add"}},
	{"volume", "copy cp", []string{"volume clone"}},
	{"volume", "attach detach mount", []string{"change"}},
}

// clusterWords name what the commands at the top work on.
var clusterWords = strings.Fields("cluster reservation instance vm pod deployment")

// UnknownCommand refuses the words after a command that has only sub-commands, and proposes what they may mean.
func UnknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	detail := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	if meant := guessCommands(cmd, args); len(meant) > 0 {
		return Usage(detail, "Did you mean:"+proposals(meant))
	}
	for distance := 1; distance <= 2; distance++ {
		cmd.SuggestionsMinimumDistance = distance
		if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
			slices.Sort(near)
			detail += "; did you mean " + strings.Join(near, " or ") + "?"
			break
		}
	}
	return Usage(detail, "Try: "+cmd.CommandPath()+" --help")
}

// NoArgsBut is for a command without arguments that other tools give a name or a kind. instead is the command that takes a name.
func NoArgsBut(instead string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		meant := commandsOnKind(cmd.Root(), cmd.Name(), args[0])
		if len(meant) == 0 {
			meant = commandsAt(cmd.Root(), instead)
		}
		return Usage(wrongCount(cmd, "no arguments", args), "Did you mean:"+proposals(meant))
	}
}

// guessCommands returns the commands that some words may mean.
func guessCommands(cmd *cobra.Command, args []string) []*cobra.Command {
	if cmd.HasParent() {
		return commandsOfVerb(cmd, args[0])
	}
	if isClusterWord(args[0]) { // cluster list
		verb := "list"
		if len(args) > 1 {
			verb = args[1]
		}
		return commandsOfVerb(cmd, verb)
	}
	if len(args) > 1 { // delete volume data
		if meant := commandsOnKind(cmd, args[0], args[1]); len(meant) > 0 {
			return meant
		}
	}
	return commandsOfVerb(cmd, args[0])
}

func isClusterWord(word string) bool {
	return slices.Contains(clusterWords, strings.TrimSuffix(word, "s"))
}

// commandsOnKind returns the commands for a verb and a kind of object, in the order in which kubectl takes them.
func commandsOnKind(root *cobra.Command, verb, kind string) []*cobra.Command {
	if isClusterWord(kind) {
		return commandsOfVerb(root, verb)
	}
	for _, group := range commandsAt(root, kind, strings.TrimSuffix(kind, "s")) {
		if group.HasSubCommands() {
			return commandsOfVerb(group, verb)
		}
	}
	return nil
}

// commandsOfVerb returns the commands that a word may mean in a group.
func commandsOfVerb(group *cobra.Command, verb string) (meant []*cobra.Command) {
	if own := commandsAt(group, verb); len(own) > 0 {
		return own
	}
	name := strings.TrimSpace(strings.TrimPrefix(group.CommandPath(), group.Root().Name()))
	for _, g := range guesses {
		if g.group == name && slices.Contains(strings.Fields(g.words), verb) {
			return commandsAt(group.Root(), g.commands...)
		}
	}
	for _, verbs := range synonyms {
		if found := commandsAt(group, verbs...); len(found) > 0 && slices.Contains(verbs, verb) {
			meant = append(meant, found[0])
		}
	}
	return meant
}

// commandsAt returns those of some commands below a group that exist. Each is named by its words.
func commandsAt(group *cobra.Command, paths ...string) (found []*cobra.Command) {
	for _, path := range paths {
		c, rest, err := group.Find(strings.Fields(path))
		if err == nil && len(rest) == 0 && c != group {
			found = append(found, c)
		}
	}
	return found
}

// proposals returns a line for each command, with its arguments and what it does.
func proposals(commands []*cobra.Command) string {
	width, lines := 0, make([]string, len(commands))
	for i, c := range commands {
		lines[i] = c.Parent().CommandPath() + " " + c.Use
		width = max(width, len(lines[i]))
	}
	var b strings.Builder
	for i, c := range commands {
		fmt.Fprintf(&b, "\n  %-*s  # %s", width, lines[i], c.Short)
	}
	return b.String()
}
