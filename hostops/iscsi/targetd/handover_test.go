package targetd

import (
	"bytes"
	"os"
	"testing"

	"vcn/hostops"
	"vcn/hostops/iscsi/iscsitest"
)

// withNext admits another host for the next generation. It returns that host's session, and the export
// after the switch.
func withNext(t *testing.T, r *rig, e hostops.Export) (*iscsitest.Conn, hostops.Export) {
	t.Helper()
	next := hostops.Access{Initiator: testInitiator + "-next", Addr: loopback, User: testUser, Secret: "secret-of-the-next"}
	after := e
	after.Generation, after.Access = e.Generation+1, []hostops.Access{next}
	next.Next = true
	e.Access = []hostops.Access{e.Access[0], next}
	r.publish(e)
	c := r.config(after)
	c.Initiator = next.Initiator
	k, err := iscsitest.Login(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = k.Close() })
	return k, after
}

func filled(b byte) []byte { return bytes.Repeat([]byte{b}, 4096) }

func TestNextGenerationKeepsItsSessionAtTheSwitch(t *testing.T) {
	t.Parallel()
	handOver(t, newRig(t))
}

func handOver(t *testing.T, r *rig) {
	e := r.publish(testExport("moving", newVolume(t, 1<<20), 1))
	old := r.login(e)
	next, after := withNext(t, r, e)
	a, err := old.Write(0, filled(1))
	wantStatus(t, a, err, 0, 0)
	r.publish(after)
	if _, err := old.Write(0, filled(3)); err == nil {
		t.Error("the old host still has its session")
	}
	a, err = next.Write(0, filled(2))
	wantStatus(t, a, err, 0, 0)
}

func TestWritesOfTheNextGenerationWaitForTheSwitch(t *testing.T) {
	t.Parallel()
	for name, switches := range map[string]bool{"switched": true, "given up": false} {
		t.Run(name, func(t *testing.T) {
			r, path := newRig(t), newVolume(t, 1<<20)
			e := r.publish(testExport("moving", path, 1))
			old := r.login(e)
			next, after := withNext(t, r, e)
			written := make(chan error, 1)
			go func() { _, err := next.Write(0, filled(2)); written <- err }()
			for range 200 {
				a, err := old.Write(0, filled(1))
				wantStatus(t, a, err, 0, 0)
			}
			want := filled(2)
			if !switches {
				after, want = e, filled(1)
			}
			r.publish(after)
			if err := <-written; (err == nil) != switches {
				t.Errorf("the early write ends with %v", err)
			}
			if b, err := os.ReadFile(path); err != nil || !bytes.HasPrefix(b, want) {
				t.Errorf("the last write is not that of host %d (%v)", want[0], err)
			}
		})
	}
}
