package bytesize

import "testing"

func TestTextHasAtMostOneDecimal(t *testing.T) {
	for bytes, want := range map[int64]string{-1: "0 B", 1023: "1023 B", 4 << 30: "4 GiB", 5632 << 20: "5.5 GiB", 100<<30 + 200<<20: "100.2 GiB", 2 << 50: "2 PiB"} {
		if got := Text(bytes); got != want {
			t.Errorf("%d is %s, want %s", bytes, got, want)
		}
	}
}

func TestCompactFitsSevenCharacters(t *testing.T) {
	for bytes, want := range map[float64]string{0: "0", 0.4: "0", 1: "1B", 1000: "1000B", 1536: "1.5KiB", 102400: "100KiB", 1023 << 20: "1023MiB", 99.96 * (1 << 20): "100MiB"} {
		if got := Compact(bytes); got != want {
			t.Errorf("%v is %s, want %s", bytes, got, want)
		}
	}
}
