package api

import (
	"math"
	"math/big"
	"testing"
)

func TestAmountIsExactForEachRateThatCanBeSet(t *testing.T) {
	for _, rate := range []string{"0", "7", "0.5", "0.000000001", "12.034", "999999999.999999999"} {
		for resource, hour := range map[string]int64{BudgetCores: 3600, BudgetMemory: 3600 << 10, BudgetStorage: 3600 << 10} {
			for _, seconds := range []int64{0, 1, -7, math.MaxInt64} {
				want := new(big.Rat).Mul(exact(rate), big.NewRat(seconds, hour))
				if got := (PriceList{Rates: map[string]string{resource: rate}}).Amount(resource, seconds); got.Cmp(want) != 0 {
					t.Errorf("%d seconds of %s at %s cost %v, want %v", seconds, resource, rate, got, want)
				}
			}
		}
	}
}
