package daemon

import (
	"errors"
	"fmt"
	"testing"

	"vcn/api"
	"vcn/cluster"
	"vcn/daemon/rescue"
)

// The snapshot is from before h2 was barred.
func TestARestoreDoesNotMakeABarredHostAPeer_Slow(t *testing.T) {
	s, ctx := newSite(t), t.Context()
	s.start(1)
	s.until("h1 registers", func() error { return missing(len(s.hosts[1].state.View().Machines()) == 1) })
	s.join(2)
	s.start(2)
	s.until("h2 becomes a peer", func() error { return missing(s.hosts[2].node.IsPeer()) })
	saved := s.snapshot()
	s.until("h2 is barred", func() error {
		_, err := s.client(1).BarPeer(ctx, "h2", api.PeerRequest{})
		return err
	})
	s.until("h2 leaves the group", func() error { return missing(s.hosts[2].node.Role() == cluster.RoleNone) })
	s.stopAll()

	plan, err := rescue.PlanRestore(ctx, s.config(1), saved, rescue.RestoreOptions{Older: true})
	s.must(err)
	s.must(plan.Do())
	s.start(2)
	s.start(1)
	barred := s.identity(2).HostID
	s.until("the bar is back", func() error {
		v := s.hosts[1].state.View()
		if s.hosts[2].node.Role() != cluster.RoleNone || v.Era() > 0 && v.MayBecomePeer(barred) {
			t.Fatal("the barred host may have the restored state")
		}
		if _, ok := v.PeerBar(barred); !ok || v.AccessUnchecked() {
			return errors.Join(s.sees(1, barred), fmt.Errorf("barred: %v", ok))
		}
		return nil
	})
}
