package fsm

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

// fullOfWorkers has the frontend alone on c, and a worker that fills a. Both disks are on b. Host c is lost.
func fullOfWorkers(t *testing.T) *world {
	w := formed(t)
	w.must(HostRegister{Host: testHost("c", api.ClassGateway, api.ClassCompute)})
	w.must(w.create(want{name: "lab", front: "c", workers: []string{"a"}, disks: []string{"b"}, cpus: 8, so: day}))
	w.work(4, abc...)
	w.must(loseC)
	return w
}

func (w *world) borrow(host string, lenders ...string) RoomBorrow {
	return RoomBorrow{Reservation: "r1", Modified: w.get("r1").Modified, Move: w.moves("frontend", host).Moves[0], Lenders: lenders}
}

func (w *world) returnRoom(node, host string) RoomReturn {
	return RoomReturn{Reservation: "r1", Modified: w.get("r1").Modified, Moves: w.moves(node, host).Moves}
}

func TestFrontendStartsInBorrowedRoomOnlyWhenTheWorkerIsOff(t *testing.T) {
	w := fullOfWorkers(t)
	w.refusedWith(ErrNoCapacity, w.moves("frontend", "a"))
	stillRuns := w.obedient("a")
	w.must(w.borrow("a", "compute-0"))
	w.work(2, "b")
	stillRuns.Applied = w.f.Index()
	w.must(stillRuns)
	if worker, front := w.workOf("a", "compute-0"), w.workOf("a", "frontend"); !worker.Off || worker.Cut || front.Run {
		t.Fatalf("the worker still runs, and its host is told %+v and %+v", worker, front)
	}
	w.work(2, "a")
	w.nodeIs("frontend", model.NodeReady)
	w.refusedWith(ErrState, power(api.PowerStart, "compute-0"))
}

func TestOnlyTheFrontendOfALostHostBorrowsRoom(t *testing.T) {
	w := fullOfWorkers(t)
	w.refusedWith(ErrInvalid, w.borrow("a"))
	w.refusedWith(ErrInvalid, w.borrow("a", "frontend"))
	w.refusedWith(ErrInvalid, w.borrow("a", "compute-0", "compute-0"))
	w.refusedWith(ErrInvalid, w.borrow("b", "compute-0"))
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
	w.refusedWith(ErrState, w.borrow("a", "compute-0"))
}

func TestLenderStartsOnlyWhereItHasRoom(t *testing.T) {
	w := fullOfWorkers(t)
	w.must(w.borrow("a", "compute-0"))
	w.refusedWith(ErrState, w.returnRoom("compute-0", "b")) // it is not off yet
	w.work(3, "a", "b")
	w.refusedWith(ErrNoCapacity, w.returnRoom("compute-0", "a"))
	w.must(w.returnRoom("compute-0", "b"))
	w.work(3, "a", "b")
	if n, r := w.nodeIs("compute-0", model.NodeReady), w.get("r1"); n.Host != "b" || r.FormerRoom.Host != "" {
		t.Errorf("it is on %s, and its cluster keeps %+v", n.Host, r.FormerRoom)
	}
}

func TestForgottenHostKeepsNoRoomForAFrontend(t *testing.T) {
	w := fullOfWorkers(t)
	w.must(w.borrow("a", "compute-0"))
	w.forget("c")
	if _, known := w.f.View().Host("c"); known {
		t.Errorf("the cluster still books %v", w.f.View().BookingsOf("r1"))
	}
}
