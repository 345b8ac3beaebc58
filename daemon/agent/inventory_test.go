package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/rolls/guestapi"
)

// inventoryRig has a frontend that gives a scripted answer, and counts the questions.
type inventoryRig struct {
	*rig
	says    atomic.Pointer[hostops.GuestResult]
	asked   atomic.Int32
	version uint64
}

// newInventoryRig starts a frontend whose roll has one ability.
func newInventoryRig(t *testing.T, ability guestapi.Ability) *inventoryRig {
	roll := "name: base\nversion: \"1\"\ndescription: for tests\napply: {\"*\": {abilities: [" + ability + "]}}\n"
	r := &inventoryRig{rig: newRigOf(t, fake.Config{}, catalogOf(t, fstest.MapFS{"base/roll.yaml": {Data: []byte(roll)}}))}
	r.say(`{"versions":{"ssh":"2"}}`)
	r.host.Handle(guestapi.Inventory.Path(), func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
		r.asked.Add(1)
		return *r.says.Load()
	})
	r.inventoryEvery = InventoryEvery
	r.start()
	r.assign(model.InventoryWork{})
	r.await("the frontend", func() bool { return r.node().State == model.ObjReady })
	return r
}

func (r *inventoryRig) say(text string) { r.says.Store(&hostops.GuestResult{Stdout: []byte(text)}) }

func (r *inventoryRig) assign(work model.InventoryWork) {
	r.version++
	as := r.cluster(r.version, 1)
	as.Nodes[0].Inventory = work
	r.peer.set(as)
}

func TestAnInventoryIsTakenAfterTheBootAndReportedUntilTheStateHasIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInventoryRig(t, guestapi.Inventory)
		defer r.end()
		if pass(time.Minute); r.asked.Load() > 0 {
			t.Error("it was asked in its first minute")
		}
		pass(2 * time.Minute)
		first := r.node().Inventory
		if first.Inventory().Versions["ssh"] != "2" {
			t.Fatalf("it reports %+v", first)
		}
		r.assign(model.InventoryWork{Digest: first.Digest})
		if pass(time.Hour); r.node().Inventory.Digest != "" || r.asked.Load() > 7 {
			t.Errorf("after %d equal answers it reports %+v", r.asked.Load(), r.node().Inventory)
		}
		r.say(`{"versions":{"ssh":"3"}}`)
		if pass(11 * time.Minute); r.node().Inventory.Inventory().Versions["ssh"] != "3" {
			t.Errorf("after an update it reports %+v", r.node().Inventory)
		}
	})
}

func TestAFreshAnswerComesAtOnceOrWhenTheNodeIsNoLongerBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInventoryRig(t, guestapi.Inventory)
		defer r.end()
		r.assign(model.InventoryWork{Asked: 7})
		pass(5 * time.Second)
		first := r.node().Inventory
		if first.Asked != 7 {
			t.Fatalf("it reports %+v", first)
		}
		answer := r.says.Swap(&hostops.GuestResult{Exit: guestapi.ExitBusy})
		r.assign(model.InventoryWork{Digest: first.Digest, Asked: 9})
		if pass(time.Minute); r.node().Inventory.Digest != "" {
			t.Errorf("while the node is busy it reports %+v", r.node().Inventory)
		}
		r.says.Store(answer)
		if pass(20 * time.Second); r.node().Inventory.Asked != 9 {
			t.Errorf("afterwards it reports %+v", r.node().Inventory)
		}
	})
}

func TestANodeOfAnOlderBaseIsNotAskedForItsInventory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newInventoryRig(t, guestapi.Space)
		defer r.end()
		if pass(time.Hour); r.node().Inventory.Digest != "" {
			t.Errorf("it reports %+v", r.node().Inventory)
		}
		r.assign(model.InventoryWork{Asked: 7})
		if pass(5 * time.Second); r.node().Inventory.Inventory().Failure == "" || r.asked.Load() > 0 {
			t.Errorf("after %d questions it reports %+v", r.asked.Load(), r.node().Inventory)
		}
	})
}

func TestWhatANodeSaysOfItsInventoryIsBounded(t *testing.T) {
	item := `{"kind":"added","name":"/etc/\u001b[2J\n` + strings.Repeat("a", 500) + `"},`
	got := readInventory(`{"more":-5,"additions":[{"kind":"<b>","name":"x"},` + strings.Repeat(item, 199) + `{"kind":"held"}]}`).Report(0)
	said := got.Inventory()
	if all := (api.NodeAdditions{Items: said.Additions, More: said.More}); all.Count() != 201 || strings.ContainsAny(all.Summary(100), "\x1b\n<") {
		t.Errorf("%d additions: %.200q", all.Count(), all.Summary(100))
	}
	if len(got.Body) > 16<<10 {
		t.Errorf("%d bytes", len(got.Body))
	}
	for _, nonsense := range []string{"", "Segmentation fault", `{"additions":[`} {
		if readInventory(nonsense).Failure == "" {
			t.Errorf("%q counts as an answer", nonsense)
		}
	}
}

func TestTheLargestAnswersOfAllNodesLeaveAReportFitForTheLog(t *testing.T) {
	largest := model.Inventory{Versions: map[string]string{}}
	quotes := strings.Repeat(`"`, 1000)
	for i := range 1000 {
		largest.Versions[fmt.Sprintf("%04d%s", i, quotes[:model.PackageTextMax-4])] = quotes[:model.PackageTextMax]
		largest.Additions = append(largest.Additions, api.Addition{Kind: api.AdditionPackage, Name: quotes, Version: quotes})
	}
	objects := slices.Repeat([]model.Object{{Inventory: largest.Report(0)}}, 100)
	deferInventories(objects)
	if report, _ := json.Marshal(objects); len(report) > model.CommandBytesMax/8 || objects[0].Inventory.Digest == "" {
		t.Errorf("the report has %d bytes, and its first answer %d", len(report), len(objects[0].Inventory.Body))
	}
}
