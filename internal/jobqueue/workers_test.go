package jobqueue

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestWorkersAreWrittenShortAndRoundedUp(t *testing.T) {
	for said, want := range map[string]string{
		"": "",
		"until 601 c-[0-1]\nuntil 1500 c-1\nuntil 5 c-1\nuntil 1200 c-2\n": "until 1200 c-[0,2]\nuntil 1800 c-1\n",
		"drained c-1 bad  \x1b[2Jfan\xff\ndown c-0\nleftover c-2 vcn: x\n": "down c-0\ndrained c-1 bad [2Jfan\nleftover c-2 vcn: x\n",
		"silent\n": "silent\n",
		"until soon c-0\nuntil -1 c-0\nuntil 5 c-[\nasleep c-0\ndrained\n": "",
	} {
		got := ParseWorkers(said).String()
		if got != want || ParseWorkers(got).String() != want {
			t.Errorf("%q is written as %q, want %q", said, got, want)
		}
	}
}

func TestManyWorkersKeepTheirCausesAndNoJobEndsEarlier(t *testing.T) {
	var said strings.Builder
	end := func(i int) time.Time { return time.Unix(int64(1_800_000_000+i*7919%2000*3600), 0) }
	for i := range 2000 {
		fmt.Fprintf(&said, "until %d compute-%d\ndrained compute-%[2]d %[2]d %s\n", end(i).Unix(), i, strings.Repeat("x", 500))
	}
	text := ParseWorkers(said.String()).String()
	if len(text) > 16<<10 {
		t.Errorf("the text has %d bytes", len(text))
	}
	w := ParseWorkers(text)
	for i := range 2000 {
		if name := fmt.Sprint("compute-", i); w.Until[name].Before(end(i)) || w.Closed[name].Cause != Drained {
			t.Fatalf("%s has %s and %+v", name, w.Until[name], w.Closed[name])
		}
	}
}
