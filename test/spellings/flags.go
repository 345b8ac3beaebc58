package spellings

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// parseOnly has the commands that are not run, because they dial, start programs or write files.
var parseOnly = []string{
	"vcnctl", "ssh", "cp", "relay", "ssh-config", "inventory", "open", "login", "logout", "key set", "node console", "doctor", "upgrade",
	"context add", "context use", "context remove", "ca", "ca update", "ca rotate", "ca retire", "ca status",
	"snapshot save", "snapshot seal", "snapshot show", "roll check", "files download", "files collect", "files hand-out", "files copy", "files rename",
}

// flagSamples are tried with every flag. Those that it accepts are then spelt in other ways.
var flagSamples = strings.Fields(`mine 2 4 500 8GiB 10m 2d 2030-12-01T09:00 2030-12-01 2030-09-01 09:30 Europe/Paris
	key.pub people.csv spec.yaml project.yaml hosts.yaml trace.swf user-data job.env
	iops=500 netRate=1GiB compute=2 compute=4 cpus=2 memory=8GiB compute:cpus=2 compute:memory=8GiB compute:iops=500 compute:diskRate=1GiB
	2:memory=8GiB,cpus=2 2:cpus=2,memory=8GiB scale=2 wait=2d 500h/month memory=500h/week 2..4 1.500h..4h compute-0 compute-[0-1] data:/data
	8000-8010/udp 100-199 192.0.2.1 192.0.2.0/24 192.0.2.10-192.0.2.20 ana@example.org https://example.org/hook FREQ=WEEKLY;COUNT=3
	debian-12 1 192.0.2.5/24 52:54:00:00:00:02 farm pack A=login serial,8GiB . 180d 22:00-06:00 /opt`)

// anyText is accepted only by flags and fields that check nothing.
const anyText = "Any text: 1.000!"

// flagUse is a command line to which a flag can be added.
type flagUse struct {
	line    []string
	flag    *pflag.Flag
	samples []string // values that are accepted there
}

// with returns the command line with the flag once for each value.
func (u flagUse) with(values ...string) Case {
	dash := slices.Index(u.line, "--")
	if dash < 0 {
		dash = len(u.line)
	}
	args := slices.Clone(u.line[:dash])
	for _, value := range values {
		args = append(args, "--"+u.flag.Name+"="+value)
	}
	return Case{Args: append(args, u.line[dash:]...)}
}

func commandName(c *cobra.Command) string { return strings.TrimPrefix(c.CommandPath(), "vcnctl ") }

// commands returns all commands of the program.
func (r *reader) commands() []*cobra.Command {
	all := []*cobra.Command{r.Command("", &cannedHost{}, getenv, r.zone)}
	for i := 0; i < len(all); i++ {
		all = append(all, all[i].Commands()...)
	}
	return all
}

func flagsOf(c *cobra.Command) (flags []*pflag.Flag) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden || f.Shorthand != "" { // the others are only set by their command
			flags = append(flags, f)
		}
	})
	return flags
}

