package world

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/agent"
	"vcn/daemon/control"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/caller"
)

// furnish has people move, copy and back up their data in one world of four. Half of these have a shared store.
func (w *World) furnish(dir string) {
	if w.copying = w.seed%4 == 1; !w.copying || w.seed%8 != 1 {
		return
	}
	w.addStore(dir)
}

// addStore gives the world its shared store.
func (w *World) addStore(dir string) {
	h := &host{w: w, id: "ceph-world", classes: []api.Class{api.ClassStorage}, gossip: model.HostAlive, reads: fsm.FormatReads, alone: map[int]string{}}
	h.dir, h.files = filepath.Join(dir, h.id), &tree{data: map[string][]byte{}}
	h.machine = fake.New(fake.Config{Name: h.id, Fabric: w.fabric, TotalBytes: 200 << 30, Shared: true, SharesBlocks: true})
	h.machine.Unreachable(func(initiator string) bool {
		return slices.ContainsFunc(w.hosts, func(o *host) bool {
			known, _ := w.log.view.Host(o.id)
			return hostops.InitiatorIQN(o.id) == initiator && known.Status != model.HostAlive && (o.deaf || o.mute || o.proc == nil)
		})
	})
	w.fabric.Listen(fake.SharedPortal, h.machine)
	w.store = h
}

// keepers returns the hosts and the shared store.
func (w *World) keepers() []*host {
	if w.store == nil {
		return w.hosts
	}
	return append(slices.Clip(w.hosts), w.store)
}

// speaker returns the host whose cables a host uses: the leader's, for the shared store.
func (h *host) speaker() *host {
	if h != nil && h == h.w.store && h.proc != nil {
		return h.w.leader
	}
	return h
}

func (h *host) describeStore() model.Host {
	return model.Host{ID: h.id, Name: "ceph", Classes: h.classes, Storage: "rbd", StorageClass: "ceph", StorageBytes: 200 << 30, Shared: true, SharesBlocks: true, Copies: 3, Room: h.room}
}

// storeAddr is the address from which a host reaches the shared store. It has a network of its own.
func (h *host) storeAddr() netip.Addr { return netip.AddrFrom4([4]byte{10, 8, 0, byte(1 + h.n)}) }

// equipCopies completes the configuration of an agent.
func (p *process) equipCopies(c agent.Config) agent.Config {
	h, w := p.h, p.h.w
	c.ClusterID, c.Mirrors, c.Backups = "world", mirrors{h.machine.Mirrors(), p}, repository{&w.repository, w}
	if h == w.store {
		c.Bars, c.Leases, c.Initiators, c.Devices, c.Images = bars{p}, nil, nil, nil, images{w.leader.machine.Images(), p}
		return agent.OfStore(c)
	} else if w.store != nil {
		c.Shared = w.store.machine.Reach(h.storeAddr)
	}
	return c
}

// copyData has somebody move, copy or back up a data volume or the homes of a cluster.
func (p *people) copyData(ctx context.Context, c *control.Control, who caller.Caller, r model.Reservation) {
	w, v := p.w, p.w.log.view
	d, ok := v.HomesOf(&r)
	if len(p.disks) > 0 && (!ok || w.rng.IntN(2) == 0) {
		d, ok = v.DataVolume(p.disks[w.rng.IntN(len(p.disks))])
	}
	if !ok {
		p.volume(ctx, c, who)
		return
	}
	d.Name = v.DataName(&d)
	switch w.rng.IntN(8) {
	case 0:
		p.snapshot(ctx, c, &d)
	case 1:
		p.backUp(ctx, c, &d)
	case 2:
		p.schedule(ctx, c, &d)
	case 3:
		if all, _ := c.Backups(ctx, who, d.Project); len(all) > 0 {
			_, err := c.CreateVolume(ctx, who, api.VolumeRequest{Name: p.newName(), Project: d.Project, Backup: all[len(all)-1].ID})
			p.hears("restore a backup", nil, err)
		}
	default:
		p.move(ctx, c, &d)
	}
}

