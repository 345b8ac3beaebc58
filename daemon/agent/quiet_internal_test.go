package agent

import (
	"testing"

	"vcn/fsm/model"
)

func TestAWaitingJobKeepsNoOpeningInUse(t *testing.T) {
	opening := model.ClusterWork{Opening: true}
	if !unused("a waiting job\n", opening) || unused("a session\n", opening) || unused("a waiting job\n", model.ClusterWork{}) {
		t.Error("a waiting job must count in every cluster but an opening, and a session in all")
	}
}
