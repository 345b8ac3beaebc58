package calendar

import "cmp"

// Amounts is an amount of each resource: what a booking holds, or what a host has. A literal names
// the resources that it has: Amounts{Cores: 2, Memory: 4 << 30}.
//
// Add, Sub, Raise, Lower and Covers take pointers. They are for loops over hosts and steps, where the
// copies that Plus, Minus, Max, Min and Fits make would cost more than the arithmetic.
type Amounts [Resources]int64

// Add adds b to a.
func (a *Amounts) Add(b *Amounts) {
	for r := range a {
		a[r] += b[r]
	}
}

// Sub takes b from a. Amounts may become negative.
func (a *Amounts) Sub(b *Amounts) {
	for r := range a {
		a[r] -= b[r]
	}
}

// Raise raises each amount of a to that of b, where that is larger.
func (a *Amounts) Raise(b *Amounts) {
	for r := range a {
		a[r] = max(a[r], b[r])
	}
}

// Lower lowers each amount of a to that of b, where that is smaller.
func (a *Amounts) Lower(b *Amounts) {
	for r := range a {
		a[r] = min(a[r], b[r])
	}
}

// Plus returns the sum of a and b.
func (a Amounts) Plus(b Amounts) Amounts {
	a.Add(&b)
	return a
}

// Minus returns a without b. Amounts may become negative.
func (a Amounts) Minus(b Amounts) Amounts {
	a.Sub(&b)
	return a
}

// Max returns the larger amount of each resource.
func (a Amounts) Max(b Amounts) Amounts {
	a.Raise(&b)
	return a
}

// Min returns the smaller amount of each resource.
func (a Amounts) Min(b Amounts) Amounts {
	a.Lower(&b)
	return a
}

// Above returns a with 0 for each resource of which b is at least as much.
func (a Amounts) Above(b Amounts) Amounts {
	for r := range a {
		if a[r] <= b[r] {
			a[r] = 0
		}
	}
	return a
}

// Only returns a with 0 for each resource that has another use.
func (a Amounts) Only(use Use) Amounts {
	for r := range a {
		if table[r].Use&use == 0 {
			a[r] = 0
		}
	}
	return a
}

// IsZero reports whether each amount is 0.
func (a Amounts) IsZero() bool { return a == Amounts{} }

// Compare orders amounts by the first resource in which they differ. It returns -1, 0 or 1.
func Compare(a, b *Amounts) int {
	for r := range a {
		if a[r] != b[r] {
			return cmp.Compare(a[r], b[r])
		}
	}
	return 0
}

// Fits reports whether free covers want. A resource of which nothing is wanted is never short, also
// where more is held of it than there is: a host that has lost memory may still take volumes.
func Fits(want, free Amounts) bool { return free.Covers(&want) }

// Covers reports whether want fits into a.
func (a *Amounts) Covers(want *Amounts) bool {
	for r := range a {
		if want[r] > a[r] && want[r] > 0 {
			return false
		}
	}
	return true
}

// Lack returns how much of each resource is missing for want to fit into free. It is zero where
// Fits is true.
func Lack(want, free Amounts) (lack Amounts) {
	for r := range want {
		if want[r] > 0 {
			lack[r] = max(want[r]-free[r], 0)
		}
	}
	return lack
}

// Times returns how many times want fits into free, but no more than most.
func Times(want, free *Amounts, most int64) int64 {
	for r := range want {
		switch w, f := want[r], free[r]; {
		case w <= 0:
		case f < w:
			return 0
		case f-w < w: // most hosts have room for none or one, and division is slow
			most = min(most, 1)
		default:
			most = min(most, f/w)
		}
	}
	return most
}
