package agent

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/internal/pause"
)

// A host has up to three parts in a transfer (fsm/disk_transfer.go). It is the source, the target, or the host of the node
// that runs with the disk. This file has the first two, and mirror.go the third.

// IncomingFile names the try of each copy that this host has begun. A volume with the copy's ID may otherwise
// belong to an earlier try, or be the original of a disk that has moved away from this host.
const IncomingFile = "incoming.json"

// ErrNoTransfer is the answer of a host that has no such try in its assignment, or not yet.
var ErrNoTransfer = errors.New("the host has no part in such a transfer")

// transfers is the agent's own state of its transfers. Agent.mu guards it.
type transfers struct {
	begun map[string]uint64 // IncomingFile; replaced, never changed
	saved map[string]saved  // by the copy's ID
	// epoch is new in each process. A host that has lost its power has another one.
	epoch string
}

// saved is a backup that the repository has.
type saved struct {
	id         string
	addedBytes int64
}

func (a *Agent) loadTransfers() error {
	a.transfers = transfers{saved: map[string]saved{}, epoch: rand.Text()}
	b, err := a.cfg.Files.Read(filepath.Join(a.cfg.DataDir, IncomingFile))
	if err == nil {
		err = json.Unmarshal(b, &a.transfers.begun)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read which copies were begun: %w", err)
	}
	return nil
}

// keptByTransfers marks the volumes that transfers name on this host as wanted. A volume that is kept back is
// not the copy, although it has the copy's ID.
func keptByTransfers(in diffInput, want map[string]bool) {
	as := in.assign
	for _, x := range as.Transfers {
		for _, c := range x.Copies {
			want[c.Source] = want[c.Source] || x.From == as.Host && x.Stage != model.StageSaving
			want[c.Target.ID] = want[c.Target.ID] || x.To == as.Host && !in.kept.has(volumeKey(c.Target.ID))
		}
	}
}

func diffTransfers(in diffInput) (acts []action) {
	for _, x := range in.assign.Transfers {
		for _, c := range x.Copies {
			switch target := x.To == in.assign.Host; {
			case x.Stage == model.StageMeasuring && x.From == in.assign.Host:
				acts = append(acts, diffOutgoing(in, x, c))
			case target && (x.Stage == model.StageOpening || x.Stage == model.StageCopying):
				acts = append(acts, diffIncoming(in, x, c))
			case target && x.Stage == model.StageSaving:
				acts = append(acts, diffBackup(in, x, c))
			}
		}
	}
	maps.DeleteFunc(in.transfers.saved, func(id string, _ saved) bool {
		return !slices.ContainsFunc(in.assign.Transfers, func(x model.TransferWork) bool { return x.Copies[0].Target.ID == id })
	})
	return acts
}

func transferObject(kind, id string, x model.TransferWork) model.Object {
	return model.Object{Kind: kind, ID: id, Migration: x.Try, State: model.ObjWorking}
}

// diffOutgoing reports the size of the original, once only the users that the assignment names have access to it.
func diffOutgoing(in diffInput, x model.TransferWork, c model.CopyWork) action {
	act := action{key: model.KindOutgoing + "/" + c.Source, object: transferObject(model.KindOutgoing, c.Source, x)}
	i := slices.IndexFunc(in.assign.Volumes, func(v model.VolumeWork) bool { return v.ID == c.Source })
	if i < 0 {
		return act
	}
	switch own := diffVolume(in, in.assign.Volumes[i]); {
	case own.object.State == model.ObjFailed:
		act.object.State, act.object.Message = model.ObjFailed, own.object.Message
	case own.object.State != model.ObjReady || own.run != nil || x.User.Host == "" && opensHere(in, in.assign.Volumes[i]):
		act.object.Message = "its last user is being cut off"
	default:
		act.object.State, act.object.SizeBytes = model.ObjReady, in.seen.volumes[c.Source].SizeBytes
	}
	return act
}

// opensHere reports whether a machine of this host has a volume.
func opensHere(in diffInput, v model.VolumeWork) bool {
	for _, d := range in.seen.domains {
		if up(d) && (slices.Contains(d.Data, v.ID) || d.Reservation == v.Reservation && d.Node == v.Node) {
			return true
		}
	}
	return false
}

