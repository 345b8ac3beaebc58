package netlink

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
)

// The payload of a probe's frame, and of its echo, which is as large:
//
//	4 bytes  id of the probe
//	2 bytes  VLAN
//	rest     the sender's address, then zeros
const (
	probeVLANAt    = 4
	probeSenderAt  = 6
	probeSmall     = 64
	probeTries     = 5
	probeFirstWait = 100 * time.Millisecond // it doubles with each try, because a busy host answers late
	// At most 2000 frames a second leave, so that no switch takes them for a storm.
	probeBurst, probeRest = 10, 5 * time.Millisecond
)

var _ hostops.Probes = (*Driver)(nil)

// Echo is hostops.Probes.
func (d *Driver) Echo(id uint32) ([]byte, io.Closer, error) {
	s, err := d.openProbe(id)
	if err != nil {
		return nil, nil, err
	}
	go s.receive(s.send)
	return s.address, s, nil
}

// Probe is hostops.Probes.
func (d *Driver) Probe(ctx context.Context, p hostops.Probe) (hostops.ProbeResult, error) {
	res, full := hostops.ProbeResult{Needs: d.UnderlayMTU()}, d.cfg.MTU
	s, err := d.openProbe(p.ID)
	if err != nil {
		return res, err
	}
	defer s.Close()
	if len(p.To) != len(s.address) || slices.ContainsFunc(p.VLANs, func(v int) bool { return hostops.CheckVLAN(v) != nil }) {
		return res, fmt.Errorf("probe the way to %x: %w: want VLANs, and an address like %x", p.To, hostops.ErrInvalid, s.address)
	}
	var echoed [hostops.VLANMax + 1]atomic.Int64 // the largest size of each VLAN
	go s.receive(func(_ []byte, vlan, size int) { echoed[vlan].Store(max(echoed[vlan].Load(), int64(size))) })
	sent := 0
	send := func(vlan, size int) {
		if sent++; ctx.Err() == nil && (sent%probeBurst != 0 || pause.For(ctx, probeRest)) {
			s.send(p.To, vlan, size)
		}
	}
	left := slices.Clone(p.VLANs)
	for try := 0; try < probeTries && len(left) > 0; try++ {
		for _, vlan := range left {
			if send(vlan, full); try > 0 && echoed[vlan].Load() == 0 {
				send(vlan, probeSmall)
			}
		}
		pause.For(ctx, probeFirstWait<<try)
		left = slices.DeleteFunc(left, func(vlan int) bool { return int(echoed[vlan].Load()) >= full })
	}
	for _, vlan := range left {
		if echoed[vlan].Load() == 0 {
			res.Lost = append(res.Lost, vlan)
		} else {
			res.Narrow = append(res.Narrow, vlan)
		}
	}
	if len(res.Narrow) > 0 {
		largest := &echoed[res.Narrow[0]]
		for size := full - 1; size > int(largest.Load()); size-- {
			send(res.Narrow[0], size)
		}
		res.Passes = int(largest.Load()) + d.overhead()
	}
	return res, ctx.Err()
}

// send sends one frame with a payload of that size.
func (s *probeSocket) send(to []byte, vlan, size int) {
	payload := make([]byte, size)
	binary.BigEndian.PutUint32(payload, s.id)
	binary.BigEndian.PutUint16(payload[probeVLANAt:], uint16(vlan))
	copy(payload[probeSenderAt:], s.address)
	_ = s.write(to, vlan, payload) // a frame that cannot be sent is lost like any other
}

// receive calls got for each frame of the other host, until the socket is closed.
func (s *probeSocket) receive(got func(from []byte, vlan, size int)) {
	packet := make([]byte, s.payloadAt+hostops.MTUMax)
	for {
		n, err := s.in.Read(packet)
		if err != nil {
			return
		}
		payload, size := packet[s.payloadAt:], n-s.payloadAt
		vlan, from := int(binary.BigEndian.Uint16(payload[probeVLANAt:])), payload[probeSenderAt:][:len(s.address)]
		if size >= probeSmall && binary.BigEndian.Uint32(payload) == s.id && vlan <= hostops.VLANMax && !slices.Equal(from, s.address) {
			got(from, vlan, size)
		}
	}
}
