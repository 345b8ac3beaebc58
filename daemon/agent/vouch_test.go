package agent

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops/fake"
)

// storageAnswers makes the storage host vouch for all disks, or not answer.
func (p *peer) storageAnswers(yes bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.storage = nil
	if yes {
		p.storage = func(_ string, disks map[string]string) (time.Duration, []string, error) {
			return vouchLasts, slices.Collect(maps.Keys(disks)), nil
		}
	}
}

func TestWithoutALeaderANodeGoesOnWhileItsStorageHostVouches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		as := r.elsewhere(1, 1)
		as.Nodes[0].Storage = "h2"
		r.peer.set(as)
		r.ready()
		r.peer.storageAnswers(true)
		r.peer.silence(errors.New("nobody leads"))
		for range 36000 {
			time.Sleep(100 * time.Millisecond)
			if !r.speaks(1) {
				t.Fatal("it falls silent although nobody can have its disk")
			}
		}
		r.peer.storageAnswers(false)
		time.Sleep(vouchLasts + time.Millisecond)
		if r.speaks(1) {
			t.Error("10 s after the last word of its storage host it still speaks")
		}
	})
}

func TestADiskIsGivenToNobodyElseWhileItsHostVouches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		served := func(version, generation uint64, host, user string) {
			as := r.cluster(version, generation)
			as.Nodes, as.Clusters, as.Networks = nil, nil, nil
			as.Volumes[0].Access = []model.AccessWork{{Host: host, Addr: "192.0.2.7", User: user, Secret: "0123456789ab"}}
			r.peer.set(as)
		}
		generation := func() uint64 {
			all, err := r.host.Targets().List(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if len(all) == 0 {
				return 0
			}
			return all[0].Generation
		}
		served(1, 1, "h2", "one")
		r.await("the disk to be served", func() bool { return generation() == 1 })
		time.Sleep(time.Hour)
		for _, c := range []struct{ host, user string }{{"h3", "one"}, {"h2", "two"}, {"h2", ""}} {
			if _, kept := r.agent.Vouch(c.host, map[string]string{volumeID: c.user}); len(kept) > 0 {
				t.Errorf("it vouches to %s with user %q", c.host, c.user)
			}
		}
		lasts, kept := r.agent.Vouch("h2", map[string]string{volumeID: "one", "other": "x"})
		if !slices.Equal(kept, []string{volumeID}) {
			t.Fatalf("it vouches for %v", kept)
		}
		served(2, 2, "h3", "two")
		time.Sleep(lasts + time.Second)
		if g := generation(); g != 1 {
			t.Fatalf("the disk has generation %d before the time of the vouch is over", g)
		}
		if _, kept := r.agent.Vouch("h2", map[string]string{volumeID: "one"}); len(kept) > 0 {
			t.Error("it vouches for a disk that is to go to another host")
		}
		time.Sleep(vouchMargin)
		r.await("the disk to change hands", func() bool { return generation() == 2 })

		served(3, 3, "h4", "three")
		time.Sleep(time.Second)
		if g := generation(); g != 3 {
			t.Errorf("without a vouch the disk has generation %d after a second, want 3", g)
		}
	})
}

func TestStoreVouchesInACensusOnlyForTheHostThatItServes(t *testing.T) {
	withStore(t, func(t *testing.T, r *rig) {
		servedTo := func(host string) []model.VolumeWork {
			disks := blanks("dv-a")
			disks[0].Access = []model.AccessWork{{Host: host, Addr: "192.0.2.7", User: host, Secret: "0123456789ab"}}
			return disks
		}
		r.follow(model.Assignment{Version: 9, Volumes: servedTo("h3")})
		for want, host := range []string{"h2", "h3"} {
			r.follow(model.Assignment{Version: uint64(100 + want), Era: 1, Census: true, Volumes: servedTo(host)})
			if _, kept := r.agent.Vouch(host, map[string]string{"dv-a": host}); len(kept) != want {
				t.Errorf("it vouches to %s for %v", host, kept)
			}
		}
	})
}
