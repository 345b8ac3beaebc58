package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/fsm/model"
	"vcn/hostops"
)

// A node claims its devices in a file of its own. The claim comes before the reset, and ends with the node's
// files, which go after its machine. So a device has one user, and the next one resets it.

// devicesFile has a line for each device of the node: its address, and "ready" once it was reset and checked.
const devicesFile = "devices"

// claim is one line of devicesFile.
type claim struct {
	address string
	ready   bool
}

func readClaims(files Files, dir string) (claims []claim, err error) {
	text, err := readWord(files, dir, devicesFile)
	for line := range strings.Lines(text) {
		address, state, _ := strings.Cut(strings.TrimSpace(line), " ")
		claims = append(claims, claim{address, state == "ready"})
	}
	return claims, err
}

func writeClaims(files Files, dir string, claims []claim) error {
	var text strings.Builder
	for _, c := range claims {
		if text.WriteString(c.address); c.ready {
			text.WriteString(" ready")
		}
		text.WriteString("\n")
	}
	return writeWord(files, dir, devicesFile, strings.TrimSpace(text.String()))
}

// stock is the host's devices, with the claims on them by nodeKey.
type stock struct {
	devices []hostops.Device
	claims  map[string][]claim
}

func (s *stock) device(address string) (d hostops.Device) {
	if i := slices.IndexFunc(s.devices, func(o hostops.Device) bool { return o.Address == address }); i >= 0 {
		return s.devices[i]
	}
	return d
}

// holder returns the node that claims a device, or "".
func (s *stock) holder(address string) string {
	for key, claims := range s.claims {
		if slices.ContainsFunc(claims, func(c claim) bool { return c.address == address }) {
			return key
		}
	}
	return ""
}

// choose returns the claims that a node should have, in the order of its pools: its own that are in service,
// and then free devices. short names a pool of which there are too few. Devices of nodes for which gone is true
// count as free.
func (s *stock) choose(n model.NodeWork, gone func(key string) bool) (claims []claim, short string) {
	key := nodeKey(n.Reservation, n.Node)
	for pool, count := range n.Devices.All() {
		usable := func(d hostops.Device) bool { return d.Pool == pool && d.Fault == "" }
		own := slices.DeleteFunc(slices.Clone(s.claims[key]), func(c claim) bool { return !usable(s.device(c.address)) })
		for _, d := range s.devices {
			if holder := s.holder(d.Address); usable(d) && (holder == "" || holder != key && gone(holder)) {
				own = append(own, claim{address: d.Address})
			}
		}
		if len(own) < count {
			return nil, pool
		}
		claims = append(claims, own[:count]...)
	}
	return claims, ""
}

func nobody(string) bool { return false }

// diffDevices claims and prepares the devices of a node that does not run. It returns false if all are ready.
func diffDevices(in diffInput, n model.NodeWork, act *action) bool {
	if n.Devices == "" {
		return false
	}
	key := nodeKey(n.Reservation, n.Node)
	claims, short := in.seen.stock.choose(n, nobody)
	switch {
	case short == "" && slices.Equal(claims, in.seen.stock.claims[key]) && !slices.ContainsFunc(claims, func(c claim) bool { return !c.ready }):
		return false
	case short == "":
		act.what, act.run, act.pool = "prepare devices", prepareDevices(n), deviceSteps
		act.object.State, act.object.Message = model.ObjWorking, "resetting and checking its devices"
		return true
	}
	leaves := func(key string) bool {
		return !slices.ContainsFunc(in.assign.Nodes, func(o model.NodeWork) bool { return nodeKey(o.Reservation, o.Node) == key && !o.Stop })
	}
	act.object.State, act.object.Message = model.ObjWaiting, "the last tenant of its devices is still being removed"
	if _, short = in.seen.stock.choose(n, leaves); short != "" {
		act.object.Lacks, act.object.Message = true, "too few devices of "+short+" on its host are in service: it moves when another host has room"
	}
	return true
}

// stillHere reports whether a disk's node has left this host for lack of devices or shares, and has yet to be removed. It
// has opened the disk directly if it has started after all, and no target could cut it off.
func (in diffInput) stillHere(v model.VolumeWork) bool {
	key := nodeKey(v.Reservation, v.Node)
	return (len(in.seen.stock.claims[key]) > 0 || in.seen.shares.has(key)) && !slices.ContainsFunc(in.assign.Nodes, func(n model.NodeWork) bool { return nodeKey(n.Reservation, n.Node) == key })
}

// prepareDevices claims the devices of a node, and resets and checks each. One that fails is replaced by the next
// round, if the host has another.
func prepareDevices(n model.NodeWork) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		claims, err := a.claimDevices(ctx, n, dir)
		if err != nil {
			return err
		}
		for i, c := range claims {
			if c.ready {
				continue
			}
			progress(fmt.Sprintf("resetting and checking device %d of %d", i+1, len(claims)))
			err := a.cfg.Devices.Prepare(ctx, c.address)
			if fault, ok := errors.AsType[*hostops.DeviceFault](err); ok {
				a.log.Error("a device is out of service", "address", fault.Address, "why", fault.Why)
				return writeClaims(a.cfg.Files, dir, slices.Delete(claims, i, i+1))
			} else if err != nil {
				return err
			}
			claims[i].ready = true
			if err := writeClaims(a.cfg.Files, dir, claims); err != nil {
				return err
			}
		}
		return nil
	}
}

// claimDevices reads all claims anew and adds those of a node. Steps do that one at a time.
func (a *Agent) claimDevices(ctx context.Context, n model.NodeWork, dir string) ([]claim, error) {
	devices, err := a.cfg.Devices.List(ctx)
	if err != nil {
		return nil, err
	}
	a.claiming.Lock()
	defer a.claiming.Unlock()
	s := stock{devices: devices}
	if s.claims, err = allClaims(a.cfg.Files, a.nodesDir()); err != nil {
		return nil, err
	}
	claims, short := s.choose(n, nobody)
	if short != "" {
		return nil, errLater // another node was quicker
	}
	if err := a.makeNodeDir(dir); err != nil {
		return nil, err
	}
	return claims, writeClaims(a.cfg.Files, dir, claims)
}

func allClaims(files Files, nodesDir string) (map[string][]claim, error) {
	dirs, err := nodeDirs(files, nodesDir)
	if err != nil {
		return nil, fmt.Errorf("list files of nodes: %w", err)
	}
	all := map[string][]claim{}
	for _, dir := range dirs {
		if all[keyOfDir(dir)], err = readClaims(files, dir); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// read fills the stock of a host that has devices.
func (s *stock) read(ctx context.Context, c Config, nodesDir string) (err error) {
	if c.Devices == nil {
		return nil
	}
	if s.devices, err = c.Devices.List(ctx); err != nil {
		return err
	}
	s.claims, err = allClaims(c.Files, nodesDir)
	return err
}

// functionsOf returns the devices of a node as its machine needs them.
func (s *stock) functionsOf(n model.NodeWork) (out [][]string) {
	if n.Devices == "" {
		return nil
	}
	for _, c := range s.claims[nodeKey(n.Reservation, n.Node)] {
		out = append(out, s.device(c.address).Functions)
	}
	return out
}
