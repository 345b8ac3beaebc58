package control

import (
	"testing"
	"time"

	"vcn/test/refsite"
)

func TestReferenceSiteRepositoryIsCheckedWithinItsLimits(t *testing.T) {
	whole := time.Duration(refsite.VolumeBytes/refsite.SlowRepositoryBytesPerSecond) * time.Second
	if whole > checkTimeMax {
		t.Errorf("a check of all takes %s, and is ended after %s", whole, checkTimeMax)
	}
	if part := whole / partsMax; part > checkEvery/10 {
		t.Errorf("the weekly check takes %s", part)
	}
}
