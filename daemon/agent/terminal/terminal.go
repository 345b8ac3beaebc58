package terminal

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/internal/pause"
)

const (
	seatsMax     = 64               // on one host
	pendingMax   = 1 << 20          // bytes that a seat may be behind
	pieceBytes   = 256              // written at once: somebody else may take over in between
	typeTimeMax  = 10 * time.Second // in which a node takes a piece
	openAgainGap = time.Second      // between tries while a node is off
	readBytes    = 32 << 10
)

// ErrSlow ends a seat that does not take what the node writes.
var ErrSlow = errors.New("too slow for what the node writes")

// Opener opens the serial port of a node. It fails while the node is off.
type Opener func(ctx context.Context, reservation, node string) (hostops.SerialPort, error)

// Terminals are those of one host.
type Terminals struct {
	open  Opener
	mu    sync.Mutex
	lines map[key]*line
	seats int
}

type key struct{ reservation, node string }

// New makes the terminals of a host. Nothing is opened yet.
func New(open Opener) *Terminals {
	return &Terminals{open: open, lines: map[key]*line{}}
}

// Sit gives somebody a seat at a node's port. Whoever comes first has the keyboard. before is
// what the first news says that the node wrote. The caller has to Leave.
//
// Errors: hostops.ErrBusy if all seats of this host are taken.
func (t *Terminals) Sit(ctx context.Context, reservation, node, name, before string) (*Seat, error) {
	k := key{reservation, node}
	t.mu.Lock()
	if t.seats >= seatsMax {
		t.mu.Unlock()
		return nil, hostops.ErrBusy
	}
	t.seats++
	l := t.lines[k]
	if l == nil {
		life, end := context.WithCancel(context.Background())
		l = &line{end: end, tried: make(chan struct{})}
		t.lines[k] = l
		go l.run(life, func(ctx context.Context) (hostops.SerialPort, error) { return t.open(ctx, reservation, node) })
	}
	s := &Seat{line: l, name: name, before: before, wake: make(chan struct{}, 1)}
	s.leave = sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.seats--
		if l.remove(s) == 0 {
			delete(t.lines, k)
			l.end()
		}
	})
	l.add(s)
	t.mu.Unlock()
	// What is typed before the port is open would be lost.
	select {
	case <-l.tried:
		return s, nil
	case <-ctx.Done():
		s.Leave()
		return nil, context.Cause(ctx)
	}
}

// line is the port of one node and those who sit at it.
type line struct {
	end   context.CancelFunc
	tried chan struct{} // closed once the port was opened, or could not be

	mu     sync.Mutex
	port   hostops.SerialPort // nil while the node is off
	seats  []*Seat
	typist *Seat // nil if whoever typed has left
}

// run reads the port, and opens it again whenever the node has gone off, until life ends.
func (l *line) run(life context.Context, open func(context.Context) (hostops.SerialPort, error)) {
	tried := sync.OnceFunc(func() { close(l.tried) })
	for life.Err() == nil {
		port, err := open(life)
		if err == nil {
			l.use(port)
			tried()
			l.read(life, port)
			l.use(nil)
		}
		tried()
		pause.For(life, openAgainGap)
	}
}

func (l *line) read(life context.Context, port hostops.SerialPort) {
	closed := make(chan struct{})
	stop := context.AfterFunc(life, func() { port.Close(); close(closed) })
	b := make([]byte, readBytes)
	for {
		n, err := port.Read(b)
		l.spread(b[:n])
		if err != nil {
			break
		}
	}
	if stop() {
		port.Close()
	} else {
		<-closed
	}
}

func (l *line) use(port hostops.SerialPort) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.port = port
	l.tell()
}

// spread gives all seats what the node wrote.
func (l *line) spread(b []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.seats {
		switch {
		case s.err != nil:
		case len(s.pending)+len(b) > pendingMax:
			s.pending, s.err = nil, ErrSlow
		default:
			s.pending = append(s.pending, b...)
		}
		pause.Wake(s.wake)
	}
}

// tell makes all seats say who is there; l.mu is held.
func (l *line) tell() {
	for _, s := range l.seats {
		s.news = true
		pause.Wake(s.wake)
	}
}

func (l *line) add(s *Seat) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seats = append(l.seats, s)
	if l.typist == nil {
		l.typist = s
	}
	l.tell()
}

// remove returns how many are left.
func (l *line) remove(s *Seat) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seats = slices.DeleteFunc(l.seats, func(o *Seat) bool { return o == s })
	if l.typist == s {
		l.typist = nil
	}
	l.tell()
	return len(l.seats)
}

// Seat is somebody's place at a port.
type Seat struct {
	line  *line
	name  string
	leave func()
	wake  chan struct{}

	// line.mu guards what follows.
	before  string
	pending []byte // written by the node and not yet taken by Next
	news    bool   // who is there has changed
	lost    bool
	err     error
}

// Next waits for what the node writes, or until who is there has changed. It returns one of
// them. The first answer says who is there.
func (s *Seat) Next(ctx context.Context) (written []byte, state *api.TerminalState, err error) {
	for {
		if written, state, err = s.take(); written != nil || state != nil || err != nil {
			return written, state, err
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
			return nil, nil, context.Cause(ctx)
		}
	}
}

func (s *Seat) take() (written []byte, state *api.TerminalState, err error) {
	l := s.line
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case s.err != nil:
		return nil, nil, s.err
	case s.news:
		state = &api.TerminalState{Before: s.before, Off: l.port == nil, Lost: s.lost}
		for _, o := range l.seats {
			state.People = append(state.People, api.TerminalPerson{Name: o.name, You: o == s, Types: o == l.typist})
		}
		s.news, s.lost, s.before = false, false, ""
		return nil, state, nil
	case len(s.pending) > 0:
		written, s.pending = s.pending, nil
	}
	return written, nil, nil
}

// Type sends bytes to the node while this seat has the keyboard, or if nobody has it. What the
// node does not take in time is lost, and the next news says so.
func (s *Seat) Type(b []byte) {
	for piece := range slices.Chunk(b, pieceBytes) {
		port := s.typing()
		if port == nil {
			return
		}
		err := port.SetWriteDeadline(time.Now().Add(typeTimeMax))
		if err == nil {
			_, err = port.Write(piece)
		}
		if err != nil {
			s.line.mu.Lock()
			s.news, s.lost = true, true
			pause.Wake(s.wake)
			s.line.mu.Unlock()
			return
		}
	}
}

// typing returns the port if this seat has the keyboard, or takes it because nobody has.
func (s *Seat) typing() hostops.SerialPort {
	l := s.line
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.typist == nil {
		l.typist = s
		l.tell()
	}
	if l.typist != s {
		return nil
	}
	return l.port
}

// TakeOver gives this seat the keyboard.
func (s *Seat) TakeOver() {
	s.line.mu.Lock()
	defer s.line.mu.Unlock()
	if s.line.typist != s {
		s.line.typist = s
		s.line.tell()
	}
}

// Leave gives the seat back. The port is closed when nobody is left.
func (s *Seat) Leave() { s.leave() }
