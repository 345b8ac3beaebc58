package world

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// devicesEach is how many devices each host has, in a world with devices.
const devicesEach = 2

// equip gives the hosts devices in one world of three. Some of them break for a while.
func (w *World) equip() {
	if w.equipped = w.seed%3 == 0; !w.equipped {
		return
	}
	for _, h := range w.hosts {
		for _, address := range h.machine.AddDevices("gpu", devicesEach) {
			if w.rng.IntN(4) > 0 {
				continue
			}
			from := time.Duration(w.rng.Int64N(int64(busyFor / 2)))
			w.sched.after(from, "a device of "+h.id+" breaks", func() { h.machine.BreakDevice(address) })
			w.sched.after(from+time.Duration(w.rng.Int64N(int64(busyFor/2))), "a device of "+h.id+" is repaired", func() {
				h.machine.RepairDevice(address)
				h.devicesChanged()
			})
		}
	}
}

// devicesChanged has a host register again, as vcnd does when its record has changed.
func (h *host) devicesChanged() {
	h.w.stir()
	if p := h.proc; p != nil {
		h.w.sched.spawn(p.ctx, p.life, h.w.some(time.Second), "register "+h.id, p.register)
		h.poke(0)
	}
}

// devices returns the host's devices for its record.
func (h *host) devices() (out []model.Device) {
	list, _ := h.machine.Devices().List(context.Background()) // the fake fails only when it is told to
	for _, d := range list {
		out = append(out, model.Device{Pool: d.Pool, Address: d.Address, Fault: d.Fault})
	}
	return out
}

// wantDevices gives most clusters of a world with devices some, and rates.
func (p *people) wantDevices(spec *api.Spec) {
	if g := &spec.Workers[0]; p.w.equipped && p.made%4 != 0 {
		g.Devices, g.Limits = api.DevicesOf(map[string]int{"gpu": 1 + p.made%devicesEach}), api.NodeLimits{IOPS: 1000}
	}
}

// checkDevices returns an error if a device was to have two users, or went to a tenant as the last one had left it.
func (w *World) checkDevices() error {
	for _, h := range w.hosts {
		if misuses := h.machine.Misuses(); len(misuses) > 0 {
			return fmt.Errorf("on %s, %s", h.id, misuses[0])
		}
	}
	return nil
}

type devices struct {
	hostops.Devices
	p *process
}

func (d devices) Prepare(ctx context.Context, address string) error {
	return d.p.do(ctx, "prepare device", func() error {
		err := d.Devices.Prepare(ctx, address)
		if _, failed := errors.AsType[*hostops.DeviceFault](err); failed {
			d.p.h.devicesChanged()
		}
		return err
	})
}
