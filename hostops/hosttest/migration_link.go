package hosttest

import (
	"cmp"
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"vcn/hostops"
)

// Link joins Send and Receive for one migration. The zero value is fast and sound.
type Link struct {
	BytesPerSecond int64         // of all connections together
	PauseMax       time.Duration // default: Patience
	// Breaks is asked before each write, with the bytes that will have passed then. True cuts all connections.
	Breaks func(passed int64) bool

	// These are results.
	SenderPausedAt, ReceiverPausedAt time.Time
	Channels                         atomic.Int64 // that were opened

	passed atomic.Int64
	cut    context.CancelFunc
	mu     sync.Mutex
	freeAt time.Time
}

// Migrate copies a machine to another host, which gets the specification s.
func (l *Link) Migrate(ctx context.Context, from, to hostops.Domains, s hostops.DomainSpec) (sent, received error) {
	life, cut := context.WithCancel(ctx)
	defer cut()
	l.cut = cut
	pipe := func() (*io.PipeReader, *io.PipeWriter) {
		r, w := io.Pipe()
		context.AfterFunc(life, func() { r.Close() })
		return r, w
	}
	memory, memoryEnd := pipe()
	back, answers := pipe()
	out := hostops.Outgoing{Memory: wire{memoryEnd, l}, Answers: back, PauseMax: cmp.Or(l.PauseMax, Patience)}
	in := hostops.Incoming{Memory: memory, Answers: answers}
	var readers [hostops.ChannelsMax]*io.PipeReader
	var writers [hostops.ChannelsMax]*io.PipeWriter
	for i := range readers {
		readers[i], writers[i] = pipe()
	}
	out.Channel = func(_ context.Context, i int) (io.WriteCloser, error) { return wire{writers[i], l}, nil }
	in.Channel = func(_ context.Context, i int) (io.ReadCloser, error) {
		l.Channels.Add(1)
		return readers[i], nil
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		l.SenderPausedAt, sent = from.Send(ctx, s.Reservation, s.Node, out)
		memoryEnd.Close()
		back.Close()
	})
	l.ReceiverPausedAt, received = to.Receive(ctx, s, in)
	cut()
	wg.Wait()
	return sent, received
}

// wire is one connection of a link.
type wire struct {
	io.WriteCloser
	link *Link
}

func (w wire) Write(b []byte) (int, error) {
	l := w.link
	if passed := l.passed.Add(int64(len(b))); l.Breaks != nil && l.Breaks(passed) {
		l.cut()
		return 0, io.ErrClosedPipe
	}
	if l.BytesPerSecond > 0 {
		time.Sleep(time.Until(l.book(len(b))))
	}
	return w.WriteCloser.Write(b)
}

// book returns when so many further bytes will have passed.
func (l *Link) book(bytes int) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if idle := time.Now().Add(-100 * time.Millisecond); l.freeAt.Before(idle) { // a rest earns no long burst
		l.freeAt = idle
	}
	l.freeAt = l.freeAt.Add(time.Duration(bytes) * time.Second / time.Duration(l.BytesPerSecond))
	return l.freeAt
}
