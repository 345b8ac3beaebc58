//go:build rooted

package netlink

import (
	"io"
	"net"
	"testing"
	"time"

	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

// stream sends over TCP from one guest to another for a while, and returns the bytes that arrive.
func stream(t testing.TB, from, to, address string, d time.Duration) int64 {
	t.Helper()
	var l net.Listener
	var sender net.Conn
	var err error
	if in(t, to, func(*nl.Handle) { l, err = net.Listen("tcp4", address+":0") }); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if in(t, from, func(*nl.Handle) { sender, err = net.Dial("tcp4", l.Addr().String()) }); err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	receiver, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	go func() {
		for block := make([]byte, 1<<16); ; {
			if _, err := sender.Write(block); err != nil {
				return
			}
		}
	}()
	if err := receiver.SetDeadline(time.Now().Add(d)); err != nil {
		t.Fatal(err)
	}
	n, _ := io.Copy(io.Discard, receiver) // the deadline ends it
	return n
}

// throttledPair returns a guest at 10.0.0.1 that has a rate, and one at 10.0.0.2 that has none.
func throttledPair(t testing.TB, rate int64) (d *Driver, limited, free string) {
	h := hosts(t, 1, 9000)[0]
	d = driverIn(t, VXLAN, h, 1, nil)
	if _, err := d.Ensure(t.Context(), hostops.NetworkSpec{Reservation: "r", VLAN: 20}); err != nil {
		t.Fatal(err)
	}
	rates := map[hostops.LeasedNode]int64{}
	for _, n := range manyNodes("r", 300) {
		rates[n] = rate
	}
	if err := d.Throttle(t.Context(), rates); err != nil {
		t.Fatal(err)
	}
	return d, guestOn(t, h, hostops.TapName("r", "w299", 1, 0, 0), 20, "10.0.0.1/24"), guest(t, h, 20, "10.0.0.2/24")
}

func TestANodeExceedsItsRateInNoDirection(t *testing.T) {
	const rate = 1 << 20
	d, limited, free := throttledPair(t, rate)
	// The kernel saves up the rate of one second.
	exceeds := func(from, to, address string) bool {
		began := time.Now()
		n := stream(t, from, to, address, time.Second)
		return float64(n) > 1.1*rate*(time.Since(began).Seconds()+1)
	}
	if exceeds(limited, free, "10.0.0.2") || exceeds(free, limited, "10.0.0.1") {
		t.Error("the node exceeds its rate")
	}
	if err := d.Throttle(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	for try := 0; !exceeds(limited, free, "10.0.0.2"); try++ {
		if try == 60 {
			t.Fatal("the node keeps a rate that is gone")
		}
	}
}

// BenchmarkThrottle reports what one TCP stream gets of a node's rate.
func BenchmarkThrottle(b *testing.B) {
	const rate = 50 << 20
	length := 20 * time.Second
	if testing.Short() {
		length = time.Second
	}
	_, limited, free := throttledPair(b, rate)
	for b.Loop() {
		b.ReportMetric(float64(stream(b, limited, free, "10.0.0.2", length))/length.Seconds()/rate, "of-rate")
	}
}
