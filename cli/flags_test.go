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

func TestARepeatedFlagIsKeptOrRefused(t *testing.T) {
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
		} else if f.Value.Set(values[1]) == nil && app.CheckFlag(f) == nil && !(strings.Contains(f.Value.String(), values[0]) && strings.Contains(f.Value.String(), values[1])) {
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
		case name == "usage --from": // it takes a day, and -7d is a way to name one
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
		h.says(t, "series change course --at-end park", 0)
		h.says(t, "show course-20261209 -o yaml", 0, "action: park", "grace: 5m")
		h.says(t, "show course-20261202 -o yaml", 0, "action: park", "grace: 0s")
		h.says(t, "series change course --at-end park --grace 1m", 0)
		h.says(t, "project change studio --devices a100=4 --devices h100=0 --budget device:gpu=5h/week", 0, "4 a100, 0 h100", "no host has a pool of devices a100", "devices gpu")
		h.says(t, "project change studio --devices h100=1 --budget 500h/week", 0, "a100=4 is removed", "device:gpu=5h/week is removed")
		h.says(t, "policy set --limits iops=100", 0)
		h.says(t, "change mine --limits iops=0", 1, "policy limits each node")
		h.says(t, "change mine --limits unlimited --extend 1h", 1, "policy limits each node")
	})
}

func TestAmbiguousInputIsRefusedWithWhatToWrite(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveLater, "volume create data --size 1GiB --project studio")
		h.says(t, "project change studio --devices a=1", 0)
		time.Sleep(5 * stepEvery) // virtual time, in which the agents make the volume
		const period = "project change studio --period p --from 2031-01-01 --until 2031-02-01 "
		apply := "project apply -f " + h.file(t, "project.yaml", "{name: p, quota: {cores: 5.000, memory: null}, budgets: [{per: month}]}")
		for line, want := range map[string]string{
			"change mine --workers 1 --workers compute=3":       "one number for the group compute",
			"change mine --limits iops=100 --limits iops=200":   "each once",
			"change mine --limits=":                             "unlimited for none",
			"change mine --limits netRate=10G":                  "not bits",
			"change mine --shape compute:netRate=1G":            "not bits",
			"change mine --shape compute:cpus=2,cpus=4":         "cpus only once",
			"change mine --cpus 2 --shape compute:cpus=4":       "cpus only once",
			"change mine --add-group big:count=1,count=2":       "each once",
			"change mine --memory 1.500GiB":                     "1500GiB or 1.5GiB, because 1.500 can mean both",
			"policy set --data-bytes=":                          "a size, such as 4GiB",
			"change mine --for 1.125h":                          "1125h or 1.1250h, because 1.125 can mean both",
			"change mine --home-backups=":                       "or never",
			"change mine --reach=":                              "project for the rules of the project",
			"reserve new --reach none --reach-from=":            "--reach-from: .*none, all, rules",
			"host drain h1 --reason old --rate 100Mb":           "not bits",
			"volume snapshot data --keep 3":                     "add --every",
			"volume snapshot data --keep 3 --for 1d":            "--keep is for a schedule",
			"policy set --idle-after=":                          "--idle-after: want a value",
			"project change studio --reach=":                    "none, all, or rules",
			"project change studio --cores 1 --cores 200":       "--cores is given more than once",
			"project change studio --cores= --clusters 20":      "--cores: want a limit",
			"project change studio --devices a=1 --devices a=2": "each once",
			period + "--cores 1 --budget 500h/week":             "holds at all times",
			period + "--devices unlimited":                      "usual for a=1",
			apply:                                               `(?s)hours: want a whole number.*5000 or 5, .*quota.memory: want a value`,
		} {
			h.says(t, line, 2, want)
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
