package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/cli/app"
)

// allFlags returns each flag of a new command tree, by command and name: "project change --cores".
func allFlags() map[string]*pflag.Flag {
	all := map[string]*pflag.Flag{}
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { all[strings.TrimPrefix(c.CommandPath(), "vcnctl ")+" --"+f.Name] = f })
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(rootCommand(&app.App{}))
	return all
}

func TestARepeatedFlagIsKeptOrNamed(t *testing.T) {
	samples := map[string][2]string{"bool": {"true", "false"}, "size": {"1GiB", "2GiB"}, "length": {"1h", "2h"}, "duration": {"1h", "2h"},
		"rates": {"iops=100", "netRate=1GiB"}, "pool=n": {"a=1", "b=2"}, "NAME:/MOUNT": {"a:/a", "b:/b"}}
	passedOn := regexp.MustCompile(`^(ssh|cp) --(option-.|output)$`) // ssh gets each of them
	for name, f := range allFlags() {
		values, ok := samples[f.Value.Type()]
		if !ok {
			values = [2]string{"81", "82"}
		}
		if passedOn.MatchString(name) {
			continue
		}
		if err := f.Value.Set(values[0]); err != nil {
			t.Errorf("%s needs samples of its type %s: %v", name, f.Value.Type(), err)
		} else if f.Value.Set(values[1]) == nil && app.FlagNotes(f) == nil && !(strings.Contains(f.Value.String(), values[0]) && strings.Contains(f.Value.String(), values[1])) {
			t.Errorf("%s takes %q, and keeps %s", name, values, f.Value)
		}
	}
}

// A flag is known to take an amount by its type, or by its help.
func TestEveryFlagOfAnAmountTakesEverySpelling(t *testing.T) {
	length, size := regexp.MustCompile(`\b\d+[smhdwy]([ ,;:)-]|$)|(how|this) long\b|how much (longer|shorter)|\blength\b`), regexp.MustCompile(`[ -]\d+[KMGT]iB`)
	readLater := regexp.MustCompile(`--warn$|^project \w+ --(memory|storage)$`) // editors has these spellings
	for name, f := range allFlags() {
		typed, want := "", ""
		switch kind := f.Value.Type(); {
		case readLater.MatchString(name) || slices.Contains([]string{"bool", "int"}, kind):
			continue
		case kind == "size" || size.MatchString(f.Usage):
			typed, want = "1.5 GB", "1536MiB"
		case kind == "length" || kind == "duration" || length.MatchString(f.Usage):
			typed, want = "1 hour and 30 min", "1h30m"
		default:
			continue
		}
		if err := f.Value.Set(typed); err != nil || !strings.HasPrefix(f.Value.String(), want) {
			t.Errorf("%s reads %q as %q (%v); use a type of cli/app/flags.go", name, typed, f.Value, err)
		}
	}
}

func TestAValueThatWouldBeLostIsRefusedOrNamed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveLater, reserveCourse, "change course-20261209 --grace 5m")
		h.says(t, "project change studio --cores 1 --cores 200", 0, "--cores is given more than once", "200")
		h.says(t, "project change studio --cores= --clusters 20", 0, "--cores is empty")
		h.says(t, "project change studio --period p --from 2031-01-01 --until 2031-02-01 --cores 1 --budget 500h/week", 0, "holds at all times")
		h.says(t, "policy set --idle-after=", 0, "--idle-after is empty")
		h.says(t, "change mine --limits netRate=10G", 0, "not bits")
		h.says(t, "change mine --shape compute:netRate=1G", 0, "not bits")
		h.says(t, "series change course --at-end park", 1, "course-20261209 has settings of its own")
		h.says(t, "series change course --at-end park --grace 1m", 0)
		h.says(t, "project change studio --devices a100=4 --devices h100=0 --budget device:gpu=5h/week", 0, "4 a100, 0 h100", "no host has a pool of devices a100", "devices gpu")
		h.says(t, "project change studio --devices h100=1 --budget 500h/week", 0, "a100=4 is removed", "device:gpu=5h/week is removed")
		h.says(t, "policy set --limits iops=100", 0)
		h.says(t, "change mine --limits iops=0", 1, "policy limits each node")
		h.says(t, "change mine --limits= --extend 1h", 0, "--limits is empty", "policy limits iops of each node")
	})
}

func TestDoubtfulInputIsAcceptedWithAWarning(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveLater, "volume create data --size 1GiB --project studio")
		time.Sleep(5 * stepEvery) // virtual time, in which the agents make the volume
		const change = "change mine --dry-run "
		apply := "project apply -f " + h.file(t, "project.yaml", "{name: p, quota: {cores: 5.000, memory: null}}")
		for _, c := range []struct{ line, warning, result string }{
			{change + "--workers 1 --workers compute=3", "compute is given more than once", "compute-2"},
			{change + "--limits iops=100 --limits iops=200", "is read as iops=200", `"iops": 200`},
			{change + "--cpus 2 --shape compute:cpus=4", "cpus is given more than once", `"cpus": 4`},
			{change + "--add-group big:count=1,count=2", "count is given more than once", "big-1"},
			{change + "--memory 1.125GiB", "not as 1125", "1152MiB"},
			{change + "--for 1.500h", "not as 1500", ":30:00"},
			{"host drain h1 --reason old --rate 100Mb --dry-run", "not bits", "h1"},
			{"volume snapshot data --keep 3", "--keep is ignored", "snapshotOf"},
			{"project change studio --devices a=1 --devices a=2", "only the last one counts", `"a": 2`},
			{apply, "quota.memory: it has no value", `"cores": 5`},
		} {
			code, stdout, stderr := h.vcnctl(t.Context(), strings.Fields(c.line+" -o json")...)
			if code != 0 || strings.Count(stderr, c.warning) != 1 || !strings.Contains(stdout, c.result) {
				t.Errorf("%s: exit code %d; want %q, and one warning %q\n%s%s", c.line, code, c.result, c.warning, stdout, stderr)
			}
		}
	})
}

func TestAPeriodCanBeWithoutTheUsualLimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		reserve := "reserve x --project p --workers 3 --start 2026-12-02T09:00Z --for 1h --limits netRate=1GB --dry-run --key " + h.file(t, "key.pub", testKey)
		h.says(t, "project create p --memory 1GiB", 0)
		h.says(t, "project change p --period exams --from 2026-12-01 --until 2027-01-01 --cores 8 --memory unlimited", 0, "8 cores, unlimited memory")
		h.says(t, reserve, 0, "^Rates: +compute: netRate=1GiB$")
		h.says(t, "project change p --period exams --memory usual", 0, "8 cores$")
		h.says(t, reserve+" -o json", app.ExitNoFit, `"kind": "limit"`, `"remedies": `)
	})
}
