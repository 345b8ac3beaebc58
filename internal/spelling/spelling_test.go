package spelling

import (
	"strings"
	"testing"
)

func TestASwapCountsAsOneMistake(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want int
	}{{"", "abc", 3}, {"abc", "", 3}, {"same", "same", 0}, {"memroy", "memory", 1}, {"kitten", "sitting", 3}, {"müller", "muller", 1}} {
		if got := Distance(c.a, c.b); got != c.want {
			t.Errorf("%q to %q: got %d, want %d", c.a, c.b, got, c.want)
		}
	}
}

func TestOnlyACloseNameIsSuggested(t *testing.T) {
	known := []string{"fit.sh", "job.sh", "Makefile", "a"}
	for name, want := range map[string]string{"jbo.sh": "job.sh", "MAKEFILE": "Makefile", "run.sh": "", "b": "", "": ""} {
		if got := Nearest(name, known); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}

func TestOnlyTheStartOfALongWordIsCompared(t *testing.T) {
	if got := Distance(strings.Repeat("a", 1<<20), strings.Repeat("b", 1<<20)); got != bytesMax {
		t.Errorf("got %d, want %d", got, bytesMax)
	}
}
