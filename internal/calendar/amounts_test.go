package calendar

import (
	"testing"

	"pgregory.net/rapid"
)

func TestEachResourceHasAWholeRowInTheTable(t *testing.T) {
	names := map[string]bool{}
	for r := range Resources {
		of := r.Info()
		if of.Name == "" || names[of.Name] || of.Counts == "" || of.Use == 0 || (of.One == "") != of.Bytes {
			t.Errorf("resource %d has the row %+v: want a name of its own, Counts, Use, and One unless Bytes", r, of)
		}
		names[of.Name] = true
	}
}

func TestTimesCountsWhatFitsOneAfterAnother(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want, free Amounts
		for r := range Resources {
			want[r], free[r] = rapid.Int64Range(0, 3).Draw(t, "want"), rapid.Int64Range(-1, 12).Draw(t, "free")
		}
		most, n := rapid.Int64Range(0, 9).Draw(t, "most"), int64(0)
		for left := free; n < most && Fits(want, left); left = left.Minus(want) {
			n++
		}
		if got := Times(&want, &free, most); got != n {
			t.Fatalf("%v fits %d times into %v, want %d", want, got, free, n)
		}
	})
}

func TestNoOperationAllocates(t *testing.T) {
	line := Sum(&Booking{From: hour(0), Until: hour(2), Amounts: Amounts{Cores: 1}})
	if n := testing.AllocsPerRun(10, func() {
		a, b := line.Peak(Instant(hour(0)), Instant(hour(1))), Amounts{Cores: 4, Memory: 8}
		a = Lack(a.Plus(b).Minus(b).Max(b).Min(b).Above(a).Only(ByNode), b)
		if !a.IsZero() || !Fits(a, b) || Compare(&a, &b) >= 0 || Times(&a, &b, 2) != 2 {
			t.Errorf("%v is not nothing", a)
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestAProjectIsHeldToItsAmountsAndKindsAtEachInstant(t *testing.T) {
	const project, a100 = "physics", Kind("a100")
	quota := map[string]Amounts{project: {Cores: 64, Units: 2}, a100.StockOf(project): Count{a100, 3}.Amounts()}
	lines := map[string]Line{}
	for i, c := range []struct {
		holder      string
		from, until int
		want, lack  Amounts
	}{
		{project, 0, 4, Amounts{Cores: 40, Units: 1}, Amounts{}},
		{project, 3, 8, Amounts{Cores: 40, Units: 1}, Amounts{Cores: 16}},
		{project, 4, 8, Amounts{Cores: 40, Units: 1}, Amounts{}},
		{project, 0, 8, Amounts{Cores: 8, Units: 1}, Amounts{}},
		{project, 2, 3, Amounts{Cores: 8, Units: 1}, Amounts{Units: 1}},
		{a100.StockOf(project), 0, 4, Count{a100, 2}.Amounts(), Amounts{}},
		{a100.StockOf(project), 3, 5, Count{a100, 2}.Amounts(), Amounts{Units: 1}},
	} {
		b, line := Booking{Host: c.holder, From: hour(c.from), Until: hour(c.until), Amounts: c.want}, lines[c.holder]
		free := quota[c.holder].Minus(line.Peak(Instant(b.From), Instant(b.Until)))
		if lack := Lack(c.want, free); lack != c.lack || Fits(c.want, free) != c.lack.IsZero() {
			t.Errorf("booking %d lacks %v, want %v", i, lack, c.lack)
		}
		if c.lack.IsZero() {
			lines[c.holder] = line.Add(&b)
		}
	}
}
