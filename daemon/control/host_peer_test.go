package control_test

import (
	"fmt"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestBarsOfPeersAreRefusedWithTheReason(t *testing.T) {
	id, op := controltest.HostID, caller.Caller{Name: "op"}
	wantRefusal := func(err error, words string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(err), words) {
			t.Errorf("got %v, want %q", err, words)
		}
	}
	r := controltest.New(t, controltest.Options{})
	h, _ := r.FSM.View().Host(id(1))
	h.NeverPeer = true
	r.Apply(fsm.HostRegister{Host: h})
	r.Apply(fsm.HostStatusSet{Host: id(2), Status: model.HostDead})
	wantRefusal(r.Control.AllowPeer(t.Context(), op, id(1), api.PeerRequest{}), "h1 has raft.neverPeer")
	wantRefusal(r.Control.BarPeer(t.Context(), op, id(0), api.PeerRequest{}), "h0 is the last living host")
}
