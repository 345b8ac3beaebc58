package world

import (
	"context"
	"errors"
	"io"
	"time"

	"vcn/hostops"
)

// errDriver is what a driver answers that fails for no reason of vcn's.
var errDriver = errors.New("the driver failed")

// do is one call of a process to a driver of its host. It takes time, may fail before it has done
// anything, and may fail after it has done all. The process may end before or after it.
func (p *process) do(ctx context.Context, name string, op func() error) error {
	h := p.h
	a := actorOf(ctx)
	a.inTurn()
	a.wait(h.takes(), name)
	if err := ctx.Err(); err != nil && h.w.rng.IntN(2) == 0 {
		return err // the call noticed that nobody wants it any more
	}
	trouble := h.troubled && h.w.rng.IntN(4) == 0
	if trouble && h.w.rng.IntN(2) == 0 {
		return errDriver
	}
	if f := h.w.tamper.driver; f != nil {
		op = f(h, name, op)
	}
	err := op()
	a.inTurn() // a guest takes its time to power off
	h.w.moved(name)
	if h.w.rng.IntN(4) == 0 {
		a.wait(h.takes(), name+" answers")
	}
	if trouble && err == nil {
		err = errDriver
	}
	return err
}

// read is one look of a process at its host.
func (p *process) read(ctx context.Context, name string) error {
	w := p.h.w
	actorOf(ctx).inTurn()
	if w.rng.IntN(6) == 0 {
		actorOf(ctx).wait(p.h.takes(), name)
	}
	if p.h.troubled && w.rng.IntN(20) == 0 {
		return errDriver
	}
	return nil
}

type domains struct {
	hostops.Domains
	p *process
}

func (d domains) Ensure(ctx context.Context, s hostops.DomainSpec) error {
	return d.p.do(ctx, "start domain", func() error {
		err := d.Domains.Ensure(ctx, s)
		if err == nil {
			d.p.h.poke(d.p.h.bootTime)
		}
		return err
	})
}

func (d domains) Shutdown(ctx context.Context, reservation, node string, wait time.Duration) (state hostops.DomainState, err error) {
	err = d.p.do(ctx, "stop domain", func() (err error) {
		state, err = d.Domains.Shutdown(ctx, reservation, node, wait)
		return err
	})
	return state, err
}

func (d domains) Stop(ctx context.Context, reservation, node string) error {
	return d.p.do(ctx, "stop domain", func() error { return d.Domains.Stop(ctx, reservation, node) })
}

func (d domains) Remove(ctx context.Context, reservation, node string) error {
	return d.p.do(ctx, "remove domain", func() error { return d.Domains.Remove(ctx, reservation, node) })
}

func (d domains) Plug(ctx context.Context, reservation, node string, generation uint64, disk hostops.DataDisk) error {
	return d.p.do(ctx, "plug disk", func() error { return d.Domains.Plug(ctx, reservation, node, generation, disk) })
}

func (d domains) Unplug(ctx context.Context, reservation, node string, generation uint64, serial string) error {
	return d.p.do(ctx, "unplug disk", func() error { return d.Domains.Unplug(ctx, reservation, node, generation, serial) })
}

func (d domains) Grow(ctx context.Context, reservation, node string, generation uint64, serial string, sizeBytes int64) error {
	return d.p.do(ctx, "grow disk", func() error { return d.Domains.Grow(ctx, reservation, node, generation, serial, sizeBytes) })
}

func (d domains) List(ctx context.Context) ([]hostops.Domain, error) {
	if err := d.p.read(ctx, "list domains"); err != nil {
		return nil, err
	}
	return d.Domains.List(ctx)
}

type networks struct {
	hostops.Networks
	p *process
}

func (n networks) Ensure(ctx context.Context, s hostops.NetworkSpec) (bridge string, err error) {
	err = n.p.do(ctx, "make network", func() (err error) {
		if !n.p.fresh || ctx.Value(aloneKey{}) != nil {
			n.p.h.alone[s.VLAN] = s.Reservation
		}
		bridge, err = n.Networks.Ensure(ctx, s)
		return err
	})
	return bridge, err
}

