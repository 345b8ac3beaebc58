package webui_test

import (
	"net/url"
	"sync"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestThePagesNameUpdatesAndWhatANewDiskDrops(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserve(controltest.Spec("render", 2))
	s.Settle()
	s.BuildUpdate(c.ID, "openssh-server")
	s.ReportAdditions("compute-1", api.Addition{Kind: api.AdditionPackage, Name: "htop"}, api.Addition{Kind: api.AdditionAdded, Name: "/opt/<b>"})
	v := s.visitor(s.token("studio"))
	v.get(page(c)).wants(t, "frontend,compute-[0-1]: image built", "1 update missing (openssh-server)", "compute-1: package htop, /opt/&lt;b&gt; (added)", page(c)+"/updates")
	v.get(page(c)+"/updates").wants(t, "<h2>compute-1</h2>", "openssh-server", "Additions: 2.", "Ask the nodes now", "vcnctl image updates render --ask")
	v.get(page(c)+"/sure?do=reinstall&of=compute-1").wants(t, "Lost from compute-1: package htop, /opt/&lt;b&gt; (added).")
}

func TestThePageAsksNodesAndWaitsForTheirAnswers(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 1})
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	v := s.visitor(s.token("studio"))
	var hosts sync.WaitGroup
	t.Cleanup(hosts.Wait)
	hosts.Go(func() {
		for view := s.FSM.View(); t.Context().Err() == nil; view = s.FSM.View() {
			if r, _ := view.Reservation(c.ID); view.Additions(&r.Nodes[1]).Pending {
				s.ReportAdditions("compute-0", api.Addition{Kind: api.AdditionEdited, Name: "/etc/just-now"})
				return
			}
			s.FSM.WatchIndex(t.Context(), view.Index())
		}
	})
	v.post(page(c)+"/updates/ask", url.Values{}).wants(t, "/etc/just-now (edited)")
}
