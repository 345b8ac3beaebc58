package hostlist

import (
	"strings"
	"testing"
)

func TestNumbersAreFolded(t *testing.T) {
	for in, want := range map[string]string{
		"":                                "",
		"frontend":                        "frontend",
		"compute-0":                       "compute-0",
		"compute-0 compute-1 compute-3":   "compute-[0-1,3]",
		"b-9 b-10 a-1":                    "b-[9-10],a-1",
		"n-007 n-10":                      "n-007,n-10",
		"compute-2 compute-1 login c-100": "compute-[1-2],login,c-100",
	} {
		if got := Fold(strings.Fields(in)); got != want {
			t.Errorf("Fold(%s) = %s, want %s", in, got, want)
		}
	}
}

func TestRangesAreExpanded(t *testing.T) {
	for in, want := range map[string]string{
		"frontend":              "frontend",
		"c-[0-2,7],login-0":     "c-0 c-1 c-2 c-7 login-0",
		"a-[3],b-[1-2]":         "a-3 b-1 b-2",
		"":                      "a name or a range",
		"c-[0-2":                "a name or a range",
		"c-[0-2]x":              "a name or a range",
		"c-[]":                  "a name or a range",
		"c-[2-0]":               "rising numbers",
		"c-[a]":                 "rising numbers",
		"c-[0-4],d-[0]":         "at most 5 nodes",
		"c-[0-999999999999999]": "rising numbers",
	} {
		names, err := Expand(in, 5)
		if got := strings.Join(names, " "); err == nil && got != want || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %q, %v, want %s", in, got, err, want)
		}
	}
}
