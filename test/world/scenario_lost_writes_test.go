package world

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

const lostWritesMail = "has crashed and may have lost the latest writes"

// boots returns the number of the present boot of each node.
func (s *scenario) boots() map[string]int {
	out := map[string]int{}
	for _, n := range s.cluster().Nodes {
		out[n.Name] = s.host(n.Host).machine.Boot(s.id, n.Name)
	}
	return out
}

func TestOnlyTheNodesOfACrashedStoreBootAgain(t *testing.T) {
	playScenario(t, func(site *scenario) {
		s := strandWorker(site, "")
		before := s.boots()
		powerOn := s.inflict("power", s.store)
		s.run(2 * time.Minute)
		powerOn()
		s.wantClusterRunning()
		after := s.boots()
		for _, n := range s.cluster().Nodes {
			booted := after[n.Name] != before[n.Name]
			s.require(booted == (s.storeOf(n.Volume) == s.store), "%s has its disk on %s, and has booted: %t", n.Name, s.storeOf(n.Volume).id, booted)
		}
		s.require(s.now().Volume == s.first.Volume, "%s has not kept its disk", s.first.Name)
		s.wantMails(1, lostWritesMail)
	})
}

func TestFrontendBootsAgainWhenOnlyItsHomesHaveLostWrites(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.sendMails()
		spec := mailedLab("lab")
		spec.AtEnd = &api.AtEnd{KeepHomes: "kept"} // such homes can move without the frontend's disk
		s.startCluster(spec)
		s.moveVolume(s.homes())
		store := s.storeOf(s.homes())
		s.require(store != s.storeOf(s.node().Volume), "the homes are beside the frontend's disk")
		before := s.boots()
		s.inflict("power", store)() // gossip does not even notice it
		s.run(time.Minute)
		s.wantClusterRunning()
		s.require(s.boots()[s.name] != before[s.name], "the frontend has not booted")
		s.wantMails(1, lostWritesMail)
	})
}

func TestNoNodeBootsAgainAfterACleanRebootOfItsStore(t *testing.T) {
	playScenario(t, func(site *scenario) {
		s := strandWorker(site, "")
		before := s.boots()
		s.store.powerOff()
		s.run(2 * time.Minute)
		s.store.powerOn(false)
		s.wantClusterRunning()
		after := s.boots()
		s.require(!slices.ContainsFunc(s.cluster().Nodes, func(n model.Node) bool { return after[n.Name] != before[n.Name] }), "boots %v, before %v", after, before)
		s.wantMails(0, lostWritesMail)
	})
}
