package files

import (
	"encoding/binary"
	"sync/atomic"
)

const (
	// A packet of SFTP begins with its length, its type and an id. One of the type packetNames goes on with a count.
	lengthBytes = 4
	headBytes   = lengthBytes + 1 + 4 + 4
	packetNames = 104 // SSH_FXP_NAME
)

// entryCounter counts the entries of folders in the server's packets, before the client decodes them. The client
// keeps all entries of a folder, and twelve bytes make one of some 150.
type entryCounter struct {
	allowance atomic.Int64 // entries that may still be read

	head [headBytes]byte // of the current packet
	read int64           // bytes of the current packet
}

// admit takes the next bytes from the server. It returns false at the first packet of entries after the
// allowance is spent.
func (c *entryCounter) admit(b []byte) bool {
	for len(b) > 0 {
		if c.read < headBytes {
			c.head[c.read], c.read, b = b[0], c.read+1, b[1:]
			if c.read == headBytes && !c.admitHead() {
				return false
			}
		} else {
			n := min(int64(len(b)), c.packetBytes()-c.read)
			c.read, b = c.read+n, b[n:]
		}
		if c.read >= lengthBytes && c.read == c.packetBytes() {
			c.read = 0
		}
	}
	return true
}

func (c *entryCounter) packetBytes() int64 {
	return lengthBytes + int64(binary.BigEndian.Uint32(c.head[:]))
}

// admitHead counts the entries that the current packet announces.
func (c *entryCounter) admitHead() bool {
	if c.head[lengthBytes] != packetNames {
		return true
	}
	if c.isSpent() {
		return false
	}
	c.allowance.Add(-int64(binary.BigEndian.Uint32(c.head[headBytes-4:])))
	return true
}

func (c *entryCounter) isSpent() bool { return c.allowance.Load() < 0 }
