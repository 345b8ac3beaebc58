package cli

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/daemon/hostcheck/hostchecktest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

var testNow = time.Date(2026, 11, 23, 8, 0, 30, 0, time.UTC)

// The agents take their steps on whole seconds, and commands run stepLag later. So the two never run at
// the same instant, and the scheduler does not decide what a command sees.
const (
	stepEvery = time.Second
	stepLag   = time.Microsecond
)

// inVirtualTime runs a test against a host with agents. Time begins with the minute of testNow, and
// passes only while the test or its command waits.
func inVirtualTime(t *testing.T, test func(*testing.T, *realHost)) {
	inVirtualTimeWith(t, controltest.Options{}, network{}, test)
}

func inVirtualTimeWith(t *testing.T, o controltest.Options, n network, test func(*testing.T, *realHost)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(testNow.Truncate(time.Minute)) + stepLag)
		o.ClusterID, o.Packages = "c1", packageLists{}
		saved := &repository{}
		if o.Backups == nil {
			o.Backups, o.ForgetBackups = saved.list, saved.forget
			o.PruneBackupsFully = func(context.Context) error { return nil }
		}
		h := n.start(t, o)
		h.agents = &agents{rig: h.Rig, saved: saved, tasks: h.Control.Begin(t.Context())}
		h.agents.start(t.Context())
		defer func() { h.agents.stop() }()
		test(t, h)
	})
}

// ctrlC returns a context that is interrupted once its command waits, before the agents' next step.
func ctrlC(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(stepEvery/10, cancel)
	return ctx
}

// agents report for all hosts, and give the leader's tasks their rounds. Whatever a host is asked to
// hold is in the making for one step, and ready with the next.
type agents struct {
	rig   *controltest.Rig
	tasks []*control.Task
	saved *repository
	stop  func()

	mu     sync.Mutex
	held   map[string]bool
	faults []func(*model.Object)
}

func (a *agents) start(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	a.stop = func() { cancel(); running.Wait() }
	running.Go(func() {
		for pause.For(ctx, time.Until(time.Now().Truncate(stepEvery).Add(stepEvery))) {
			a.step(ctx)
		}
	})
}

// report has the hosts report what edit makes of their objects, from now on.
func (a *agents) report(edit func(*model.Object)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.faults = append(a.faults, edit)
}

// mend undoes all calls of report.
func (a *agents) mend() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.faults = nil
}

func (a *agents) step(ctx context.Context) {
	a.mu.Lock()
	defer a.mu.Unlock()
	v, held := a.rig.FSM.View(), map[string]bool{}
	for _, h := range v.Hosts() {
		if h.Status != model.HostAlive {
			continue
		}
		if k := v.Keyring(); k.Phase != "" {
			a.rig.Apply(fsm.HostPinSet{Host: h.ID, Key: h.Name, Has: k.Serial})
		}
		restarts := map[string]uint64{}
		for _, n := range v.AssignmentFor(h.ID).Nodes {
			restarts[n.Reservation+"/"+n.Node] = n.Restarts
		}
		a.rig.ReportObjects(h.ID, func(o *model.Object) {
			key := fmt.Sprintln(h.ID, o.Kind, o.ID, o.Generation, o.State, restarts[o.ID])
			if held[key] = true; !a.held[key] {
				inTheMaking(o)
				return
			}
			for _, edit := range a.faults {
				edit(o)
			}
			if o.Kind == model.KindBackup && o.State == model.ObjReady {
				a.saved.save(v, o)
			}
		})
	}
	a.held = held
	for _, task := range a.tasks {
		task.Round(ctx)
	}
}

func inTheMaking(o *model.Object) {
	switch {
	case o.State == model.ObjOff:
		o.State = model.ObjStopping
	case o.Kind == model.KindNode:
		o.State = model.ObjBooting
	case o.Kind == model.KindImage:
		o.State, o.Message, o.Digest = model.ObjWorking, "installing packages", ""
	case o.Kind == model.KindDrain:
		o.State, o.Message = model.ObjWorking, "jobs 7"
	default:
		o.State = model.ObjWorking
	}
}

// wholeSteps is a state whose long polls answer after the agents' step, and not in the middle of it.
type wholeSteps struct{ *fsm.FSM }

func (s wholeSteps) WatchIndex(ctx context.Context, after uint64) uint64 {
	s.FSM.WatchIndex(ctx, after)
	time.Sleep(stepLag)
	return s.View().Index()
}

func (s wholeSteps) WatchReservation(ctx context.Context, id string, after uint64) *fsm.View {
	s.FSM.WatchReservation(ctx, id, after)
	time.Sleep(stepLag)
	return s.View()
}

// network has listeners in memory, by address. Virtual time would stand still while a socket is read.
type network map[string]*pipeListener

func (n network) start(t *testing.T, o controltest.Options) *realHost {
	l := &pipeListener{address: fmt.Sprintf("127.0.0.1:%d", 7443+len(n)), conns: make(chan net.Conn)}
	l.open, l.close = context.WithCancel(context.Background())
	n[l.address] = l
	return startHost(t, o, l, func(h *realHost, c *httpapi.Config) {
		h.checks = hostchecktest.New(t, h.FSM, h.Control)
		h.dial, c.State, c.Checker = n.dial, wholeSteps{h.FSM}, h.checks
	})
}

func (n network) dial(_ context.Context, _, address string) (net.Conn, error) {
	if l := n[address]; l != nil {
		near, a := net.Pipe()
		b, far := net.Pipe()
		select {
		case l.conns <- far:
			go relay(a, b)
			go relay(b, a)
			return near, nil
		case <-l.open.Done():
		}
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
}

// relay copies with a buffer, as a socket does. Both ends of TLS may write at once.
func relay(to, from net.Conn) {
	chunks := make(chan string, 16)
	defer close(chunks)
	go func() {
		defer to.Close()
		for chunk := range chunks {
			to.Write([]byte(chunk))
		}
	}()
	for b := make([]byte, 4096); ; {
		n, err := from.Read(b)
		if err != nil {
			return
		}
		chunks <- string(b[:n])
	}
}

type pipeListener struct {
	address string
	conns   chan net.Conn
	open    context.Context
	close   context.CancelFunc
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error { l.close(); return nil }

func (l *pipeListener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.address))
}
