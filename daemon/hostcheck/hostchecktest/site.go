package hostchecktest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"vcn/daemon/hostcheck"
	"vcn/fsm"
	"vcn/hostops"
	"vcn/hostops/volume"
	"vcn/internal/hostroute"
)

// NodeSpeeds is what a job prints. Hosts are twice as fast.
const NodeSpeeds = "processor 50\nmemory 50\ndisk-write 50\ndisk-read 50\nnetwork 50\nround-trips 50\nmtu 9000\n"

// Site is a checker with its hosts.
type Site struct {
	*hostcheck.Checker
	Hosts map[string]*Host // by name
}

// Host is one host's hardware.
type Host struct {
	hostcheck.Server
	Dir         string       // of its store
	OtherLeader bool         // it follows another leader than the checker
	Blocked     atomic.Int64 // the VLAN that its switch port drops
	Probed      atomic.Int64 // counts the probes that it has taken part in

	name string
	site *Site
}

// New makes a site of the hosts in the state. The first one leads once Lead is called.
func New(t testing.TB, state *fsm.FSM, control hostcheck.Control) *Site {
	program := filepath.Join(t.TempDir(), "vcn-measure")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nprintf '%s 100\\n' processor memory disk-write disk-read network round-trips\necho mtu 9000\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	s, byID := &Site{Hosts: map[string]*Host{}}, map[string]*Host{}
	for _, row := range state.View().Machines() {
		h := &Host{name: row.Name, site: s, Dir: filepath.Join(filepath.Dir(program), row.Name)}
		h.Server = hostcheck.Server{Probes: h, Neighbours: h, PublicBridge: "br-pub", Address: "127.0.0.1", Program: program,
			Store:      func(string) hostcheck.Store { return h },
			InFrontend: func(context.Context, string, []byte, ...string) (string, error) { return NodeSpeeds, nil },
			Warnings:   func() ([]string, error) { return nil, nil },
			Fence:      func(context.Context) error { return nil },
			Dial:       dialAnything}
		s.Hosts[row.Name], byID[row.ID] = h, h
	}
	s.Checker = &hostcheck.Checker{HostID: state.View().Machines()[0].ID, State: state, Control: control, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		HTTPClient: func(id string) *http.Client { return &http.Client{Transport: byID[id]} }}
	return s
}

func dialAnything(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	return near, far.Close()
}

// Lead begins a term, which lasts until end or the end of the test. The checker takes requests a moment later.
func (s *Site) Lead(t testing.TB) (end func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var term sync.WaitGroup
	term.Go(func() { s.Run(ctx) })
	t.Cleanup(term.Wait)
	return func() { cancel(); term.Wait() }
}

// answer is complete when it is flushed.
type answer struct {
	*httptest.ResponseRecorder
	complete func()
}

func (a answer) Flush() { a.complete() }

// RoundTrip is http.RoundTripper.
func (h *Host) RoundTrip(r *http.Request) (*http.Response, error) {
	identify := func(*http.Request) (hostroute.Sender, bool) {
		return hostroute.Sender{Peer: true, Leads: !h.OtherLeader}, true
	}
	mux, done := hostroute.NewMux(identify), make(chan struct{})
	h.Register(mux)
	w := answer{httptest.NewRecorder(), sync.OnceFunc(func() { close(done) })}
	go func() { mux.ServeHTTP(w, r); w.Flush() }()
	<-done
	return w.Result(), nil
}

// Echo is hostops.Probes.
func (h *Host) Echo(uint32) ([]byte, io.Closer, error) { return []byte(h.name), io.NopCloser(nil), nil }

// Probe is hostops.Probes.
func (h *Host) Probe(_ context.Context, p hostops.Probe) (res hostops.ProbeResult, _ error) {
	for _, end := range []*Host{h, h.site.Hosts[string(p.To)]} {
		end.Probed.Add(1)
		if vlan := int(end.Blocked.Load()); slices.Contains(p.VLANs, vlan) && !slices.Contains(res.Lost, vlan) {
			res.Lost = append(res.Lost, vlan)
		}
	}
	return res, nil
}

// WhoHas is hostops.Neighbours. The router is on br-pub.
func (h *Host) WhoHas(_ context.Context, link string, _ netip.Addr) ([]string, error) {
	return map[string][]string{"br-pub": {"02:00:00:00:00:01"}}[link], nil
}

// WithScratch is hostcheck.Store.
func (h *Host) WithScratch(ctx context.Context, s hostops.VolumeSpec, use func(hostops.Volumes, hostops.Volume) error) error {
	s.ID = "scratch"
	store, err := volume.NewFile(volume.FileConfig{Dir: h.Dir, Owner: "test"})
	if err != nil {
		return err
	}
	v, err := store.Ensure(ctx, s)
	if err != nil {
		return err
	}
	return errors.Join(use(store, v), store.Remove(ctx, s.ID))
}
