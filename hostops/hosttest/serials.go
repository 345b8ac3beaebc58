package hosttest

import (
	"context"
	"errors"
	"testing"
	"time"

	"vcn/hostops"
)

// SerialsEnv is what one case needs: DomainsEnv, with the same host's serial ports.
type SerialsEnv struct {
	DomainsEnv
	Serials hostops.Serials
}

// TestSerials checks the contract of hostops.Serials.
func TestSerials(t *testing.T, factory func(t *testing.T) SerialsEnv) {
	runCases(t, 2*Patience, factory, []testCase[SerialsEnv]{
		{"a port takes input, and ends with its node", serialEnds},
		{"a port that is closed can be opened again", serialAgain},
		{"only our machines that run have one", serialOurs},
	})
}

func openSerial(t *testing.T, ctx context.Context, e SerialsEnv, s hostops.DomainSpec) hostops.SerialPort {
	t.Helper()
	port, err := e.Serials.OpenSerial(ctx, s.Reservation, s.Node)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { port.Close() })
	return port
}

// drain reads a port to its end, which it sends.
func drain(port hostops.SerialPort) <-chan error {
	ended := make(chan error, 1)
	go func() {
		for b := make([]byte, 4096); ; {
			if _, err := port.Read(b); err != nil {
				ended <- err
				return
			}
		}
	}()
	return ended
}

func serialEnds(t *testing.T, ctx context.Context, e SerialsEnv) {
	s := e.Spec("frontend", 1)
	ensureDomain(t, ctx, e.DomainsEnv, s)
	port := openSerial(t, ctx, e, s)
	ended := drain(port)
	if err := port.SetWriteDeadline(time.Now().Add(Patience)); err != nil {
		t.Fatal(err)
	}
	if n, err := port.Write([]byte("x\r")); n != 2 || err != nil {
		t.Errorf("it takes %d of 2 bytes: %v", n, err)
	}
	if err := e.Domains.Stop(ctx, s.Reservation, s.Node); err != nil {
		t.Fatal(err)
	}
	select {
	case <-ended:
	case <-ctx.Done():
		t.Error("the node is off, and its port is still read")
	}
}

func serialAgain(t *testing.T, ctx context.Context, e SerialsEnv) {
	s := e.Spec("frontend", 1)
	ensureDomain(t, ctx, e.DomainsEnv, s)
	for range 2 {
		port := openSerial(t, ctx, e, s)
		ended := drain(port)
		if err := port.Close(); err != nil {
			t.Error(err)
		}
		select {
		case <-ended:
		case <-ctx.Done():
			t.Fatal("the port is closed, and is still read")
		}
	}
}

func serialOurs(t *testing.T, ctx context.Context, e SerialsEnv) {
	off, foreign := e.Spec("compute-0", 1), e.Spec("compute-1", 1)
	ensureDomain(t, ctx, e.DomainsEnv, off)
	if err := e.Domains.Stop(ctx, off.Reservation, off.Node); err != nil {
		t.Fatal(err)
	}
	e.Foreign(t, foreign)
	for _, c := range []struct {
		what, reservation, node string
		want                    error
	}{
		{"a node that is off", off.Reservation, off.Node, hostops.ErrNotFound},
		{"a node that is not there", off.Reservation, "compute-9", hostops.ErrNotFound},
		{"somebody else's machine", foreign.Reservation, foreign.Node, hostops.ErrForeign},
		{"a name that is none", off.Reservation, "../x", hostops.ErrInvalid},
	} {
		if port, err := e.Serials.OpenSerial(ctx, c.reservation, c.node); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, %v, want %v", c.what, port, err, c.want)
		}
	}
}
