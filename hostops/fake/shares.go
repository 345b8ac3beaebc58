package fake

import (
	"context"
	"errors"
	"slices"

	"vcn/hostops"
)

type shares struct{ h *Host }

// Shares serves the directories that SetShare has named.
func (h *Host) Shares() hostops.Shares { return shares{h} }

// SetShare gives the host a share, which is healthy if fault is empty.
func (h *Host) SetShare(name, fault string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.shares[name] = fault
}

// EndShareServers ends all servers of shares.
func (h *Host) EndShareServers() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range h.servers {
		h.servers[i].Ended = true
	}
}

func (s shares) Fault(name string) string {
	s.h.mu.Lock()
	defer s.h.mu.Unlock()
	if fault, ok := s.h.shares[name]; ok {
		return fault
	}
	return "unknown"
}

func (s shares) Serve(_ context.Context, n hostops.LeasedNode, name string) (hostops.Share, error) {
	s.h.mu.Lock()
	defer s.h.mu.Unlock()
	server := hostops.ShareServer{Node: n, Share: name}
	if fault, ok := s.h.shares[name]; !ok {
		return hostops.Share{}, hostops.ErrNotFound
	} else if fault != "" && !slices.Contains(s.h.servers, server) {
		return hostops.Share{}, errors.New(fault)
	}
	s.h.servers = append(slices.DeleteFunc(s.h.servers, func(o hostops.ShareServer) bool { return o.Node == n && o.Share == name }), server)
	return hostops.Share{Name: name, Socket: "/fake/" + n.Reservation + "/" + n.Node + "/" + name}, nil
}

func (s shares) Withdraw(_ context.Context, reservation, node string) error {
	s.h.mu.Lock()
	defer s.h.mu.Unlock()
	s.h.servers = slices.DeleteFunc(s.h.servers, func(o hostops.ShareServer) bool { return o.Node.Reservation == reservation && o.Node.Node == node })
	return nil
}

func (s shares) List(context.Context) ([]hostops.ShareServer, error) {
	s.h.mu.Lock()
	defer s.h.mu.Unlock()
	return slices.Clone(s.h.servers), nil
}
