package netlink

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
	"golang.org/x/sys/unix"
)

// ruleTable is a table of nftables that is written only when the kernel's differs.
type ruleTable struct {
	table *nftables.Table
	// version differs whenever the rules do. Each rule has its checksum as a comment.
	version string
	sets    []*nftables.Set
	chains  []ruleChain
}

type ruleChain struct {
	*nftables.Chain
	rules [][]expr.Any
}

// ensure replaces the kernel's table in one transaction, unless that has all rules of this version. It works in the
// network namespace of this thread.
func (t ruleTable) ensure() error {
	c, err := nftables.New(nftables.WithSockOptions(roomFor(0)))
	if err != nil {
		return err
	}
	comment := userdata.AppendString(nil, userdata.TypeComment, fmt.Sprintf("vcn %08x", crc32.ChecksumIEEE([]byte(t.version))))
	differs := func(chain ruleChain) bool {
		have, _ := c.GetRules(t.table, chain.Chain) // a chain that cannot be read is written anew
		return len(have) != len(chain.rules) || slices.ContainsFunc(have, func(r *nftables.Rule) bool { return !bytes.Equal(r.UserData, comment) })
	}
	if !slices.ContainsFunc(t.chains, differs) {
		return nil
	}
	c.DelTable(c.AddTable(t.table)) // to delete a table that is missing would fail
	c.AddTable(t.table)
	for _, set := range t.sets {
		set.Table = t.table
		if err := c.AddSet(set, nil); err != nil {
			return err
		}
	}
	for _, chain := range t.chains {
		chain.Table = t.table
		c.AddChain(chain.Chain)
		for _, rule := range chain.rules {
			c.AddRule(&nftables.Rule{Table: t.table, Chain: chain.Chain, Exprs: rule, UserData: comment})
		}
	}
	return c.Flush()
}

var dropPacket = []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}

// matchLink compares the name of the link on which a packet comes in or goes out.
func matchLink(side expr.MetaKey, op expr.CmpOp, name string) []expr.Any {
	var key tapKey
	copy(key[:], name)
	return []expr.Any{&expr.Meta{Key: side, Register: 1}, &expr.Cmp{Op: op, Register: 1, Data: key[:]}}
}

// matchUDPPort matches UDP to a port.
func matchUDPPort(port int) []expr.Any {
	const portOffset = 2
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_UDP}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: portOffset, Len: 2},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: binaryutil.BigEndian.PutUint16(uint16(port))},
	}
}
