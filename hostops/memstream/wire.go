package memstream

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"
)

const (
	lengthBytes = 4
	// chunkBytes is the most that a chunk carries. With its length, a chunk fills whole records of TLS.
	chunkBytes = 256<<10 - lengthBytes
)

// frame is one message of the old host. It sends two: one before the memory, and one after it.
type frame struct {
	Definition string
	Channels   int
	// Paused says that the old process has stopped for good. QEMU's stream can be whole without that,
	// because libvirt resumes a guest after any error.
	Paused    bool
	PausedFor time.Duration // until this frame; the hosts' clocks may differ
	// Failure says why the old host has ended the copy. GivenUp says that it has decided so, and nothing has broken.
	Failure string
	GivenUp bool
}

// GivenUp is the reason of an old host that has decided to end the copy.
type GivenUp string

func (g GivenUp) Error() string { return string(g) }

// writeChunks copies a socket of QEMU to a channel. When the socket ends, it writes an empty chunk.
func writeChunks(channel io.Writer, qemu io.Reader) error {
	b := make([]byte, lengthBytes+chunkBytes)
	write := func(n int) error {
		binary.BigEndian.PutUint32(b, uint32(n))
		_, err := channel.Write(b[:lengthBytes+n])
		return err
	}
	for {
		n, err := qemu.Read(b[lengthBytes:])
		if n > 0 {
			if err := write(n); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return write(0)
		} else if err != nil {
			return err
		}
	}
}

// readChunks copies a channel to a socket of QEMU. The lengths let it write a whole chunk at once, where TLS would return
// 16 KiB at a time. They also tell the end of a channel from a broken connection.
func readChunks(qemu io.Writer, channel io.Reader) error {
	for b := make([]byte, chunkBytes); ; {
		if _, err := io.ReadFull(channel, b[:lengthBytes]); err != nil {
			return err
		}
		n := binary.BigEndian.Uint32(b)
		if n == 0 {
			return nil
		} else if n > chunkBytes {
			return fmt.Errorf("a chunk has %d bytes, and at most %d are allowed", n, chunkBytes)
		}
		if _, err := io.ReadFull(channel, b[:n]); err != nil {
			return err
		}
		if _, err := qemu.Write(b[:n]); err != nil {
			return err
		}
	}
}
