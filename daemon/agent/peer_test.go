package agent

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// peer is a Source in memory: it hands out what set gave it and keeps reports.
type peer struct {
	holdings []model.Holdings
	mu       sync.Mutex
	assign   model.Assignment
	changed  chan struct{}
	down     error
	reports  []model.HostReport
	images   map[string]hostops.Images // by host id
	rolls    map[string][]byte         // by digest
	// memories are those that other hosts have, by host/name.
	memories map[string]string
	asked    int    // how often for a lease
	ahead    uint64 // leases are for this assignment, which has yet to arrive
	storage  func(host string, disks map[string]string) (time.Duration, []string, error)
	epoch    string // of the host that keeps the copies of disks; empty if there is no such host
}

func newPeer() *peer { return &peer{changed: make(chan struct{}), images: map[string]hostops.Images{}} }

func (p *peer) set(a model.Assignment) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.assign = a
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *peer) Assignment(ctx context.Context, after uint64) (model.Assignment, error) {
	for {
		p.mu.Lock()
		a, ch, down := p.assign, p.changed, p.down
		p.mu.Unlock()
		if down != nil {
			return model.Assignment{}, down
		}
		if a.Version > after {
			return a, nil
		}
		select {
		case <-ctx.Done():
			return model.Assignment{}, ctx.Err()
		case <-ch:
		}
	}
}

func (p *peer) Report(_ context.Context, r model.HostReport) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.down != nil {
		return p.down
	}
	p.reports = append(p.reports, r)
	return nil
}

func (p *peer) Lease(_ context.Context, req model.LeaseRequest) (time.Duration, uint64, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked++
	if req.Away && p.down == nil {
		return 10 * time.Minute, max(p.assign.Version, p.ahead), nil
	}
	return 10 * time.Second, max(p.assign.Version, p.ahead), p.down
}

func (p *peer) Vouch(_ context.Context, storage string, disks map[string]string) (time.Duration, []string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.storage == nil {
		return 0, nil, errors.New("the storage host does not answer")
	}
	return p.storage(storage, disks)
}

func (p *peer) Roll(_ context.Context, digest string) ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if archive, ok := p.rolls[digest]; ok {
		return archive, nil
	}
	return nil, errors.New("no such roll")
}

func (p *peer) Memory(_ context.Context, host, name string) (hostops.Incoming, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if text, ok := p.memories[host+"/"+name]; ok {
		_, answers := io.Pipe()
		return hostops.Incoming{Memory: io.NopCloser(strings.NewReader(text)), Answers: answers}, nil
	}
	return hostops.Incoming{}, ErrNoOffer
}

func (p *peer) Image(ctx context.Context, host, digest string, bootOnly bool) (io.ReadCloser, error) {
	var b bytes.Buffer
	if err := p.images[host].Export(ctx, digest, bootOnly, &b); err != nil {
		return nil, err
	}
	return io.NopCloser(&b), nil
}

func (*peer) Disk(context.Context, string, string, uint64) (io.ReadCloser, error) {
	return nil, errors.New("there is no other host")
}

func (p *peer) FlushCopy(context.Context, string, string, uint64) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.epoch == "" {
		return "", errors.New("there is no other host")
	}
	return p.epoch, nil
}

// last returns the latest report's object of a kind, nil if it has none.
func (p *peer) last(kind string) *model.Object {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.reports) == 0 {
		return nil
	}
	objs := p.reports[len(p.reports)-1].Objects
	if i := slices.IndexFunc(objs, func(o model.Object) bool { return o.Kind == kind }); i >= 0 {
		return &objs[i]
	}
	return nil
}

func (p *peer) stateOf(kind string) string {
	if o := p.last(kind); o != nil {
		return o.State
	}
	return "absent"
}
