package netboot

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/internal/durable"
)

const (
	ordersName = "installs.json"
	ordersMax  = 256
	keepFor    = 24 * time.Hour // an installation that is over
)

// Order is an installation with what the machine needs to join.
type Order struct {
	api.InstallRequest
	Token string   `json:"token"` // to join with
	Hosts []string `json:"hosts"` // that it joins, by the URLs of their APIs
}

// order is what the service keeps of one installation.
type order struct {
	api.Install
	Token string   `json:"token"`
	Hosts []string `json:"hosts"`

	Key   string `json:"key"`   // of the machine's last boot
	Claim string `json:"claim"` // of the installer that came with it
	Given bool   `json:"given"` // the token is given out
	seen  time.Time
}

// enter begins another state.
func (o *order) enter(state, message string) {
	if o.State != state {
		o.Changed = time.Now().UTC()
	}
	o.State, o.Message = state, message
}

// open tells whether the machine may still boot from the network.
func (o *order) open() bool {
	return !o.Given && o.State != api.InstallFailed && time.Now().Before(o.Expires)
}

// orders are kept in a file, by the machine's hardware address.
type orders struct {
	path string
	mu   sync.Mutex
	all  map[string]*order
	kept []byte // what is in the file
}

func openOrders(dir string) (*orders, error) {
	s := &orders{path: filepath.Join(dir, ordersName), all: map[string]*order{}}
	if err := durable.ReadJSON(s.path, &s.all); err != nil {
		return nil, fmt.Errorf("read installations: %w", err)
	}
	return s, nil
}

// change lets f see and change the orders, and keeps what it made of them. If f or the disk fails,
// nothing has changed.
func (s *orders) change(f func(all map[string]*order) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := map[string]*order{}
	for mac, o := range s.all {
		c := *o
		if time.Since(o.Expires) < keepFor {
			next[mac] = &c
		}
	}
	if err := f(next); err != nil {
		return err
	}
	b, err := json.Marshal(next)
	if err != nil {
		return err
	}
	if !bytes.Equal(b, s.kept) {
		if err := durable.WriteFile(s.path, b, 0o600); err != nil {
			return fmt.Errorf("keep installations: %w", err)
		}
	}
	s.all, s.kept = next, b
	return nil
}

// get returns a copy of an order.
func (s *orders) get(mac string) (order, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o, ok := s.all[mac]
	if !ok {
		return order{}, false
	}
	return *o, true
}

// list returns all orders as people see them, newest first.
func (s *orders) list() []api.Install {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := []api.Install{}
	for _, o := range s.all {
		out = append(out, o.shown())
	}
	slices.SortFunc(out, func(a, b api.Install) int { return b.Ordered.Compare(a.Ordered) })
	return out
}

// shown is the order without its secrets.
func (o *order) shown() api.Install {
	i := o.Install
	if i.State != api.InstallFailed && i.State != api.InstallRestarting && time.Now().After(i.Expires) {
		i.State, i.Message = api.InstallFailed, "the machine has not finished in time: order it again"
	}
	return i
}
