package httpapi_test

import (
	"bytes"
	"testing"
	"testing/fstest"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/rolls"
)

func TestOperatorsAddRollsAndHostsGetThem(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	archive, err := rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte("name: render\nversion: \"1\"\ndescription: for tests\napply: {\"*\": {packages: [hello]}}\n")}}, ".")
	if err != nil {
		t.Fatal(err)
	}
	ctx, owner, operator := t.Context(), newClient(t, w, w.token(api.TokenProject, "studio").Secret), newClient(t, w, w.rig.Operator)
	if _, err := owner.AddRoll(ctx, archive); err == nil {
		t.Error("a project's token adds a roll for everybody")
	}
	made := must[api.Roll](t)(operator.AddRoll(ctx, archive))
	if seen := must[api.Roll](t)(owner.Roll(ctx, "render")); seen.Digest != made.Digest || seen.Added == nil {
		t.Errorf("an owner sees %+v", seen)
	}
	for i := range 3 { // the leader, another peer, and a host without the state
		if got, err := w.agent(controltest.HostID(i)).Roll(ctx, made.Digest); err != nil || !bytes.Equal(got, archive) {
			t.Errorf("host %d gets %d bytes, want %d (%v)", i, len(got), len(archive), err)
		}
	}
	if _, err := w.agent(controltest.HostID(2)).Roll(ctx, "none"); err == nil {
		t.Error("a roll that there is not was sent")
	}
	if err := owner.RemoveRoll(ctx, "render@1"); err == nil {
		t.Error("a project's token removes an operator's roll")
	}
	if err := operator.RemoveRoll(ctx, "render@1"); err != nil {
		t.Error(err)
	}
}
