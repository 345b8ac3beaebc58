package jobs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// read has a meter count lines of squeue. Each has the id and the first eight columns after it.
func (m *meter) read(now int64, lines ...string) {
	runs := map[string]run{}
	for _, line := range lines {
		c := strings.Split(line+"|c0|1|1|N/A|N/A|N/A", "|")
		runs[c[0]] = parseRun(c)
	}
	m.count(runs, now)
}

func (m *meter) wants(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, f := range m.Figures {
		got = append(got, fmt.Sprintf("day %d uid %d: %d", f.Day, f.UID, f.CPUSeconds))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the figures are %q, want %q", got, want)
	}
}

func TestMeterCountsEachSecondOnceForItsDay(t *testing.T) {
	var m meter
	m.read(86_300, "1|2000|RUNNING|86000|86200|99000|1:40|cpu=2,mem=1G", "2|2001|PENDING|86000|90000|N/A|0:00|cpu=8")
	m.wants(t, "day 0 uid 2000: 200")
	for now := int64(86_500); now < 86_700; now += 60 {
		m.read(now, "1|2000|COMPLETED|86000|86200|86450|4:10|cpu=2,mem=1G", "2|2001|CANCELLED|86000|86400|86400|0:00|cpu=8")
	}
	m.read(87_000)
	m.wants(t, "day 1 uid 2000: 100", "day 0 uid 2000: 400")
	if got := m.Figures[0].MemoryMiBSeconds; got != 50*1024 {
		t.Errorf("the second day has %d MiB seconds", got)
	}
	m.read(33 * daySeconds)
	m.wants(t)
}

func TestMeterCountsEachRunOfARequeuedJob(t *testing.T) {
	var m meter
	m.read(200, "1|2000|RUNNING|90|100|999|1:40|cpu=1", "2|2001|RUNNING|90|100|999|1:40|cpu=1")
	m.read(260, "1|2000|PENDING|230|N/A|N/A|0:00|cpu=1", "2|2001|RUNNING|210|250|999|0:10|cpu=1")
	m.read(500, "1|2000|COMPLETED|230|400|420|0:20|cpu=1", "2|2001|SUSPENDED|210|250|999|0:50|cpu=1")
	m.wants(t, "day 0 uid 2000: 150", "day 0 uid 2001: 160")
}

func TestMeterDoesNotCountTheTimeInWhichAClusterWasParked(t *testing.T) {
	var m meter
	m.read(200, "1|2000|RUNNING|90|100|99999|1:40|cpu=1")
	m.stopRuns()
	m.read(3700, "1|2000|RUNNING|90|100|99999|1:00:00|cpu=1")
	m.read(3800, "1|2000|RUNNING|3750|3790|99999|0:10|cpu=1")
	m.wants(t, "day 0 uid 2000: 110")
}

func TestANewMeterLeavesThePastToTheEarlierOne(t *testing.T) {
	m := meter{Created: time.Unix(daySeconds+3600, 0)}
	m.read(daySeconds+3600, "1|2000|RUNNING|0|1|999999|1-00:59:59|cpu=1")
	m.wants(t, "day 1 uid 2000: 300")
}

func TestGPUsOfARunComeFromItsAllocationOrItsRequest(t *testing.T) {
	for columns, want := range map[string]string{
		"cpu=1,gres/gpu=4|c0|2|1|N/A|gres/gpu:a100:2|N/A": "4 a100",
		"cpu=1|c0|2|1|N/A|gres:gpu:2|N/A":                 "4 ",
		"cpu=1|c0|2|1|N/A|gres/gpu|N/A":                   "2 ",
		"cpu=1|c0|2|1|gres/gpu:2080ti:3|N/A|N/A":          "3 2080ti",
		"cpu=1|c0|2|6|N/A|N/A|cpu=2,gres/gpu=1":           "6 ",
		"cpu=1,gres/gpumem=5|c0|2|1|N/A|N/A|N/A":          "0 ",
	} {
		r := parseRun(strings.Split("1|2000|RUNNING|1|1|9|0:05|"+columns, "|"))
		if got := fmt.Sprint(r.GPUs, " ", r.Pool); got != want {
			t.Errorf("%s has the GPUs %q, want %q", columns, got, want)
		}
	}
}
