package agent

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

func (p *peer) Holdings(_ context.Context, h model.Holdings) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holdings = append(p.holdings, h)
	return nil
}

func (p *peer) takeHoldings() (held []model.Holdings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	held, p.holdings = p.holdings, nil
	return held
}

func TestHostInARecoveryKeepsItsAssignmentAndChangesNothing(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.follow(model.Assignment{Version: 4, Volumes: blanks("dv-old")})
		r.host.Fail("Volumes.Ensure", 1000, hostops.ErrNoSpace)
		r.host.Fail("Volumes.Remove", 1000, hostops.ErrBusy)
		r.follow(model.Assignment{Version: 5, Volumes: blanks("dv-new")})
		r.peer.set(model.Assignment{Version: 100, Era: 1, Hold: "h1"})
		synctest.Wait()
		r.host.Heal("Volumes.Ensure")
		r.host.Heal("Volumes.Remove")
		for _, when := range []string{"at first", "after a restart"} {
			time.Sleep(time.Minute)
			r.end()
			held := r.peer.takeHoldings()
			if len(held) < 2 || held[0].Assignment.Version != 5 || len(held[0].Disks) != 1 {
				t.Errorf("%s it answers %+v", when, held)
			}
			if has := r.host.Inventory().Volumes; !slices.Equal(has, []string{"dv-old"}) {
				t.Errorf("%s it has %v", when, has)
			}
			r.start()
		}
		synctest.Wait()
		if r.agent.Learn(model.Assignment{Host: "h1", Version: 6}) == nil {
			t.Error("it takes an assignment of the group before")
		}
		r.follow(model.Assignment{Version: 101, Era: 1, Allowed: 100, Discards: true, Discard: []string{"dv-old"}, Volumes: blanks("dv-new")})
		if _, holds := r.agent.Holdings(); holds || !slices.Equal(r.host.Inventory().Volumes, []string{"dv-new"}) {
			t.Errorf("afterwards it has %v; it holds: %v", r.host.Inventory().Volumes, holds)
		}
	})
}

func TestHostInARecoveryMakesNoNetwork(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		r.host.Fail("Networks.Ensure", 1000, hostops.ErrBusy)
		r.follow(model.Assignment{Version: 5, Networks: []model.NetworkWork{{Reservation: "res-1", VLAN: 100}}})
		r.peer.set(model.Assignment{Version: 100, Era: 1, Hold: "h1"})
		synctest.Wait()
		r.host.Heal("Networks.Ensure")
		time.Sleep(time.Minute)
		if has := r.host.Inventory(); !has.Empty() {
			t.Errorf("it has %+v", has)
		}
	})
}