// disturbCopy brings the next fault forward, or has the operator cancel a transfer. A copy is made in seconds, so
// chance alone would seldom hit one.
func (w *World) disturbCopy() {
	switch n := w.rng.IntN(8); {
	case w.healed, w.calm:
	case n < 3 && len(w.faults) > 0:
		w.faults = slices.Clone(w.faults)
		w.faults[0].step = w.sched.steps + w.rng.IntN(80)
	case n == 3: // the power of some host fails, whatever faults this world has
		h := w.hosts[w.rng.IntN(len(w.hosts))]
		w.faults = append([]fault{{step: w.sched.steps + w.rng.IntN(60), kind: "power", host: h.n, lasts: w.some(2 * time.Minute)}}, w.faults...)
	case n == 4:
		w.sched.after(w.some(3*time.Second), "cancel", func() {
			for _, x := range w.log.view.Transfers() {
				w.operator("cancel a "+x.Kind, func(ctx context.Context, c *control.Control) error {
					w.custody.spoiled[x.Volume] = time.Now()
					return c.CancelTransfer(ctx, somebody(), x.Volume)
				})
			}
		})
	}
}

// write has each guest write a record, and returns an error if one does not find all that was written before.
func (w *World) write(all []fake.Writer) (err error) {
	for _, writer := range all {
		if w.refuses(writer) {
			continue
		}
		id := writer.Volume
		wrote, known := w.disks.records[id]
		if found := w.fabric.Write(writer); (known && found != wrote || found < 0) && !w.disks.lost[id] {
			err = least(err, fmt.Errorf("%s of %s finds %d records on volume %s, and %d were acknowledged", writer.Node, writer.Reservation, found, id, wrote))
		} else {
			w.disks.records[id] = found + 1
		}
	}
	return err
}

// checkContents returns an error if a disk that has just moved, or a copy that has just been made, is not whole.
func (w *World) checkContents(before, v *fsm.View) (err error) {
	for _, x := range v.Transfers() {
		if x.Stage == model.StageSaving {
			w.disks.sources[backupKey{x.Try.Save.Project, x.Try.Save.Volume, x.Copied.UnixNano()}] = x.Volume
		}
	}
	for _, x := range before.Transfers() {
		for _, d := range x.Try.Disks {
			id := cmp.Or(x.Into, d.ID)
			was, now := diskOf(before, id), diskOf(v, id)
			if d.ID == "" || !now.Made || !now.Location().On(x.To) || was.Made && was.Location().On(x.To) {
				continue
			}
			// A host that has lost its disks, or has gone back in time, may have said that it has the copy.
			if to := w.host(x.To); to.gone || w.disks.lost[d.ID] || w.disks.lost[id] {
				w.disks.lost[id] = true
			} else if has, wrote := to.machine.Records(id), w.disks.records[d.ID]; has < 0 || x.Kind == model.TransferMove && has < wrote {
				err = least(err, fmt.Errorf("the %s of %s is done with %d of %d records", x.Kind, d.ID, has, wrote))
			}
			w.copied[x.Kind+" by "+x.Try.Way]++
		}
	}
	return err
}

func diskOf(v *fsm.View, id string) model.Disk {
	if d, ok := v.DataVolume(id); ok {
		return d.Disk
	}
	vol, _ := v.Volume(id)
	return vol.Disk
}

// copyDebts lists the moves of drains, and the copies of schedules, that could begin now.
func (w *World) copyDebts(v *fsm.View, now time.Time) (out []debt) {
	for _, h := range v.Hosts() {
		moves, turns := plan.DrainMoves(v, &h)
		for _, m := range moves {
			if _, err := w.planner().Preview(context.Background(), &plan.DiskMove{DiskMove: m}, now); err == nil && turns > 0 {
				out = append(out, debt{"disk " + m.Volume + m.Node + " is on " + h.ID + ", which is drained", pollsWithin})
			}
		}
	}
	for _, d := range v.Scheduled() {
		if _, err := w.planner().Preview(context.Background(), &plan.NewBackup{Volume: d.ID}, now); err == nil && slices.Contains(plan.DueCopies(v, &d, now), model.TransferBackup) {
			out = append(out, debt{"the backup of " + d.ID + " is due", 2 * pollsWithin})
		}
	}
	return out
}

