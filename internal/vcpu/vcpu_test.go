package vcpu

import "testing"

func TestGuestMigratesWhereItKeepsItsFlags(t *testing.T) {
	booted := Offer{"EPYC", "a b c d e f g", "7.2.9"}
	patched := Offer{"EPYC", booted.Flags + " h", "7.2.22"}
	upgraded := Offer{"EPYC", patched.Flags + " i", "10.0.2"}
	guest := Guest{Model: booted.Model(), QEMU: booted.QEMU}
	for name, c := range map[string]struct {
		from, to Offer
		want     string
	}{
		"an equal host":                 {booted, booted, ""},
		"more flags":                    {booted, patched, ""},
		"a newer series of QEMU":        {booted, upgraded, ""},
		"an older patch of QEMU":        {booted, Offer{"EPYC", booted.Flags, "7.2.1"}, ""},
		"back to where it has booted":   {patched, booted, ""},
		"QEMU was upgraded below it":    {upgraded, booted, ""},
		"an older series of QEMU":       {booted, Offer{"EPYC", booted.Flags, "7.1.30"}, "has QEMU 7.1.30, and the node runs in the newer 7.2.9"},
		"another processor":             {booted, Offer{"Xeon", booted.Flags, "7.2.9"}, "has the CPU Xeon, and the node runs on EPYC"},
		"an update has replaced a flag": {booted, Offer{"EPYC", "a b d e f g h", "7.2.9"}, "lacks CPU flags: c"},
		"many flags are missing":        {booted, Offer{"EPYC", "z", "7.2.9"}, "lacks CPU flags: a, b, c, d, e, and 2 more"},
	} {
		if got := guest.Mismatch(c.from, c.to); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
