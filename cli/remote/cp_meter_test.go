package remote

import "testing"

func TestProgressSaysBytesRateAndTimeLeft(t *testing.T) {
	for got, want := range map[string]string{
		progressLine(50<<30, 200<<30, 25<<20): "25 %, 50 GiB of 200 GiB, 25 MiB/s, 1 h 42 min left",
		progressLine(3<<20, 0, 1<<20):         "3 MiB copied, 1 MiB/s",
	} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
