package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func TestLargeReportsAndASlowLeaderLengthenThePause(t *testing.T) {
	for _, c := range []struct {
		objects    int
		took, want time.Duration
	}{
		{2, time.Millisecond, reportGapMin},
		{100, time.Millisecond, 1500 * time.Millisecond},
		{2, 200 * time.Millisecond, 800 * time.Millisecond},
		{5000, time.Minute, reportGapMax},
	} {
		if got := reportGap(model.HostReport{Objects: make([]model.Object, c.objects)}, c.took); got != c.want {
			t.Errorf("%d objects, taken in %v: %v, want %v", c.objects, c.took, got, c.want)
		}
	}
}

func TestAHostOfALargeClusterReportsWhenItsWorkIsDone(t *testing.T) {
	busy := []model.Object{{Kind: model.KindNode, State: model.ObjReady, Config: api.ConfigUpdating}}
	for name, c := range map[string]struct {
		hosts        int
		node         model.NodeWork
		aSecondLater []model.Object
		want         time.Duration
	}{
		"a small cluster":  {hosts: batchHostsMin - 1},
		"the work ends":    {hosts: 100, want: time.Second},
		"the work hangs":   {hosts: 40, aSecondLater: busy, want: 2 * time.Second},
		"a huge cluster":   {hosts: 1000, aSecondLater: busy, want: batchMax},
		"a frontend":       {hosts: 100, node: model.NodeWork{Frontend: true}},
		"a node migrates":  {hosts: 100, node: model.NodeWork{Migration: &model.Migration{}}},
		"a disk is handed": {hosts: 100, aSecondLater: append(busy, model.Object{Kind: model.KindVolume, Migration: 7}), want: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			as := model.Assignment{Nodes: []model.NodeWork{c.node}, Networks: []model.NetworkWork{{Peers: make([]string, c.hosts)}}}
			r, began := newReporter(nil, nil), time.Now()
			r.set(model.HostReport{Objects: busy}, as)
			defer time.AfterFunc(time.Second, func() { r.set(model.HostReport{Objects: c.aSecondLater}, as) }).Stop()
			if r.afterBatch(t.Context(), began); time.Since(began) != c.want {
				t.Errorf("%s: it waits %v, want %v", name, time.Since(began), c.want)
			}
		})
	}
}