// stuck returns a transfer that has been at work for too long.
func (w *World) stuck() error {
	v := w.log.view
	for _, x := range v.Transfers() {
		if x.Stage != model.StageWaiting && x.Stage != model.StageFailed && time.Since(x.Began) > 10*time.Minute && !w.host(x.To).gone {
			return fmt.Errorf("the %s %s is %s: %s", x.Kind, x.ID, x.Stage, v.TransferProgress(&x))
		}
	}
	return nil
}

// ask has another agent do something. That host goes on with it when this one dies.
func (s peer) ask(ctx context.Context, id, what string, do func(context.Context, *agent.Agent) error) (err error) {
	h, w := s.p.h, s.p.h.w
	actorOf(ctx).inTurn()
	actorOf(ctx).wait(h.takes(), what)
	other := w.host(id)
	if !h.talksWith(other) {
		return errors.New("the host does not answer")
	}
	p, ended := other.proc, false
	w.sched.spawn(p.ctx, p.life, 0, what+" at "+id, func(ctx context.Context) {
		err, ended = do(ctx, p.agent), true
	})
	for !ended && !p.over {
		actorOf(ctx).wait(200*time.Millisecond, "wait for "+id)
	}
	if !ended || !h.talksWith(other) {
		return errors.New("the answer is lost")
	}
	return err
}

// Disk has another host send a disk.
func (s peer) Disk(ctx context.Context, id, volume string, try uint64) (io.ReadCloser, error) {
	var stream bytes.Buffer
	s.p.h.w.disturbCopy()
	err := s.ask(ctx, id, "read disk", func(ctx context.Context, a *agent.Agent) error {
		return a.SendDisk(ctx, volume, try, func() io.Writer { return &stream })
	})
	return io.NopCloser(&stream), err
}

// FlushCopy has another host flush a copy.
func (s peer) FlushCopy(ctx context.Context, id, volume string, try uint64) (epoch string, err error) {
	err = s.ask(ctx, id, "flush copy", func(ctx context.Context, a *agent.Agent) (err error) {
		epoch, err = a.FlushCopy(ctx, volume, try)
		return err
	})
	return epoch, err
}

type mirrors struct {
	hostops.Mirrors
	p *process
}

func (m mirrors) Mirror(ctx context.Context, reservation, node string, generation uint64, to []hostops.DataDisk, rate int64) error {
	m.p.h.w.disturbCopy()
	return m.p.do(ctx, "mirror", func() error { return m.Mirrors.Mirror(ctx, reservation, node, generation, to, rate) })
}

func (m mirrors) Mirrored(ctx context.Context, reservation, node string) (s hostops.MirrorState, err error) {
	err = m.p.do(ctx, "look at mirror", func() (err error) {
		s, err = m.Mirrors.Mirrored(ctx, reservation, node)
		return err
	})
	return s, err
}

func (m mirrors) Hold(ctx context.Context, reservation, node string, generation uint64) error {
	return m.p.do(ctx, "hold", func() error { return m.Mirrors.Hold(ctx, reservation, node, generation) })
}

func (m mirrors) Pivot(ctx context.Context, reservation, node string, to []hostops.DataDisk) error {
	return m.p.do(ctx, "pivot", func() error { return m.Mirrors.Pivot(ctx, reservation, node, to) })
}

func (m mirrors) Unmirror(ctx context.Context, reservation, node string) error {
	return m.p.do(ctx, "end mirror", func() error { return m.Mirrors.Unmirror(ctx, reservation, node) })
}

func (v volumes) Flush(ctx context.Context, id string) error {
	return v.p.do(ctx, "flush volume", func() error { return v.Volumes.Flush(ctx, id) })
}

type bars struct{ p *process }

func (b bars) Bar(ctx context.Context, barred, admitted []netip.Addr) error {
	return b.p.do(ctx, "bar", func() error {
		defer b.p.h.w.sessionsMoved()
		return b.p.h.machine.Bar(ctx, barred, admitted)
	})
}
