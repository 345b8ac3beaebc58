package control_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// A gateway whose address is on the public bridge registers without its class.
func TestAHostThatIsNoGatewayAnyMoreKeepsOnlyItsRunningFrontends(t *testing.T) {
	inAttic(t, controltest.Options{Hosts: 12}, func(t *testing.T, s *attic) {
		ctx, spec := t.Context(), controltest.Spec("later", 1)
		running := granted(s.Control.Reserve(ctx, s.ana, controltest.Spec("running", 1)))(t)
		spec.Slot = at(time.Hour, "2h")
		later := granted(s.Control.Reserve(ctx, s.ana, spec))(t)
		s.pass(5 * time.Minute)
		former := []string{running.Nodes[0].Host, later.Nodes[0].Host}
		for _, id := range former {
			h, _ := s.FSM.View().Host(id)
			h.Classes = slices.DeleteFunc(slices.Clone(h.Classes), func(c api.Class) bool { return c == api.ClassGateway })
			s.Apply(fsm.HostRegister{Host: h})
		}
		granted(s.Control.Change(ctx, s.ana, running.ID, api.Change{Extend: new("1h"), Workers: map[string]int{"compute": 2}}, ""))(t)
		next := granted(s.Control.Reserve(ctx, s.ana, controltest.Spec("next", 1)))(t)
		s.pass(time.Hour)
		if r := s.after(5*time.Minute, running.ID, api.StateActive); r.Nodes[0].Host != former[0] || r.Nodes[0].Generation != running.Nodes[0].Generation {
			t.Errorf("the frontend that ran is %+v", r.Nodes[0])
		}
		for _, id := range []string{later.ID, next.ID} {
			if r := s.after(time.Minute, id, api.StateActive); slices.Contains(former, r.Nodes[0].Host) {
				t.Errorf("the frontend of %s is on %s", r.Name, r.Nodes[0].Host)
			}
		}
	})
}
