package frontendtest

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Line is a person's bad connection to a host or a frontend. It passes TCP on, and breaks when it is told to.
type Line struct {
	Address string
	// Carried counts the bytes in both directions, and Breaks the breaks.
	Carried, Breaks atomic.Int64
	// BytesPerSecond slows each connection down, unless it is 0.
	BytesPerSecond atomic.Int64

	life     context.Context
	mu       sync.Mutex
	breaksAt []int64 // values of Carried
	up       context.Context
	cut      context.CancelFunc
}

// NewLine returns a line to an address. It ends with the test.
func NewLine(tb testing.TB, to string) *Line {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	l := &Line{Address: listener.Addr().String(), life: tb.Context()}
	l.up, l.cut = context.WithCancel(l.life)
	context.AfterFunc(l.life, func() { listener.Close() })
	var work sync.WaitGroup
	work.Go(func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			work.Go(func() { l.serve(near, to) })
		}
	})
	tb.Cleanup(work.Wait)
	return l
}

// BreakAfter breaks all connections when so many more bytes have passed, once for each number.
func (l *Line) BreakAfter(bytes ...int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range bytes {
		l.breaksAt = append(l.breaksAt, l.Carried.Load()+n)
	}
}

func (l *Line) serve(near net.Conn, to string) {
	defer near.Close()
	far, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	l.mu.Lock()
	ctx, end := context.WithCancel(l.up)
	l.mu.Unlock()
	defer end()
	context.AfterFunc(ctx, func() { near.Close(); far.Close() })
	var both sync.WaitGroup
	for _, way := range [][2]net.Conn{{near, far}, {far, near}} {
		both.Go(func() {
			defer end()
			_, _ = io.Copy(carrier{l, way[0]}, way[1])
		})
	}
	both.Wait()
}

type carrier struct {
	*Line
	to io.Writer
}

func (c carrier) Write(b []byte) (int, error) {
	if rate := c.BytesPerSecond.Load(); rate > 0 {
		time.Sleep(time.Duration(len(b)) * time.Second / time.Duration(rate))
	}
	carried := c.Carried.Add(int64(len(b)))
	c.mu.Lock()
	isDue := len(c.breaksAt) > 0 && carried >= c.breaksAt[0]
	if isDue {
		c.breaksAt = c.breaksAt[1:]
		c.Breaks.Add(1)
		c.cut()
		c.up, c.cut = context.WithCancel(c.life)
	}
	c.mu.Unlock()
	if isDue {
		return 0, net.ErrClosed
	}
	return c.to.Write(b)
}
