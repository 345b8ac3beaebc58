package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/klauspost/compress/s2"
)

// Commands that wait while others are on their way to the log share an entry:
// what Raft does for each entry (encoding, storing, sending, answering) costs more
// than most commands. A lone command goes at once, in an entry of its own.
//
//	Apply ──▶ fewer than packsOutMax on their way? ── yes ──▶ entry of its own
//	   │ no                                                        │ done
//	   └──▶ queue ──▶ up to PackMax commands in one entry ◀────────┘
//
// A pack is packMark and, compressed as one S2 block, the commands, each after its
// length as a varint. Commands of one time are much alike, and their bytes are
// what costs: each voter encodes them, writes them, and boltdb copies the last
// entries of a page for each new one.
const (
	// packMark begins a pack. No command may begin with it.
	packMark = 0xb0
	// packsOutMax is how many entries are on their way at once. With more of them
	// packs are smaller, and each costs a write to the disk of every voter.
	packsOutMax = 1
	// packBytesMax bounds a pack of more than one command before it is compressed.
	packBytesMax = 256 << 10
)

// packer has the commands that wait.
type packer struct {
	mu    sync.Mutex
	out   int // entries on their way
	queue []*parcel
}

// parcel is one command that waits, and then its answer.
type parcel struct {
	cmd    []byte
	done   chan struct{} // closed when the rest is set
	result any
	index  uint64
	err    error
}

// enter takes the right to commit an entry now, or queues the command.
func (p *packer) enter(cmd []byte) *parcel {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.out < packsOutMax {
		p.out++
		return nil
	}
	one := &parcel{cmd: cmd, done: make(chan struct{})}
	p.queue = append(p.queue, one)
	return one
}

// drop takes a command back; false if it is on its way already.
func (p *packer) drop(one *parcel) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.queue, one)
	if i >= 0 {
		p.queue = slices.Delete(p.queue, i, i+1)
	}
	return i >= 0
}

// take returns what goes into the next entry. With nothing it gives back the
// right to commit one.
func (p *packer) take(most int) []*parcel {
	p.mu.Lock()
	defer p.mu.Unlock()
	n, size := 0, 0
	for n < min(len(p.queue), most) {
		if size += len(p.queue[n].cmd) + binary.MaxVarintLen32; n > 0 && size > packBytesMax {
			break
		}
		n++
	}
	if n == 0 {
		p.out--
		return nil
	}
	batch := slices.Clone(p.queue[:n])
	p.queue = slices.Delete(p.queue, 0, n)
	return batch
}

// commit commits a command, alone or with others.
func (n *Node) commit(ctx context.Context, cmd []byte) (result any, index uint64, err error) {
	if n.cfg.PackMax == 1 {
		return n.commitEntry(ctx, cmd)
	}
	one := n.packer.enter(cmd)
	if one == nil {
		result, index, err = n.commitEntry(ctx, cmd)
		if batch := n.packer.take(n.cfg.PackMax); batch != nil && !n.spawn(func() { n.commitPacks(batch) }) {
			n.commitPacks(batch) // we are closing: it fails at once
		}
		return result, index, err
	}
	select {
	case <-one.done:
		return one.result, one.index, one.err
	case <-ctx.Done():
		if n.packer.drop(one) {
			return nil, 0, ctx.Err()
		}
		return nil, 0, fmt.Errorf("%w: %w", ErrOutcomeUnknown, ctx.Err())
	}
}

// commitPacks commits a batch and whatever has queued up when it is done.
func (n *Node) commitPacks(batch []*parcel) {
	for ; batch != nil; batch = n.packer.take(n.cfg.PackMax) {
		// Raft answers in bounded time: see wait.
		answer, index, err := n.commitEntry(context.Background(), pack(batch))
		answers := []any{answer}
		if len(batch) > 1 && err == nil {
			answers = answer.([]any)
		}
		for i, one := range batch {
			one.index, one.err = index, err
			if err == nil {
				one.result = answers[i]
			}
			close(one.done)
		}
	}
}

// buffers are for packs in the making.
var buffers = sync.Pool{New: func() any { return new([2][]byte) }}

func pack(batch []*parcel) []byte {
	if len(batch) == 1 {
		return batch[0].cmd
	}
	b := buffers.Get().(*[2][]byte)
	defer buffers.Put(b)
	plain := b[0][:0]
	for _, one := range batch {
		plain = append(binary.AppendUvarint(plain, uint64(len(one.cmd))), one.cmd...)
	}
	small := compressPack(b[1][:cap(b[1])], plain)
	b[0], b[1] = plain, small
	return append([]byte{packMark}, small...) // Raft keeps it for a while
}

// compressPack returns plain as an S2 block. It uses dst if that is large enough.
func compressPack(dst, plain []byte) []byte {
	//lint:ignore SA1019 S2 is part of the log's format, and peers of the last release read no other.
	return s2.Encode(dst, plain)
}

func isPack(entry []byte) bool { return len(entry) > 0 && entry[0] == packMark }

// unpack returns the commands of a pack, at least one. They share memory.
func unpack(entry []byte) ([][]byte, error) {
	n, err := s2.DecodedLen(entry[1:])
	if err == nil && n > packBytesMax {
		err = fmt.Errorf("it claims to hold %d bytes, at most %d", n, packBytesMax)
	}
	var rest []byte
	if err == nil {
		rest, err = s2.Decode(nil, entry[1:])
	}
	if err != nil {
		return nil, fmt.Errorf("read pack of %d bytes: %w", len(entry), err)
	}
	var cmds [][]byte
	for {
		size, k := binary.Uvarint(rest)
		if k <= 0 || size > uint64(len(rest)-k) {
			return nil, fmt.Errorf("pack of %d bytes breaks off in command %d", len(entry), len(cmds))
		}
		end := k + int(size)
		cmds, rest = append(cmds, rest[k:end:end]), rest[end:]
		if len(rest) == 0 {
			return cmds, nil
		}
	}
}
