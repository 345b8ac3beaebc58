package api

import (
	"cmp"
	"testing"
)

func TestLengthsAreTakenAsPeopleTypeThem(t *testing.T) {
	for in, want := range map[string]string{
		"2 hours": "2h", "1:30": "1h30m", "1.5h": "1h30m", "1.500h": "", "1,5 h": "1h30m", "90 min": "1h30m", "1 Day and 6 hours": "1d6h", " 2w ": "2w", "90m": "90m",
		"": "", "8": "", "1M": "", "2 months": "", "1:75": "", "-1h": "", "1,000h": "", "999999999 years": "", "5ms": "",
	} {
		if got := NormalLength(in); got != cmp.Or(want, in) {
			t.Errorf("%q becomes %q, want %q", in, got, cmp.Or(want, in))
		}
	}
}

func TestSizesAreTakenAsPeopleTypeThem(t *testing.T) {
	for in, want := range map[string]Quantity{
		"2 GB": 2 * GiB, "512m": 512 * MiB, "1.1250GiB": 1152 * MiB, "1.5 GiB": 1536 * MiB, "0,5tb": 512 * GiB, "4GiB": 4 * GiB,
		"4096": 0, "4 PB": 0, "-1GB": 0, "1,000 MB": 0, "1.500GiB": 0, "999999999TB": 0,
	} {
		if got, err := ParseSize(in); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q is read as %s, %v; want %s", in, got, err, want)
		}
	}
}
