package testbed

import (
	"context"
	"fmt"
	"net"
	"runtime"

	"github.com/vishvananda/netns"
)

// The first thread's namespace counts as that of the process, so PowerOff would end a process whose first
// thread is in Dial. This lock reserves that thread for the main goroutine.
func init() { runtime.LockOSThread() }

// Dial connects to an IP address from inside the host's namespace. So it reaches the host also while that is cut off.
func (h *Host) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	ns, err := netns.GetFromName(h.NS)
	if err != nil {
		return nil, fmt.Errorf("open the namespace of %s: %w", h.Name, err)
	}
	defer ns.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so the thread ends with this goroutine
		if err = netns.Set(ns); err == nil {
			conn, err = new(net.Dialer).DialContext(ctx, network, address)
		}
	}()
	<-done
	return conn, err
}
