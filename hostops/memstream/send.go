package memstream

import (
	"context"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
	"vcn/internal/precopy"
)

// endPatience is how long QEMU may take to finish after the last answer. It would wait for ever for one that has died.
const endPatience = 15 * time.Second

// Sender is the old host's part. Its user calls Copy once, and then End or Fail.
type Sender struct {
	// Hypervisor is what the new host has passed to NewReceiver.
	Hypervisor uint64

	link   hostops.Outgoing
	frames *gob.Encoder
}

// NewSender waits until the new host has named its hypervisor.
func NewSender(link hostops.Outgoing) (*Sender, error) {
	s := &Sender{link: link, frames: gob.NewEncoder(link.Memory)}
	if err := binary.Read(link.Answers, binary.BigEndian, &s.Hypervisor); err != nil {
		return nil, fmt.Errorf("read the greeting of the new host: %w", err)
	}
	return s, nil
}

// Copy sends the machine's definition, and then what QEMU writes to its sockets, until these end. The main socket comes
// first. If a connection fails or ctx ends, Copy calls abort, which must end QEMU's migration and close the sockets.
func (s *Sender) Copy(ctx context.Context, definition string, sockets []io.ReadWriteCloser, abort func()) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		s.copySockets(ctx, definition, sockets, fail)
	}()
	select {
	case <-copied:
	case <-ctx.Done():
	}
	err := context.Cause(ctx)
	if err != nil {
		abort()
	}
	<-copied
	return err
}

func (s *Sender) copySockets(ctx context.Context, definition string, sockets []io.ReadWriteCloser, fail func(error)) {
	if err := s.frames.Encode(frame{Definition: definition, Channels: len(sockets)}); err != nil {
		fail(err)
		return
	}
	go func() { // ends with the answers, which the caller closes at the latest
		_, _ = io.Copy(sockets[0], s.link.Answers)
		if pause.For(ctx, endPatience) {
			fail(errors.New("the new host's QEMU has ended before it had the whole memory"))
		}
	}()
	var wg sync.WaitGroup
	for number, socket := range sockets {
		wg.Go(func() {
			if err := s.copySocket(ctx, number, socket); err != nil {
				fail(err)
			}
		})
	}
	wg.Wait()
}

func (s *Sender) copySocket(ctx context.Context, number int, qemu io.Reader) error {
	channel, err := s.link.Channel(ctx, number)
	if err != nil {
		return err
	}
	defer channel.Close()
	defer context.AfterFunc(ctx, func() { channel.Close() })()
	return writeChunks(channel, qemu)
}

// End says that the machine has been paused since some time, and stays so.
func (s *Sender) End(pausedAt time.Time) error {
	return s.frames.Encode(frame{Paused: true, PausedFor: time.Since(pausedAt)})
}

// Fail tells the new host why the copy has ended. If that host cannot be told, it misses the end of the stream.
func (s *Sender) Fail(why error) {
	_ = s.frames.Encode(frame{Failure: why.Error(), GivenUp: errors.Is(why, precopy.ErrTooSlow)})
}
