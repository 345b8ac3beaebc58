package extents

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"

	"vcn/hostops"
)

// A repository stores equal pieces of a stream once, so a change of the disk must change the archive only nearby.
// Therefore a member's header depends on nothing but its place and length, and members end at fixed places.
const (
	// MemberBytesMax is the distance of those places. A header states its member's length, so a member waits in memory.
	// Each header makes the piece around it differ from the same data elsewhere, so there should be few.
	MemberBytesMax = 32 << 20
	// cellBytes is the length of the pieces into which restic cuts zeros. A member begins with a cell of zeros, so that
	// its header shares no piece with its data. With its header it takes whole cells, so that the cuts in later
	// members are those of the raw image.
	cellBytes   = 512 << 10
	headerBytes = 512
)

// member is a range of a disk.
type member struct {
	at   int64
	data []byte
}

func (m member) end() int64 { return m.at + int64(len(m.data)) }

// archiver gathers the writes of a hostops.Content into members. It fills one buffer while the other is sent.
type archiver struct {
	ctx       context.Context
	sizeBytes int64
	written   int64 // the end of the last write
	open      member
	full      chan<- member
	free      <-chan []byte
}

// Archive writes the data of a disk as a tar archive. Each member is a range of the disk, and its name is the offset
// in decimal. Members ascend, and what lies between them is zero. The last one is empty, and stands at the disk's end.
// A write to w may outlast a failure of content; Archive waits for it.
func Archive(ctx context.Context, w io.Writer, content hostops.Content, sizeBytes int64) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	full, free := make(chan member), make(chan []byte, 2)
	free <- nil
	out := tar.NewWriter(w)
	var sender sync.WaitGroup
	sender.Go(func() {
		for m := range full {
			if err := writeMember(out, m); err != nil {
				cancel(err)
				return
			}
			free <- m.data[:0]
		}
	})
	a := &archiver{ctx: ctx, sizeBytes: sizeBytes, full: full, free: free}
	err := content(ctx, a)
	if err == nil {
		err = a.sendMember()
	}
	close(full)
	sender.Wait()
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	if err == nil {
		err = writeMember(out, member{at: sizeBytes})
	}
	if err != nil {
		return err
	}
	return out.Close()
}

func writeMember(out *tar.Writer, m member) error {
	err := out.WriteHeader(&tar.Header{Name: strconv.FormatInt(m.at, 10), Size: int64(len(m.data)), Mode: 0o600, Format: tar.FormatUSTAR})
	if err == nil {
		_, err = out.Write(m.data)
	}
	return err
}

// WriteAt adds data to the open member, or to new ones.
func (a *archiver) WriteAt(b []byte, at int64) (int, error) {
	if err := checkOrder(at, len(b), a.written, a.sizeBytes); err != nil {
		return 0, err
	}
	for rest := b; len(rest) > 0; {
		if len(a.open.data) > 0 && memberStart(at) >= a.openEnd() {
			if err := a.sendMember(); err != nil {
				return 0, err
			}
		}
		if len(a.open.data) == 0 {
			a.open.at = memberStart(at)
		}
		if a.open.data == nil {
			a.open.data = make([]byte, 0, min(MemberBytesMax, a.sizeBytes))
		}
		a.padTo(at)
		n := min(int64(len(rest)), a.openLimit()-at)
		a.open.data = append(a.open.data, rest[:n]...)
		rest, at = rest[n:], at+n
		a.written = at
	}
	return len(b), nil
}

// openLimit returns the offset that the open member may not pass.
func (a *archiver) openLimit() int64 {
	return min((a.open.at/MemberBytesMax+1)*MemberBytesMax, a.sizeBytes)
}

// openEnd returns where the open member ends if it gets no more data. Its last piece is too short for a direct write,
// and so has none.
func (a *archiver) openEnd() int64 {
	cells := (a.open.end() + PieceBytes + cellBytes - 1) / cellBytes
	return min(cells*cellBytes-headerBytes, a.openLimit())
}

// memberStart returns where a member begins whose first data is at an offset.
func memberStart(at int64) int64 {
	return max((at/cellBytes-1)*cellBytes, at/MemberBytesMax*MemberBytesMax)
}

func (a *archiver) padTo(end int64) {
	a.open.data = append(a.open.data, make([]byte, end-a.open.end())...)
}

// sendMember hands the open member to the sender, and takes the other buffer.
func (a *archiver) sendMember() error {
	if len(a.open.data) == 0 {
		return nil
	}
	a.padTo(a.openEnd())
	select {
	case a.full <- a.open:
	case <-a.ctx.Done():
		return context.Cause(a.ctx)
	}
	a.open = member{data: <-a.free} // the sender has freed it before it took this member
	return nil
}

// Unarchive writes the data of an Archive of this size to a place that reads as zeroes.
func Unarchive(ctx context.Context, dst io.WriterAt, r io.Reader, sizeBytes int64) error {
	in, buffer := tar.NewReader(r), Buffer(BufferBytes)
	for written := int64(0); ; {
		at, n, err := nextMember(in, written, sizeBytes)
		if err == nil {
			err = CopyRange(ctx, dst, in, buffer, at, n)
		}
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return fmt.Errorf("the archive ends before its %d bytes", sizeBytes)
		case err != nil:
			return err
		case at == sizeBytes:
			_, err = io.Copy(io.Discard, r) // its writer may wait for that
			return err
		}
		written = at + n
	}
}

// nextMember returns the range of the next member.
func nextMember(in *tar.Reader, written, sizeBytes int64) (at, n int64, err error) {
	h, err := in.Next()
	if err != nil {
		return 0, 0, err
	}
	at, err = strconv.ParseInt(h.Name, 10, 64)
	if err != nil || h.Size > MemberBytesMax {
		return 0, 0, fmt.Errorf("the archive's member %.40q of %d bytes is no range of a disk", h.Name, h.Size)
	}
	return at, h.Size, checkOrder(at, int(h.Size), written, sizeBytes)
}
