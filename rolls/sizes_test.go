package rolls

import (
	"slices"
	"testing"
)

func TestEachBuiltinRollWasMeasured(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range c.Names() {
		r, err := c.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		_, ok := MeasuredCost(r.ID(), ApplianceWorker)
		if always := slices.Contains(DefaultRolls, name); ok == always {
			t.Errorf("%s in sizes.txt: %v, want %v: make bench-rolls prints its line", r.ID(), ok, !always)
		}
	}
	if _, ok := MeasuredCost("slurm@0", ApplianceFrontend); ok {
		t.Error("a version that nobody measured has a size")
	}
}
