package netlink

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	mdnetlink "github.com/mdlayher/netlink"
	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

var _ hostops.Leases = (*Driver)(nil)

const (
	// nodeNICsMax is how many network cards a node has: a private one, and a frontend's public one.
	nodeNICsMax = 2
	// leaseStep is the shortest lease: the kernel counts in milliseconds.
	leaseStep = time.Millisecond
	// kernelTickMax is by how much a lease may end early: the kernel's clock for it ticks slowly.
	kernelTickMax = 20 * time.Millisecond
	// elementBytesMax bounds one encoded element of a set. All elements of a message are one attribute,
	// whose length has 16 bits, and the library lets that length wrap around without an error.
	elementBytesMax = 64
	socketBytesMin  = 256 << 10
)

// Renew implements hostops.Leases. The kernel keeps the leases, as elements of a set that expire. A
// tap that is in the set "limited" and not in "leased" is cut off before its frames reach a bridge.
//
//	table bridge vcn-CLUSTER {
//	    set limited { type ifname; }
//	    set leased  { type ifname; flags timeout; }
//	    chain taps  { type filter hook prerouting priority dstnat; iifname @limited iifname != @leased drop; }
//	}
//
// One transaction replaces all of it: also what somebody else has flushed. Renew then reads both sets
// back, and fails unless they hold what was sent.
func (d *Driver) Renew(ctx context.Context, lasts time.Duration, leased, silent []hostops.LeasedNode) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("renew leases: %w", err)
	}
	until := time.Now().Add(lasts)
	err := inNetns(d.cfg.Netns, func(*nl.Handle) error {
		return replaceLeases(hostops.Mark+"-"+d.cfg.Cluster, until, taps(leased), taps(silent))
	})
	if err != nil {
		return fmt.Errorf("renew leases: %w", err)
	}
	return nil
}

// replaceLeases works in the network namespace of this thread.
func replaceLeases(table string, until time.Time, leased, silent []tapKey) error {
	all := slices.Concat(leased, silent)
	c, err := nftables.New(nftables.WithSockOptions(roomFor(len(all) + len(leased))))
	if err != nil {
		return err
	}
	t := c.AddTable(&nftables.Table{Family: nftables.TableFamilyBridge, Name: table})
	if len(all) == 0 {
		c.DelTable(t)
		return c.Flush()
	}
	limited := &nftables.Set{Table: t, Name: "limited", KeyType: nftables.TypeIFName, KeyByteOrder: binaryutil.NativeEndian}
	working := &nftables.Set{Table: t, Name: "leased", KeyType: nftables.TypeIFName, KeyByteOrder: binaryutil.NativeEndian, HasTimeout: true}
	if err := fillSet(c, limited, all, 0); err != nil {
		return err
	}
	left := time.Until(until) // what this call has taken so far is a part of the lease
	if left < leaseStep {
		leased = nil
	}
	if err := fillSet(c, working, leased, left); err != nil {
		return err
	}
	dropUnleased(c, t, limited, working)
	if err := c.Flush(); err != nil {
		return err
	}
	if err := checkSet(c, limited, all); err != nil {
		return err
	}
	// Leases that have run out meanwhile are rightly missing.
	if err := checkSet(c, working, leased); err != nil && (len(leased) == 0 || time.Until(until) > kernelTickMax) {
		return err
	}
	return nil
}

// roomFor makes a socket large enough for a transaction of so many elements, which the kernel takes
// only as one datagram.
func roomFor(elements int) nftables.SockOption {
	return func(c *mdnetlink.Conn) error {
		size := socketBytesMin + elements*elementBytesMax
		return errors.Join(c.SetWriteBuffer(size), c.SetReadBuffer(size), c.SetDeadline(time.Now().Add(socketTimeout)))
	}
}

// fillSet queues the commands that replace the elements of a set.
func fillSet(c *nftables.Conn, s *nftables.Set, keys []tapKey, lasts time.Duration) error {
	if err := c.AddSet(s, nil); err != nil {
		return err
	}
	c.FlushSet(s)
	for part := range slices.Chunk(keys, math.MaxUint16/elementBytesMax) {
		elements := make([]nftables.SetElement, len(part))
		for i := range part {
			elements[i] = nftables.SetElement{Key: part[i][:], Timeout: lasts}
		}
		if err := c.SetAddElements(s, elements); err != nil {
			return err
		}
	}
	return nil
}

// checkSet returns an error unless the kernel's set holds exactly these keys. The kernel may skip
// elements while it resizes a set, so several readings count together.
func checkSet(c *nftables.Conn, s *nftables.Set, keys []tapKey) error {
	seen := make(map[tapKey]bool, len(keys))
	for _, k := range keys {
		seen[k] = false
	}
	missing := len(seen)
	for range dumpAttempts {
		elements, err := c.GetSetElements(s)
		if err != nil {
			return fmt.Errorf("read set %s back: %w", s.Name, err)
		}
		for _, e := range elements {
			var k tapKey
			copy(k[:], e.Key)
			if before, wanted := seen[k]; !wanted {
				return fmt.Errorf("the kernel's set %s holds %s, which was not sent", s.Name, unix.ByteSliceToString(k[:]))
			} else if !before {
				seen[k] = true
				missing--
			}
		}
		if missing == 0 {
			return nil
		}
	}
	return fmt.Errorf("the kernel's set %s lacks %d of %d taps", s.Name, missing, len(seen))
}

func dropUnleased(c *nftables.Conn, t *nftables.Table, limited, working *nftables.Set) {
	chain := c.AddChain(&nftables.Chain{Table: t, Name: "taps", Type: nftables.ChainTypeFilter,
		Hooknum: nftables.ChainHookPrerouting, Priority: nftables.ChainPriorityRef(-300)})
	c.FlushChain(chain)
	c.AddRule(&nftables.Rule{Table: t, Chain: chain, Exprs: []expr.Any{
		&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1},
		&expr.Lookup{SourceRegister: 1, SetName: limited.Name, SetID: limited.ID},
		&expr.Lookup{SourceRegister: 1, SetName: working.Name, SetID: working.ID, Invert: true},
		&expr.Verdict{Kind: expr.VerdictDrop},
	}})
}

// tapKey is the name of a tap as a set holds it.
type tapKey [unix.IFNAMSIZ]byte

// taps returns the names that the taps of some nodes may have.
func taps(nodes []hostops.LeasedNode) []tapKey {
	var out []tapKey
	for _, n := range nodes {
		for nic := range nodeNICsMax {
			for attempt := range hostops.TapAttempts {
				var k tapKey
				copy(k[:], hostops.TapName(n.Reservation, n.Node, n.Generation, nic, attempt))
				out = append(out, k)
			}
		}
	}
	return out
}