func up(d hostops.Domain) bool {
	return d.State == hostops.DomainRunning || d.State == hostops.DomainPaused
}

// diffIncoming makes the copy. The target of a mirror is ready when it is blank and served, and any other copy when it is whole.
func diffIncoming(in diffInput, x model.TransferWork, c model.CopyWork) action {
	v := c.Target
	act := action{key: volumeKey(v.ID), overtakes: true, object: transferObject(model.KindIncoming, v.ID, x)}
	got, have := in.seen.volumes[v.ID]
	exp, exported := in.seen.exports[v.ID]
	try := " of try " + strconv.FormatUint(x.Try, 10)
	switch {
	case !in.live: // the copy of the assignment on disk may be of a time before the switch
	case in.kept.has(act.key):
		act.key, act.object.Message = model.KindIncoming+"/"+v.ID, "an earlier copy is being removed"
		if in.kept.holds(in.assign, v.ID) {
			act.object.State, act.object.Message = model.ObjFailed, "it keeps a disk with this ID from before the control state was restored: vcnctl doctor"
		}
	case in.transfers.begun[v.ID] != x.Try || !have:
		act.what, act.run = "make copy"+try, makeCopy(x, c)
		if act.object.Message = "making the copy"; x.Way != model.WayMirror && x.Way != model.WayFreeze {
			act.pool, act.object.Message = copySteps, "waiting for its turn"
		}
	case x.Way == model.WayMirror && got.SizeBytes != v.SizeBytes:
		act.object.State = model.ObjFailed
		act.object.Message = fmt.Sprintf("its store makes disks of %s where %s are wanted: resize the disk to that, or stop its node",
			api.Quantity(got.SizeBytes), api.Quantity(v.SizeBytes))
	case len(v.Access) > 0 && (!exported || in.served[v.ID] != servedAs(v)):
		act.what, act.run = "serve copy"+try, serveVolume(v, got.Path)
	case exp.Failed != "":
		act.object.State, act.object.Message = model.ObjFailed, exp.Failed
	default:
		act.object.State = model.ObjReady
	}
	return act
}

func makeCopy(x model.TransferWork, c model.CopyWork) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		if err := a.beginCopy(ctx, x, c.Target.ID); err != nil {
			return err
		}
		spec := hostops.VolumeSpec{ID: c.Target.ID, SizeBytes: c.Target.SizeBytes}
		switch x.Way {
		case model.WayClone, model.WayFreeze:
			progress("copying")
			spec.Copy, spec.ForBackup = c.Source, x.Kind == model.TransferBackup
		case model.WayPull:
			spec.Fill = func(ctx context.Context, w io.WriterAt) error {
				stream, err := a.cfg.Source.Disk(ctx, x.From, c.Source, x.Try)
				if err != nil {
					return err
				}
				defer stream.Close()
				return extents.Unpack(ctx, paced(ctx, w, x.Rate/int64(len(x.Copies)), spec.SizeBytes, "copying", progress), stream)
			}
		case model.WayLoad:
			spec.Fill = func(ctx context.Context, w io.WriterAt) error {
				if a.cfg.Backups == nil {
					return errNoRepository
				}
				progress, stop := noteStalls(progress, "restoring")
				defer stop()
				return a.cfg.Backups.Load(ctx, x.Backup, paced(ctx, w, 0, spec.SizeBytes, "restoring", progress))
			}
		}
		got, err := a.cfg.Volumes.Ensure(ctx, spec)
		if err != nil || len(c.Target.Access) == 0 {
			return err
		}
		return serveVolume(c.Target, got.Path)(ctx, a, progress)
	}
}

