package agent

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls"
	"vcn/rolls/guestapi"
)

// The agent asks its nodes how they differ from their images: now and then, and at once when the state wants a
// fresh answer. An answer is in the host's report only until the state has it.

const (
	// InventoryEvery is the usual Config.InventoryEvery.
	InventoryEvery = 10 * time.Minute
	// inventoryAfterReady leaves the processor to a node's first jobs, and to the boots of its host, which these may wait for.
	inventoryAfterReady = 2 * time.Minute
	inventoryPoll       = 2 * time.Second
	inventoryRetry      = 15 * time.Second
	inventoryTimeMax    = 2 * time.Minute
	inventoriesAtOnce   = 2
	// A node that takes long to answer is left alone inventoryRest times as long, unless it updates in place.
	inventoryRest = 100
	// A node that updates in place is asked updatesPerDeadline times within the policy's PatchWithin, as often as it updates.
	updatesPerDeadline = 14
)

// inventoryState is what is known of one node's inventory.
type inventoryState struct {
	ready   time.Time // since when the node is ready; zero while it is not
	asking  bool
	began   time.Time     // of the last question
	took    time.Duration // and its length
	missed  bool          // the node was too slow or too busy for it
	written int64         // space.written before the last answer
	report  model.InventoryReport
}

// inventoryOf returns what a running node reports of its inventory. Only a node that is ready is asked.
func (in diffInput) inventoryOf(n model.NodeWork, ready bool) model.InventoryReport {
	s := in.inventories[leasedNode(n)]
	switch {
	case !ready:
		s.ready = time.Time{}
	case s.ready.IsZero():
		s.ready = in.now
	}
	if in.inventories[leasedNode(n)] = s; !n.Inventory.Lacks(s.report) {
		return model.InventoryReport{}
	}
	return s.report
}

// deferInventories leaves answers out of a report that they would make too large for the log. They follow once the state
// has the others.
func deferInventories(objects []model.Object) {
	left := model.InventoryBytesMax
	for i := range objects {
		if size := len(objects[i].Inventory.Body); size <= left {
			left -= size
		} else {
			objects[i].Inventory = model.InventoryReport{}
		}
	}
}

// probeInventories hands start a question for each node that is due. It returns the pause before the next round.
func (a *Agent) probeInventories(ctx context.Context, start func(ask func())) time.Duration {
	as, due := a.inventoriesDue()
	for _, n := range due {
		start(func() { a.askInventory(ctx, n, as.Clusters[n.Reservation]) })
	}
	return inventoryPoll
}

// LookAtInventories asks the nodes that are due, one after the other. Whoever calls it instead of Run drives time, as with Look.
func (a *Agent) LookAtInventories(ctx context.Context) {
	for asked := true; asked && ctx.Err() == nil; {
		asked = false
		a.probeInventories(ctx, func(ask func()) {
			asked = true
			ask()
		})
	}
}

// inventoriesDue returns the nodes to ask now, those first that the state waits for. It forgets nodes that are no longer here.
func (a *Agent) inventoriesDue() (as model.Assignment, due []model.NodeWork) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var routine []model.NodeWork
	here, free := map[hostops.LeasedNode]bool{}, inventoriesAtOnce
	for _, n := range a.assign.Nodes {
		here[leasedNode(n)] = true
		switch s := a.inventories[leasedNode(n)]; {
		case s.asking:
			free--
		case s.ready.IsZero(), !askable(n):
		case s.missed && time.Since(s.began) < s.took+inventoryRetry:
		case n.Inventory.Asked != 0 && !n.Inventory.AnsweredBy(s.report):
			due = append(due, n)
		case a.routineDue(n, s):
			routine = append(routine, n)
		}
	}
	maps.DeleteFunc(a.inventories, func(n hostops.LeasedNode, s inventoryState) bool { return !here[n] && !s.asking })
	due = append(due, routine[:min(len(routine), max(free-len(due), 0))]...)
	for _, n := range due {
		s := a.inventories[leasedNode(n)]
		s.asking = true
		a.inventories[leasedNode(n)] = s
	}
	return a.assign, due
}

// routineDue reports whether it is time for a node's next answer. The caller holds a.mu.
func (a *Agent) routineDue(n model.NodeWork, s inventoryState) bool {
	every := max(a.cfg.InventoryEvery, inventoryRest*s.took)
	updatesInPlace := n.Frontend || n.Appliance == rolls.ApplianceLogin
	if within := a.assign.Clusters[n.Reservation].PatchWithin; within > 0 && updatesInPlace {
		every = min(every, within/updatesPerDeadline)
	}
	switch written := a.spaces[leasedNode(n)].written; {
	case a.cfg.InventoryEvery <= 0, time.Since(s.ready) < min(every, inventoryAfterReady):
		return false
	case s.began.IsZero():
		return time.Since(a.boots.last) >= inventoryAfterReady || time.Since(s.ready) >= every
	case written > 0 && written == s.written:
		return false
	}
	return time.Since(s.began) >= every
}

// askInventory asks one node. What it said before stands if it is too slow or too busy.
func (a *Agent) askInventory(ctx context.Context, n model.NodeWork, c model.ClusterWork) {
	ctx, cancel := context.WithTimeout(ctx, inventoryTimeMax)
	defer cancel()
	a.mu.Lock()
	began, written := time.Now(), a.spaces[leasedNode(n)].written
	a.mu.Unlock()
	report, answered := a.takeInventory(ctx, n, c)
	a.mu.Lock()
	defer a.mu.Unlock()
	s := a.inventories[leasedNode(n)]
	s.asking, s.began, s.took, s.missed = false, began, time.Since(began), !answered
	if answered {
		s.written, s.report = written, report
	}
	if a.inventories[leasedNode(n)] = s; n.Inventory.Lacks(s.report) {
		a.poke()
	}
}

// takeInventory returns a node's answer. A node whose rolls lack the ability has none, unless the state waits for one.
func (a *Agent) takeInventory(ctx context.Context, n model.NodeWork, c model.ClusterWork) (report model.InventoryReport, answered bool) {
	names, packages := n.Software(c)
	recipe, err := a.resolve(ctx, names, packages, n.Appliance)
	switch {
	case err != nil:
		return report, false
	case slices.Contains(recipe.Abilities(), guestapi.Inventory):
	case n.Inventory.Asked == 0:
		return report, true
	default:
		return model.Inventory{Failure: "its disk has an older roll base than 1.6"}.Report(n.Inventory.Asked), true
	}
	out, err := a.inGuest(ctx, n, nil, guestapi.Inventory.Path(), "report")
	switch {
	case unanswered(err):
		return report, false
	case absent(err):
		return model.Inventory{Failure: guestapi.Inventory.Path() + " is missing"}.Report(n.Inventory.Asked), true
	case err != nil:
		return model.Inventory{Failure: err.Error()}.Report(n.Inventory.Asked), true
	}
	return readInventory(out).Report(n.Inventory.Asked), true
}

// readInventory makes a node's answer fit to be shown to people.
func readInventory(out string) model.Inventory {
	var said guestapi.InventoryReport
	if err := json.Unmarshal([]byte(out), &said); err != nil {
		return model.Inventory{Failure: "its answer is not understood"}
	}
	inventory := model.Inventory{Versions: map[string]string{}, More: said.More}
	for name, version := range said.Versions {
		if words(name) == name {
			inventory.Versions[name] = words(version)
		}
	}
	for _, item := range said.Additions {
		inventory.Additions = append(inventory.Additions, api.Addition{Kind: api.AdditionKind(item.Kind), Name: words(item.Name), Version: words(item.Version)})
	}
	return inventory
}
