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
	if link.Channel != nil {
		_ = binary.Write(link.Answers, binary.BigEndian, hypervisor) // if this fails, the first frame may say why
	}
	r := &Receiver{link: link, frames: gob.NewDecoder(link.Memory)}
	var first frame
	if err := r.next(&first); err != nil {
		return nil, err
	}
	if first.Channels > hostops.ChannelsMax || first.Channels > 0 != (link.Channel != nil) {
		return nil, fmt.Errorf("%w: the old host offers %d channels", hostops.ErrInvalid, first.Channels)
	}
	r.Definition, r.Sockets = first.Definition, max(first.Channels, 1)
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
// arrived, and the old host has said that its machine stays paused. pausedAt is zero if that host does not say since when.
func (r *Receiver) Copy(ctx context.Context, sockets []io.ReadWriteCloser) (pausedAt time.Time, err error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for number, socket := range sockets {
		context.AfterFunc(ctx, func() { socket.Close() })
		if r.link.Channel != nil {
			wg.Go(func() {
				if err := r.copyChannel(ctx, number, socket); err != nil {
					fail(fmt.Errorf("read its memory: %w", err))
				}
			})
		}
	}
	go func() {
		// The old process would wait for ever for the last answer of one that has died.
		_, _ = io.Copy(r.link.Answers, sockets[0])
		r.link.Answers.Close()
	}()
	// After a channel has failed, the old host fails too. Its reason says more, so the frames are read to their end.
	if pausedAt, err = r.copyFrames(sockets[0]); err != nil {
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

func (r *Receiver) copyFrames(qemu io.Writer) (pausedAt time.Time, err error) {
	for b := make([]byte, 0, lengthBytes+chunkBytes); ; {
		f := frame{Memory: b}
		switch err := r.next(&f); {
		case err != nil:
			return time.Time{}, err
		case f.Paused && f.PausedFor == 0:
			return time.Time{}, nil
		case f.Paused:
			return time.Now().Add(-f.PausedFor), nil
		}
		if _, err := qemu.Write(f.Memory); err != nil {
			return time.Time{}, err
		}
	}
}
