package agent

import (
	"errors"
	"testing"

	"vcn/fsm/model"
)

func TestLateStepOfAMoveLeavesTheMovedDiskAlone(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		move := func(id string, try uint64) []model.TransferWork {
			return []model.TransferWork{{Kind: model.TransferMove, Way: model.WayMirror, Stage: model.StageOpening, Try: try,
				From: "h2", To: "h1", Copies: []model.CopyWork{{Source: id, Target: blanks(id)[0]}}}}
		}
		first := move("dv-a", 5)
		r.follow(model.Assignment{Version: 5, Transfers: first})
		r.follow(model.Assignment{Version: 9, Volumes: thesis(1), Transfers: move("dv-b", 9)})
		r.host.Fail("Volumes.Remove", -1, errors.New("the disk is removed"))
		if err := makeCopy(first[0], first[0].Copies[0])(t.Context(), r.agent, func(string) {}); !errors.Is(err, errLater) {
			t.Errorf("a step of the first move: %v", err)
		}
	})
}
