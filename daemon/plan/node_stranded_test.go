package plan

import (
	"testing"

	"vcn/fsm/model"
)

func TestWorkersBookedByAnEarlierReleaseKeepTheirDisks(t *testing.T) {
	for _, replaces := range []bool{false, true} {
		if got := hasDisposableDisk(&model.Reservation{ReplacesDisks: replaces}, &model.Node{}); got != replaces {
			t.Errorf("with ReplacesDisks %v the disk is disposable: %v", replaces, got)
		}
	}
}