func (n networks) Remove(ctx context.Context, vlan int) error {
	return n.p.do(ctx, "remove network", func() error {
		delete(n.p.h.alone, vlan)
		return n.Networks.Remove(ctx, vlan)
	})
}

func (n networks) List(ctx context.Context) ([]hostops.Network, error) {
	if err := n.p.read(ctx, "list networks"); err != nil {
		return nil, err
	}
	return n.Networks.List(ctx)
}

type volumes struct {
	hostops.Volumes
	p *process
}

func (v volumes) Ensure(ctx context.Context, s hostops.VolumeSpec) (got hostops.Volume, err error) {
	err = v.p.do(ctx, "make volume", func() (err error) {
		if (v.p.h.full || v.p.h.filled) && s.SizeBytes > 0 {
			return hostops.ErrNoSpace
		}
		v.p.h.w.disks.ensure(v.p.h, s)
		got, err = v.Volumes.Ensure(ctx, s)
		return err
	})
	return got, err
}

func (v volumes) Remove(ctx context.Context, id string) error {
	return v.p.do(ctx, "remove volume", func() error {
		v.p.h.w.disks.remove(v.p.h, id, v.p.h.w.orderedBy(ctx))
		return v.Volumes.Remove(ctx, id)
	})
}

func (v volumes) SetLabel(ctx context.Context, id, label string) error {
	return v.p.do(ctx, "label volume", func() error { return v.Volumes.SetLabel(ctx, id, label) })
}

func (v volumes) List(ctx context.Context) ([]hostops.Volume, error) {
	if err := v.p.read(ctx, "list volumes"); err != nil {
		return nil, err
	}
	return v.Volumes.List(ctx)
}

type targets struct {
	hostops.Targets
	p *process
}

func (t targets) Publish(ctx context.Context, e hostops.Export) error {
	return t.p.do(ctx, "publish", func() error {
		defer t.p.h.w.sessionsMoved()
		return t.Targets.Publish(ctx, e)
	})
}

func (t targets) Withdraw(ctx context.Context, volume string) error {
	return t.p.do(ctx, "withdraw", func() error {
		defer t.p.h.w.sessionsMoved()
		return t.Targets.Withdraw(ctx, volume)
	})
}

func (t targets) List(ctx context.Context) ([]hostops.ExportStatus, error) {
	if err := t.p.read(ctx, "list exports"); err != nil {
		return nil, err
	}
	return t.Targets.List(ctx)
}

type initiators struct {
	hostops.Initiators
	p *process
}

func (i initiators) Attach(ctx context.Context, d hostops.ISCSIDisk) (path string, err error) {
	err = i.p.do(ctx, "attach", func() (err error) {
		path, err = i.Initiators.Attach(ctx, d)
		return err
	})
	return path, err
}

func (i initiators) Detach(ctx context.Context, iqn string) error {
	return i.p.do(ctx, "detach", func() error { return i.Initiators.Detach(ctx, iqn) })
}

type images struct {
	hostops.Images
	p *process
}

func (i images) Build(ctx context.Context, s hostops.BuildSpec, progress func(string)) (im hostops.Image, err error) {
	err = i.p.do(ctx, "build image", func() (err error) {
		im, err = i.Images.Build(ctx, s, progress)
		return err
	})
	return im, err
}

func (i images) Import(ctx context.Context, r io.Reader) (im hostops.Image, err error) {
	err = i.p.do(ctx, "import image", func() (err error) {
		im, err = i.Images.Import(ctx, r)
		return err
	})
	return im, err
}

func (i images) Remove(ctx context.Context, digest string) error {
	return i.p.do(ctx, "remove image", func() error { return i.Images.Remove(ctx, digest) })
}

type guests struct {
	hostops.Guests
	p *process
}

func (g guests) Run(ctx context.Context, reservation, node string, generation uint64, c hostops.GuestCommand) (res hostops.GuestResult, err error) {
	err = g.p.do(ctx, "run in guest", func() (err error) {
		res, err = g.Guests.Run(ctx, reservation, node, generation, c)
		if err == nil {
			g.p.h.w.notePacked(reservation, generation, c)
		}
		return err
	})
	return res, err
}
