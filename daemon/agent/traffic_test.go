package agent

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
)

func TestATransferBeginsWithTheNetworkAndOutlastsAShortPause(t *testing.T) {
	samples := map[rune]api.LoadSample{'n': {NetworkBytes: 1 << 20}, 'd': {DiskBytes: 1 << 20}, 't': {NetworkBytes: 2 << 10, BusyCPUs: 1}, '.': {}}
	for seen, want := range map[string]string{
		"dd..ttt.": "........", // a boot, and a terminal
		"n..n....": "++++++..",
		"ndddd...": "+++++++.",
		"n...d...": "+++.....",
	} {
		node, at, moving, got := hostops.LeasedNode{Node: api.FrontendName}, time.Unix(0, 0), traffic{}, ""
		for _, kind := range seen {
			at = at.Add(api.LoadStep)
			if last, moves := moving.after(node, samples[kind], at); moves {
				moving, got = traffic{node: last}, got+"+"
			} else {
				moving, got = traffic{}, got+"."
			}
		}
		if got != want {
			t.Errorf("%s: a transfer moves at %s, want %s", seen, got, want)
		}
	}
}
