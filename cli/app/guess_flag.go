package app

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/internal/spelling"
)

// flagGuesses has the flags of Slurm, Incus and kubectl, and ours for them. A letter is a short flag. Theirs are not taken,
// because their values have other units: --time 30 is minutes, and --mem 4000 is megabytes. A value is only named, so that nobody
// copies an amount that they did not ask for.
var flagGuesses = []struct{ theirs, ours, value string }{
	{"nodes node N n ntasks replicas count", "workers", "COUNT"},
	{"time t walltime duration length hours", "for", "LENGTH"},
	{"mem ram mem-per-cpu", "memory", "SIZE"},
	{"cpu cores c cpus-per-task vcpus", "cpus", "COUNT"},
	{"cpu cpus", "cores", "COUNT"},
	{"gpus gpu G gres gpus-per-node devices", "device", "POOL=COUNT"},
	{"gpus gpu G gres device", "devices", "POOL=COUNT"},
	{"gpu G gres device devices", "gpus", "COUNT"},
	{"gpus gpu gres device devices", "add-group", "NAME:count=COUNT,devices=POOL:COUNT"},
	{"begin b at", "start", "TIME"},
	{"account A namespace n", "project", "NAME"},
	{"constraint C partition p", "needs", "LABEL"},
	{"exclusive", "dedicated", ""},
	{"mail-user email", "mail", "ADDRESS"},
	{"export e", "env", "KEY=VALUE"},
	{"chdir D", "dir", "DIRECTORY"},
	{"ssh-key", "key", "FILE"},
	{"name job-name J", "rename", "NAME"},
	{"filename", "file", "FILE"},
	{"json format", "output", "json"},
	{"a", "all", ""},
	{"force f assume-yes", "yes", ""},
	{"test-only check", "dry-run", ""},
	{"w W watch", "wait", ""},
	{"f w watch", "follow", ""},
	{"d detach", "no-wait", ""},
	{"timeout", "wait-timeout", "LENGTH"},
}

// guessFlag returns advice for a flag that a command lacks, or "".
func guessFlag(cmd *cobra.Command, name string) string {
	var lines []string
	for _, g := range flagGuesses {
		if f := cmd.Flags().Lookup(g.ours); f != nil && slices.Contains(strings.Fields(g.theirs), name) {
			lines = append(lines, strings.TrimSpace("--"+g.ours+" "+g.value)+"  # "+f.Usage)
		}
	}
	if len(lines) > 0 {
		return "Did you mean:\n  " + strings.Join(lines, "\n  ")
	}
	switch name {
	case "y", "yes":
		return "It has no question to answer in advance: leave the flag out."
	case "dry-run":
		return "It has no dry run. Nothing was done."
	case "all-namespaces", "all-projects":
		if cmd.Name() == "list" {
			return "With --project '' it lists what you may see in all projects."
		}
	case "for", "time", "t", "by":
		if strings.Contains(cmd.Use, "LENGTH") {
			return "The length is an argument: " + cmd.Parent().CommandPath() + " " + cmd.Use
		}
	case "name", "job-name", "J":
		if strings.Contains(cmd.Use, "NAME") {
			return "The name is an argument: " + cmd.Parent().CommandPath() + " " + cmd.Use
		}
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if near := spelling.Nearest(name, names); near != "" {
		return "Did you mean --" + near + "?"
	}
	return ""
}
