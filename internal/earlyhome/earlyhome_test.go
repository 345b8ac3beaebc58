package earlyhome

import (
	"strings"
	"testing"
)

func TestNamesOfEarlyHomes(t *testing.T) {
	long := strings.Repeat("a", 31)
	for _, c := range []struct {
		volume, account string
		want            bool
	}{
		{"home-anna", "anna", true},
		{"home-anna-12", "anna", true},
		{"notebook-anna-lind", "anna_lind", true},
		{"autoscaling-" + long[:24] + "-2", long, true},
		{"home-annabel", "anna", false},
		{"home-anna-old", "anna", false},
		{"data-anna", "anna", false},
	} {
		if got := NamedAfter(c.volume, c.account); got != c.want {
			t.Errorf("%s for the account %s: %t", c.volume, c.account, got)
		}
	}
}
