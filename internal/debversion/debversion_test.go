package debversion

import (
	"cmp"
	"testing"
)

// ascending is in the order of "dpkg --compare-versions".
var ascending = []string{
	"1.0~~", "1.0~~a", "1.0~rc1", "1.0", "1.0-1~bpo12+1", "1.0-1", "1.0-1+b1", "1.0-1+deb13u2", "1.0-1+deb13u10", "1.0-2",
	"1.0a", "1.0+dfsg-1", "1.0-rc-1", "1.0.1", "1.9", "1.10", "6.12.9-1", "6.12.57-1", "20250419", "99999999999999999999999",
	"1:0.1", "1:9.2p1-2+deb12u7", "1:10.0p1-7", "2:0", "10:0",
}

func TestVersionsAreOrderedAsDpkgOrdersThem(t *testing.T) {
	for i, a := range ascending {
		for j, b := range ascending {
			if got := Compare(a, b); cmp.Compare(got, 0) != cmp.Compare(i, j) {
				t.Errorf("Compare(%q, %q) = %d", a, b, got)
			}
		}
	}
}

func TestSpellingsOfOneVersionAreEqual(t *testing.T) {
	for _, same := range []string{"0:1.2", "1.02", "1.2-0"} {
		if got := Compare("1.2", same); got != 0 {
			t.Errorf("Compare(1.2, %q) = %d", same, got)
		}
	}
}

// The replicated state depends on this order, so it must be the same in every release.
func TestMalformedVersionsHaveAFixedOrder(t *testing.T) {
	malformed := []string{"", "1.5", "1.5 a", "1.5_a", "1.6-", "v1", "99999999999999999999:1", "x:1"}
	for i, newer := range malformed[1:] {
		if older := malformed[i]; Compare(older, newer) >= 0 || Compare(newer, older) <= 0 {
			t.Errorf("%q is not older than %q", older, newer)
		}
	}
}
