package scsi

import (
	"testing"
	"time"
)

// attentions takes and returns what is pending for a nexus.
func attentions(u *Unit, nexus string) (l []uint16) {
	for {
		asc, ok := u.takeAttention(nexus)
		if !ok {
			return l
		}
		l = append(l, uint16(asc))
	}
}

func heard(t *testing.T, u *Unit, nexus string, want ...uint16) {
	t.Helper()
	got := attentions(u, nexus)
	if len(got) != len(want) {
		t.Fatalf("%s heard %04x, want %04x", nexus, got, want)
	}
	for i := range got {
		if got[i] != want[i] {
			t.Fatalf("%s heard %04x, want %04x", nexus, got, want)
		}
	}
}

// An initiator is known by its name: unit attentions wait for it while it has no
// session.
func TestAttentionsWaitForTheirInitiator(t *testing.T) {
	u, _ := newTestUnit(t)
	for _, n := range []string{"a", "b"} {
		u.Attach(n, "iqn."+n)
		heard(t, u, n, 0x2900)
	}
	u.Detach("a")
	u.Reset()
	heard(t, u, "b", 0x2900)
	u.Attach("a2", "iqn.a")
	heard(t, u, "a2", 0x2900, 0x2907)
}

// What a unit remembers of initiators that never come back is bounded.
func TestPortsAreBounded(t *testing.T) {
	u, _ := newTestUnit(t)
	for i := range 10 * maxPorts {
		n := "iqn." + time.Duration(i).String()
		u.Attach(n, n)
		u.Detach(n)
	}
	if len(u.ports) > maxPorts+1 || len(u.nexus) > 1 || u.pending.Load() > maxPorts+1 {
		t.Fatalf("%d ports, %d sessions, %d attentions", len(u.ports), len(u.nexus), u.pending.Load())
	}
}
