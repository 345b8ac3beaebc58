package sharedstore

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"vcn/api"
	"vcn/daemon/agent"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/rbd"
	"vcn/internal/caller"
)

type site struct {
	*controltest.Rig
	*Keeper
}

func newSite(t *testing.T) site {
	r := controltest.New(t, controltest.Options{})
	return site{r, &Keeper{Pool: &rbd.Client{Pool: "vcn", User: "vcn"}, Class: "ceph", State: r.FSM, Leader: r.Control,
		Leads: func(context.Context) error { return nil }, Log: slog.New(slog.DiscardHandler)}}
}

// add registers a pool.
func (s site) add(t *testing.T, id string) {
	t.Helper()
	h, err := s.record(id, rbd.Room{Copies: 3, OfferBytes: 1 << 40})
	if err := errors.Join(err, s.Leader.RegisterHost(t.Context(), h)); err != nil {
		t.Fatal(err)
	}
}

func (s site) forget(id string) {
	s.Apply(fsm.HostStatusSet{Host: id, Status: model.HostDead})
	s.Apply(fsm.HostForget{Host: id, Notice: "notice"})
}

func TestPoolIsANewStoreOnlyIfEmptyAndTheOldOneIsForgotten(t *testing.T) {
	s := newSite(t)
	expect := func(had string, empty bool, want, advice string) {
		t.Helper()
		if id, err := s.chooseID(had, empty); id != want || err != nil && !strings.Contains(err.Error(), advice) {
			t.Errorf("a pool with the ID %q, empty %v: %q, %v", had, empty, id, err)
		}
	}
	expect("", true, "ceph-vcn", "")
	s.add(t, "ceph-vcn")
	expect("ceph-vcn", true, "ceph-vcn", "")
	expect("", false, "ceph-vcn", "")
	expect("", true, "", "vcnctl host forget ceph")
	expect("ceph-other", false, "", "its old name")
	s.forget("ceph-vcn")
	expect("ceph-vcn", false, "", "rbd export")
	expect("ceph-vcn", true, "ceph-vcn.2", "")
	expect("", true, "ceph-vcn.2", "")
	s.add(t, "ceph-vcn.2")
	expect("ceph-vcn.2", false, "ceph-vcn.2", "")
	s.forget("ceph-vcn.2")
	expect("", true, "ceph-vcn.3", "")
}

func TestNewStoreTakesTheNameWhileLostVolumesKeepTheOldRecord(t *testing.T) {
	s := newSite(t)
	s.add(t, "ceph-vcn")
	who := caller.Caller{Token: "op"}
	_, err := s.Control.CreateVolume(t.Context(), who, api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB, Storage: "ceph"})
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	if _, err := s.record("ceph-vcn.2", rbd.Room{}); err == nil || !strings.Contains(err.Error(), "host forget ceph") {
		t.Errorf("beside the old store: %v", err)
	}
	s.forget("ceph-vcn")
	s.add(t, "ceph-vcn.2")
	old, _ := s.State.View().Host("ceph-vcn")
	if h, _ := s.State.View().HostByName("ceph"); h.ID != "ceph-vcn.2" || old.Status != model.HostForgotten {
		t.Errorf("the name is that of %q, and the old store is %q", h.ID, old.Status)
	}
}

func TestRecordTellsWhatThePoolLacks(t *testing.T) {
	h, err := newSite(t).record("ceph-vcn", rbd.Room{Measured: true, TotalBytes: 1 << 40, Warning: "an OSD is down"})
	if err != nil || !h.NoBackups || h.Room != (model.StoreRoom{Level: api.RoomFull, Warning: "an OSD is down"}) {
		t.Errorf("%+v, %v", h, err)
	}
}

func TestLeaderWithoutTheKeySaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		s.add(t, "ceph-vcn")
		term, end := context.WithCancel(t.Context())
		go s.Run(term)
		synctest.Wait()
		if h, _ := s.State.View().Host("ceph-vcn"); h.Status != model.HostDead || !strings.Contains(s.Warning(), "lacks the key of client.vcn") {
			t.Errorf("the store is %s, and the warning %q", h.Status, s.Warning())
		}
		end()
		if synctest.Wait(); s.Warning() != "" {
			t.Errorf("after its term: %s", s.Warning())
		}
	})
}

type noteBook struct {
	noteStore
	err     error
	written []string
}

func (b *noteBook) WriteNote(_ context.Context, _ string, note []byte) error {
	if b.err == nil {
		b.written = append(b.written, string(note))
	}
	return b.err
}

func TestFullPoolGetsWhatIsKeptLaterAndBeginsNoCopy(t *testing.T) {
	book := &noteBook{err: hostops.ErrNoSpace}
	n := &notes{ctx: t.Context(), store: book}
	if err := errors.Join(n.Write(agent.KeptFile, []byte("old")), n.Write(agent.KeptFile, []byte("new")), n.catchUp()); err != nil {
		t.Error(err)
	}
	if err := n.Write(agent.IncomingFile, []byte("try")); !errors.Is(err, hostops.ErrNoSpace) {
		t.Errorf("a copy begins: %v", err)
	}
	book.err = nil
	if err := errors.Join(n.catchUp(), n.catchUp()); err != nil || len(book.written) != 1 || book.written[0] != "new" {
		t.Errorf("the pool got %q: %v", book.written, err)
	}
}