// sampleLines returns the lines of a sample without comments.
func sampleLines(name string) []string {
	return slices.DeleteFunc(strings.Split(sample(name), "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// linesOf returns the command lines with which a command's flags are tried: those of samples/commands.txt, or
// else the command with "mine" for each argument that it needs.
func linesOf(c *cobra.Command) (lines [][]string) {
	path := strings.Fields(c.CommandPath())[1:]
	for _, line := range sampleLines("commands.txt") {
		if rest, ok := strings.CutPrefix(line, commandName(c)+":"); ok {
			lines = append(lines, slices.Concat(path, strings.Fields(rest)))
		}
	}
	if lines != nil {
		return lines
	}
	const argsMax = 3
	var args []string
	for c.ValidateArgs(args) != nil && len(args) < argsMax {
		args = append(args, "mine")
	}
	return [][]string{slices.Concat(path, args)}
}

var helpWord = regexp.MustCompile(`\b[a-z][a-z0-9-]+\b`)

// candidates returns the values to try with a flag. Each list is tried only if the one before has failed.
func candidates(f *pflag.Flag) [][]string {
	switch kind := f.Value.Type(); {
	case kind == "bool":
		return [][]string{{"true"}}
	case slices.Contains(parsedTypes, kind):
		return [][]string{slices.DeleteFunc(slices.Clone(flagSamples), func(value string) bool { return f.Value.Set(value) != nil })}
	}
	return [][]string{flagSamples, helpWord.FindAllString(f.Usage, -1)}
}

// findUse returns the first command line on which a flag accepts a value, with at most samplesMax such values.
func (r *reader) findUse(c *cobra.Command, f *pflag.Flag, samplesMax int) (flagUse, error) {
	var firstRefusal error
	for _, line := range linesOf(c) {
		use := flagUse{flag: f}
		use.line = slices.DeleteFunc(line, func(arg string) bool { return strings.HasPrefix(arg, "--"+f.Name+"=") })
		for _, values := range candidates(f) {
			for _, value := range values {
				_, err := r.read(use.with(value))
				firstRefusal = cmp.Or(firstRefusal, err)
				if err == nil {
					use.samples = append(use.samples, value)
				}
				if len(use.samples) == samplesMax {
					break
				}
			}
			if use.samples != nil {
				return use, nil
			}
		}
	}
	return flagUse{}, fmt.Errorf("%s --%s accepts no sample: %w", commandName(c), f.Name, firstRefusal)
}

// Bounds that keep the replay short.
const (
	flagSamplesMax = 4
	pairedFlagsMax = 8 // a command with more flags is not tried with each pair of them
)

// flagCases returns command lines for all flags of all commands.
func (r *reader) flagCases() (cases []Case) {
	spelt := map[string]bool{} // commands share flags, and these get all spellings only once
	for _, c := range r.commands() {
		if c.HasParent() {
			for _, line := range linesOf(c) {
				cases = append(cases, Case{Args: line})
			}
		}
		var uses []flagUse
		for _, f := range flagsOf(c) {
			samplesMax := flagSamplesMax
			if spelt[f.Name+f.Usage] {
				samplesMax = 1
			}
			use, err := r.findUse(c, f, samplesMax)
			if err != nil {
				r.t.Log(err)
				continue
			}
			uses = append(uses, use)
			cases = append(cases, use.basicCases()...)
			if !spelt[f.Name+f.Usage] {
				cases = append(cases, r.spellingCases(use)...)
			}
			spelt[f.Name+f.Usage] = true
		}
		if len(uses) <= pairedFlagsMax {
			cases = append(cases, pairCases(uses)...)
		}
	}
	return cases
}

// basicCases gives a flag once, empty and twice.
func (u flagUse) basicCases() []Case {
	value := u.samples[0]
	if u.flag.Value.Type() == "bool" {
		return []Case{u.with("true"), u.with("true", "false")}
	}
	return []Case{u.with(value), u.with(""), u.with(value, another(value))}
}

// spellingCases gives a flag's samples in all spellings, and combines them.
func (r *reader) spellingCases(u flagUse) (cases []Case) {
	if u.flag.Value.Type() == "bool" {
		return nil
	}
	if r.accepts(u.with(anyText)) {
		return []Case{u.with(anyText)}
	}
	first, last := u.samples[0], u.samples[len(u.samples)-1]
	cases = append(cases, u.with(first, ""), u.with("", first), u.with(first, last), u.with(first, "unlimited"), u.with(first+","+last))
	for _, value := range slips(first) {
		cases = append(cases, u.with(value))
	}
	for _, value := range u.samples {
		cases = append(cases, u.with(value))
		for _, spelling := range respellings(value) {
			cases = append(cases, u.with(spelling))
		}
		if cut := strings.LastIndex(value, "="); cut >= 0 {
			pair := value[strings.LastIndexAny(value, ":,")+1:]
			zero := value[:cut] + "=0"
			cases = append(cases, u.with(value+","+another(pair)), u.with(value, another(value)), u.with(value, value))
			cases = append(cases, u.with(value, zero), u.with(zero, value))
		}
	}
	return cases
}

// pairCases gives each two flags of a command together.
func pairCases(uses []flagUse) (cases []Case) {
	for i, first := range uses {
		for _, second := range uses[i+1:] {
			second.line = first.with(first.samples[0]).Args
			cases = append(cases, second.with(second.samples[0]))
		}
	}
	return cases
}
