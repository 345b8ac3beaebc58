package present

import (
	"fmt"
	"testing"
)

func TestAHostWithoutALeaderCallsNoOtherHostDead(t *testing.T) {
	var got []string
	for _, m := range WithoutLeader([]Member{{Status: "alive"}, {Status: "dead"}, {Status: "left"}}) {
		got = append(got, m.Status)
	}
	if fmt.Sprint(got) != "[alive unknown left]" {
		t.Errorf("the hosts are %v", got)
	}
}