// beginCopy removes any volume with the copy's ID, once for each try.
// A slow look may order a try that has ended. Its copy may be the disk by now, and IncomingFile may have forgotten it.
func (a *Agent) beginCopy(ctx context.Context, x model.TransferWork, id string) error {
	a.mu.Lock()
	begun, ended := a.transfers.begun[id] == x.Try, !a.receives(id, x.Try)
	a.mu.Unlock()
	if ended {
		return errLater
	} else if begun {
		return nil
	}
	if err := removeVolume(id)(ctx, a, nil); err != nil {
		return err
	}
	a.beginning.Lock()
	defer a.beginning.Unlock()
	a.mu.Lock()
	now := map[string]uint64{id: x.Try}
	for other, try := range a.transfers.begun {
		if other != id && a.receives(other, try) {
			now[other] = try
		}
	}
	a.mu.Unlock()
	b, err := json.Marshal(now)
	if err == nil {
		err = a.cfg.Files.Write(filepath.Join(a.cfg.DataDir, IncomingFile), b)
	}
	if err != nil {
		return fmt.Errorf("remember that a copy is begun: %w", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.transfers.begun = now
	return nil
}

// receives reports whether the latest assignment has a try that makes a copy. The caller holds a.mu.
func (a *Agent) receives(id string, try uint64) bool {
	return slices.ContainsFunc(a.assign.Transfers, func(x model.TransferWork) bool {
		return x.Try == try && slices.ContainsFunc(x.Copies, func(c model.CopyWork) bool { return c.Target.ID == id })
	})
}

// progressMeter returns a function that counts n bytes of data at an offset, and reports the progress now and then.
// Several goroutines may call it.
func progressMeter(sizeBytes int64, doing string, progress func(string)) func(n int, at int64) {
	progress(doing)
	var mu sync.Mutex
	told, done := time.Now(), int64(0)
	return func(n int, at int64) {
		mu.Lock()
		defer mu.Unlock()
		if done += int64(n); time.Since(told) <= progressEvery {
			return
		}
		told = time.Now()
		text := fmt.Sprintf("%s, %d %% of the disk, %d MiB so far", doing, 100*at/sizeBytes, done>>20)
		if n == 0 { // a hundredth of a large disk takes minutes, and would look like a stall
			text += fmt.Sprintf(", passing zeros at %d MiB", at>>20)
		}
		progress(text)
	}
}

// paced returns a writer that reports its progress, and takes at most rate bytes a second. A rate of 0 is no bound.
func paced(ctx context.Context, w io.WriterAt, rate, sizeBytes int64, doing string, progress func(string)) io.WriterAt {
	count, due := progressMeter(sizeBytes, doing, progress), time.Now()
	return extents.WriterAt(func(b []byte, at int64) (int, error) {
		count(len(b), at)
		if len(b) == 0 {
			return 0, nil
		}
		if rate > 0 {
			if idle := time.Now().Add(-time.Second); due.Before(idle) { // a pause earns no long burst
				due = idle
			}
			if due = due.Add(time.Duration(len(b)) * time.Second / time.Duration(rate)); !pause.For(ctx, time.Until(due)) {
				return 0, ctx.Err()
			}
		}
		return w.WriteAt(b, at)
	})
}

// sends reports whether this host is to let a volume be pulled.
func (a *Agent) sends(volume string, try uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.live && slices.ContainsFunc(a.assign.Transfers, func(x model.TransferWork) bool {
		return x.Try == try && x.From == a.cfg.HostID && x.Way == model.WayPull && slices.ContainsFunc(x.Copies, func(c model.CopyWork) bool { return c.Source == volume })
	})
}

// TransferParties returns the ids of the host that gets a volume in a try, and of the host whose node uses it.
// volume names the original or the copy. Both ids are empty if this host has no such try.
func (a *Agent) TransferParties(volume string, try uint64) (target, user string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	names := func(c model.CopyWork) bool { return c.Source == volume || c.Target.ID == volume }
	for _, x := range a.assign.Transfers {
		if x.Try == try && slices.ContainsFunc(x.Copies, names) {
			return x.To, x.User.Host
		}
	}
	return "", ""
}

// SendDisk writes the original of a try for its target. It calls open for the stream if it has such a try.
func (a *Agent) SendDisk(ctx context.Context, volume string, try uint64, open func() io.Writer) error {
	if !a.sends(volume, try) {
		return ErrNoTransfer
	}
	return extents.Pack(ctx, open(), func(ctx context.Context, w io.WriterAt) error { return a.cfg.Volumes.Read(ctx, volume, w) })
}

// FlushCopy makes the writes of a mirror durable. The copy has lost nothing between two calls with the same epoch.
func (a *Agent) FlushCopy(ctx context.Context, volume string, try uint64) (epoch string, err error) {
	a.mu.Lock()
	begun, epoch := a.transfers.begun[volume] == try, a.transfers.epoch
	a.mu.Unlock()
	if !begun {
		return "", ErrNoTransfer
	}
	if err := a.cfg.Volumes.Flush(ctx, volume); err != nil {
		return "", err
	}
	exports, err := a.cfg.Targets.List(ctx)
	for _, e := range exports {
		if e.Volume == volume && e.Failed != "" {
			return "", errors.New(e.Failed)
		}
	}
	return epoch, err
}

var errNoRepository = errors.New("its vcnd.yaml names no repository of backups")

func diffBackup(in diffInput, x model.TransferWork, c model.CopyWork) action {
	act := action{key: model.KindBackup + "/" + c.Target.ID, object: transferObject(model.KindBackup, c.Target.ID, x)}
	if s, ok := in.transfers.saved[c.Target.ID]; ok {
		act.object.State, act.object.Digest, act.object.SizeBytes = model.ObjReady, s.id, s.addedBytes
	} else if act.object.Message = "waiting for its turn"; in.live {
		act.what, act.run, act.pool = "save backup", saveBackup(x, c), backupSteps
	}
	return act
}

func saveBackup(x model.TransferWork, c model.CopyWork) runFunc {
	v := c.Target
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		if a.cfg.Backups == nil {
			return errNoRepository
		}
		b := hostops.Backup{Site: a.cfg.ClusterID, Project: x.Save.Project, Volume: x.Save.Volume, VolumeID: c.Source,
			SizeBytes: v.SizeBytes, Time: x.Copied, Scheduled: x.Save.Scheduled(), KeptUntil: x.Save.KeptUntil(x.Copied)}
		progress("looking for data and changes")
		disk, err := a.cfg.Volumes.Open(ctx, v.ID)
		if err != nil {
			return err
		}
		defer disk.Close()
		progress, stop := noteStalls(progress, "saving")
		defer stop()
		id, added, err := a.cfg.Backups.Save(ctx, b, meteredDisk{disk, progressMeter(v.SizeBytes, "saving", progress)})
		if err == nil {
			err = a.refuseDamaged(ctx, x.Try, id)
		}
		if err != nil {
			return err
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.transfers.saved[v.ID] = saved{id, added}
		return nil
	}
}

// meteredDisk counts what is read of a disk.
type meteredDisk struct {
	hostops.DiskReader
	count func(n int, at int64)
}

func (d meteredDisk) ReadAt(b []byte, at int64) (int, error) {
	d.count(len(b), at)
	return d.DiskReader.ReadAt(b, at)
}

// refuseDamaged returns an error if a new backup shares data that is known to be damaged, and forgets the backup then.
// The damage may have been found while the backup was being saved, so it asks the latest assignment.
func (a *Agent) refuseDamaged(ctx context.Context, try uint64, id string) error {
	var packs []string
	a.mu.Lock()
	for _, x := range a.assign.Transfers {
		if x.Try == try && len(x.DamagedPacks) > 0 {
			packs = x.DamagedPacks
		}
	}
	a.mu.Unlock()
	if len(packs) == 0 {
		return nil
	}
	needs, unknown := a.cfg.Backups.Needs(ctx, id, packs)
	if !needs && unknown == nil {
		return nil
	}
	if err := a.cfg.Backups.Forget(ctx, []string{id}); err != nil { // the next check marks it
		a.log.Warn("cannot forget a backup that may need damaged data", "backup", id, "err", err)
	}
	const remedy = "an operator must repair the repository first"
	if !needs {
		return fmt.Errorf("it is not known whether the new backup %w; %s: %w", hostops.ErrDamaged, remedy, unknown)
	}
	return fmt.Errorf("the new backup %w, and could not be restored; %s", hostops.ErrDamaged, remedy)
}
