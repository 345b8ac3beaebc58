package memstream

import (
	"context"
	"encoding/binary"
	"encoding/gob"
	"fmt"
	"io"
	"sync"
	"time"

	"vcn/hostops"
)

// Receiver is the new host's part.
type Receiver struct {
	Definition string
	Sockets    int // that the old QEMU writes to

	link   hostops.Incoming
	frames *gob.Decoder
}

// NewReceiver names this host's hypervisor to the old host, and reads what that is about to send.
func NewReceiver(link hostops.Incoming, hypervisor uint64) (*Receiver, error) {
	_ = binary.Write(link.Answers, binary.BigEndian, hypervisor) // if this fails, the first frame may say why
	r := &Receiver{link: link, frames: gob.NewDecoder(link.Memory)}
	var first frame
	if err := r.next(&first); err != nil {
		return nil, err
	}
	if first.Channels < 1 || first.Channels > hostops.ChannelsMax {
		return nil, fmt.Errorf("%w: the old host offers %d channels", hostops.ErrInvalid, first.Channels)
	}
	r.Definition, r.Sockets = first.Definition, first.Channels
	return r, nil
}

// next reads a frame, and returns the old host's reason if that has given up.
func (r *Receiver) next(f *frame) error {
	if err := r.frames.Decode(f); err != nil {
		return fmt.Errorf("read its memory: %w", err)
	}
	if f.GivenUp {
		return GivenUp(f.Failure)
	} else if f.Failure != "" {
		return fmt.Errorf("the old host has failed: %s", f.Failure)
	}
	return nil
}

// Copy feeds the sockets of the new QEMU, the main one first, and closes them. It succeeds if all that was sent has
// arrived, and the old host has said that its machine stays paused.
func (r *Receiver) Copy(ctx context.Context, sockets []io.ReadWriteCloser) (pausedAt time.Time, err error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for number, socket := range sockets {
		context.AfterFunc(ctx, func() { socket.Close() })
		wg.Go(func() {
			if err := r.copyChannel(ctx, number, socket); err != nil {
				fail(fmt.Errorf("read its memory: %w", err))
			}
		})
	}
	go func() {
		// The old process would wait for ever for the last answer of one that has died.
		_, _ = io.Copy(r.link.Answers, sockets[0])
		r.link.Answers.Close()
	}()
	// After a channel has failed, the old host fails too. Its reason says more, so its last frame is read first.
	if pausedAt, err = r.awaitPause(); err != nil {
		return time.Time{}, err
	}
	wg.Wait()
	return pausedAt, context.Cause(ctx)
}

func (r *Receiver) copyChannel(ctx context.Context, number int, qemu io.Writer) error {
	channel, err := r.link.Channel(ctx, number)
	if err != nil {
		return err
	}
	defer channel.Close()
	defer context.AfterFunc(ctx, func() { channel.Close() })()
	return readChunks(qemu, channel)
}

// awaitPause reads the old host's last frame, and returns since when its machine is paused.
func (r *Receiver) awaitPause() (time.Time, error) {
	var last frame
	if err := r.next(&last); err != nil {
		return time.Time{}, err
	}
	if !last.Paused {
		return time.Time{}, fmt.Errorf("%w: the old host does not say that its machine stays paused", hostops.ErrInvalid)
	}
	return time.Now().Add(-last.PausedFor), nil
}
