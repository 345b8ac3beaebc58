//go:build oracle

package world

import (
	"maps"
	"slices"
	"testing"

	"vcn/api"
)

// One pair is played with -tags oracle -run 'EveryPair/worker/evict/off/leave$' -v -story.
func TestEveryPairOfOperationsComesToRest(t *testing.T) {
	c := oneRoll(t)
	for _, p := range allPairs() {
		name := p.String()
		if p.back {
			name += " and back"
		}
		t.Run(name, func(t *testing.T) { p.play(t, c, p.meet) })
	}
	for _, p := range pairsInShutdown() {
		t.Run(p.String(), func(t *testing.T) { p.play(t, c, p.meetShutdown) })
	}
}

func TestEveryPairOfAFrontendEndsWithTheRightSize(t *testing.T) {
	c := oneRoll(t)
	for _, p := range allPairs() {
		if p.role == api.RoleFrontend && !p.back {
			t.Run(p.String(), func(t *testing.T) { p.withNextSize().play(t, c, p.meet) })
		}
	}
}

func TestEveryPairWithARebootComesToRest(t *testing.T) {
	c := oneRoll(t)
	for _, p := range pairsWithReboot() {
		name := p.String()
		if p.back {
			name += " and back"
		}
		t.Run(name, func(t *testing.T) { p.play(t, c, p.planRebootAtStage) })
	}
	for _, p := range pairsInReboot() {
		t.Run(p.String(), func(t *testing.T) { p.play(t, c, p.meetReboot) })
	}
}

// workWithin is how many worlds it may take until each task has had work.
const workWithin = 1020

// A task counts as played once the state has taken one of its commands. The names come from control's table.
func TestEveryTaskOfTheLeaderWorksInSomeWorld(t *testing.T) {
	c, worked := oneRoll(t), map[string]int{}
	for seed := range uint64(workWithin) {
		for task, n := range play(t, c, seed, planFaults(seed), tamper{}, nil).worked {
			worked[task] += n
		}
		if slices.Min(slices.Collect(maps.Values(worked))) > 0 {
			t.Logf("commands of each task in %d worlds: %v", seed+1, worked)
			return
		}
	}
	t.Errorf("a task has no work in %d worlds: give people or faults a way to cause some. Commands of each task: %v", workWithin, worked)
}

func TestDisksAreCopiedInEveryWayInSomeWorld(t *testing.T) {
	c := oneRoll(t)
	missing := []string{"move by pull", "move by mirror", "snapshot by freeze", "snapshot by mirror", "snapshot by clone", "restore by load", "backup"}
	for seed := uint64(1); len(missing) > 0; seed += 4 { // see furnish
		if seed > 4*workWithin {
			t.Fatalf("no %v in %d worlds", missing, workWithin)
		}
		copied := play(t, c, seed, planFaults(seed), tamper{}, nil).copied
		missing = slices.DeleteFunc(missing, func(way string) bool { return copied[way] > 0 })
	}
}
