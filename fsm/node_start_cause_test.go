package fsm

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func (w *world) wantDegraded(text string) {
	w.t.Helper()
	if c := w.get("r1").Conditions; len(c) != 1 || c[0].Message != text {
		w.t.Fatalf("format %d: the conditions are %+v, want %q", w.format, c, text)
	}
}

func (w *world) guestsAreOff(host string) {
	w.reportNodes(host, func(o *model.Object) { o.State = model.ObjWorking })
}

func TestNodeSaysThatItStartsAfterARestartOfItsHost(t *testing.T) {
	for format, cause := range map[byte]string{formatFifthRelease: "", entryFormat: " after a restart of its host host-c"} {
		w := threeHosts(t).inFormat(format)
		for _, boot := range []string{"first", "second", "second"} {
			c := testHost("c", api.ClassCompute)
			c.Boot.ID = boot
			w.must(HostRegister{Host: c})
		}
		w.guestsAreOff("c")
		w.wantDegraded("compute-1 is starting" + cause)

		w.work(1, "c")
		w.pass(time.Hour)
		w.guestsAreOff("c")
		w.wantDegraded("compute-1 is starting")
	}
}

func TestNodeSaysThatItStartsAfterTheLossOfItsHost(t *testing.T) {
	for format, cause := range map[byte]string{formatFifthRelease: "", entryFormat: " on host host-a, after the loss of its former host"} {
		w := threeHosts(t).inFormat(format)
		w.must(loseC)
		w.must(w.moves("compute-1", "a"))
		w.work(1, "b")
		w.wantDegraded("compute-1 is starting" + cause)
	}
}

func TestDrainIsNotBlamedOnARestartOfItsHost(t *testing.T) {
	w := threeHosts(t)
	for _, boot := range []string{"first", "second"} {
		c := testHost("c", api.ClassCompute)
		c.Boot.ID = boot
		w.must(HostRegister{Host: c})
	}
	w.must(drainC)
	w.wantDegraded("compute-1 is draining")
}
