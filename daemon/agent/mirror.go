package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/pause"
)

// The host of a node that runs has its part in the transfers of the node's disks:
//
//	freeze     freeze ─▶ report ─▶ the store makes the copy ─▶ thaw
//	snapshot   mirror ─▶ freeze ─▶ hold ─▶ flush the copy ─▶ end the mirror ─▶ resume ─▶ thaw ─▶ report
//	move       mirror ─▶ hold ─▶ flush the copy ─▶ report ─▶ the state switches, or not ─▶ pivot, or not ─▶ resume
//
// After the report of a move, both disks are the same, and nobody writes to either until the assignment says which
// one counts. mirrorFile keeps that true across a restart of vcnd or of the host.

const (
	mirrorFile = "mirror"
	mirrorPoll = 250 * time.Millisecond
	// mirrorStuckMax is how long a guest may wait for the lost host of a copy. It restarts with the original then.
	mirrorStuckMax = 10 * time.Minute
	// unmirrorTimeMax bounds a call to a hypervisor that waits for that host itself.
	unmirrorTimeMax = 45 * time.Second
	// flushInPauseMax bounds the last flush of a copy, during which the guest is paused.
	flushInPauseMax = 5 * time.Second
	// freezeTimeMax bounds the wait for a guest.
	freezeTimeMax = time.Minute
	// freezeScript freezes $1, and thaws it after $2 seconds unless a later freeze has left its mark in the directory $3.
	// A freeze that fails sets a timer too, because its mark has disarmed the earlier one.
	freezeScript = `mountpoint -q "$1" || exit
mark=$3/vcn-freeze-$(mountpoint -d "$1")
echo $$ >"$mark"
fsfreeze -f "$1"
status=$?
setsid sh -c 'sleep "$1"; read -r last <"$2"; [ "${last:-$3}" != "$3" ] || fsfreeze -u "$0"' "$1" "$2" "$mark" $$ </dev/null >/dev/null 2>&1 &
exit $status`
)

// mirrorState is the content of mirrorFile. It is there from before the first step of a try until after its last.
type mirrorState struct {
	Try, Generation uint64
	To              string   // host
	Serials         []string // of the disks of a move
	Freeze          string
	Ready           bool // the guest was ready when the try began
	// Done says that the try may be reported. Unfrozen says why the file system was not frozen.
	Done     bool
	Unfrozen string
	Ending   time.Time `json:",omitzero"` // when a mirror first refused to end
}

func readMirror(files Files, dir string) (*mirrorState, error) {
	text, err := readWord(files, dir, mirrorFile)
	if text == "" || err != nil {
		return nil, err
	}
	m := new(mirrorState)
	return m, json.Unmarshal([]byte(text), m)
}

func (a *Agent) writeMirror(n model.NodeWork, m *mirrorState) error {
	dir, _ := a.nodeFiles(n.Reservation, n.Node)
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return writeWord(a.cfg.Files, dir, mirrorFile, string(b))
}

// diffHeld keeps a node from being started, resumed or sent away while its host has a part in a transfer. It returns
// false if no transfer holds the node.
func diffHeld(in diffInput, n model.NodeWork, act *action) bool {
	key := nodeKey(n.Reservation, n.Node)
	m, d := in.seen.mirrors[key], in.seen.domains[key]
	switch {
	case m == nil || n.Stop || n.Off:
		return false
	case !up(d) || d.Generation != n.Generation:
		act.object.Message = "the copy of its disk is being ended"
	case d.Blocked && m.Done && len(m.Serials) > 0: // the state may switch at any time
		act.object.State = model.ObjPaused
	case !d.Held && n.Migration == nil:
		return false
	case d.Ready || d.Held && m.Ready:
		act.object.State = model.ObjReady
		if in.guests && in.behind(n) {
			act.object.Config = api.ConfigUpdating
		}
	default:
		act.object.State = model.ObjBooting
	}
	return true
}

func diffMirrors(in diffInput) (acts []action) {
	for _, n := range in.assign.Nodes {
		key := nodeKey(n.Reservation, n.Node)
		m := in.seen.mirrors[key]
		x, wanted := mirrorOf(in.assign, n)
		if m == nil && !wanted {
			continue
		}
		act := action{key: model.KindMirror + "/" + key, overtakes: true, object: transferObject(model.KindMirror, key, x)}
		switch {
		case !in.live: // the copy of the assignment on disk may be of a time before the switch
		case m != nil && m.Try != x.Try && in.moveAwaitsLease(n, m):
			act.object.Migration, act.object.Message = m.Try, in.leaseWaits(n)
		case m != nil && m.Try != x.Try:
			act.object.Migration, act.object.Message = m.Try, "going on"
			act.what, act.run, act.pool = "end copy of disk", endMirror(n, in.seen), holdSteps
		case m != nil && m.Done:
			act.object.State, act.object.Message = model.ObjReady, m.Unfrozen
		default:
			act.object.Message = "beginning"
			act.what, act.run, act.pool = "copy disk, try "+strconv.FormatUint(x.Try, 10), beginMirror(x, n, in.seen), holdSteps
		}
		acts = append(acts, act)
	}
	return acts
}

// moveAwaitsLease reports whether a node that is paused for a move must not go on yet. If its last disk has left this
// host, it can fail over from now on, and the kernel must limit it first.
func (in diffInput) moveAwaitsLease(n model.NodeWork, m *mirrorState) bool {
	paused := m.Done && len(m.Serials) > 0 && m.Generation == n.Generation
	return paused && in.leaseWaits(n) != ""
}

// mirrorOf returns the try for which a node must now be frozen or mirrored.
func mirrorOf(as model.Assignment, n model.NodeWork) (model.TransferWork, bool) {
	for _, x := range as.Transfers {
		if x.User == (model.DiskUser{Reservation: n.Reservation, Node: n.Node, Host: as.Host, Generation: n.Generation}) &&
			(x.Stage == model.StageFreezing || x.Stage == model.StageCopying) {
			return x, true
		}
	}
	return model.TransferWork{}, false
}

// beginMirror does a try up to its report. After a failure the guest goes on with the original.
func beginMirror(x model.TransferWork, n model.NodeWork, s seen) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		m, err := readMirror(a.cfg.Files, dir) // a step may have ended since the look
		if err != nil || m != nil && (m.Done || m.Try != x.Try) {
			return err
		}
		if m != nil {
			if err := a.letGo(ctx, n, m); err != nil {
				return err
			}
		}
		m = &mirrorState{Try: x.Try, Generation: n.Generation, To: x.To, Freeze: x.Freeze, Ready: s.domains[nodeKey(n.Reservation, n.Node)].Ready}
		for _, c := range x.Copies {
			if x.Kind == model.TransferMove {
				m.Serials = append(m.Serials, c.Serial)
			}
			if slices.ContainsFunc(n.Data, func(d model.DiskWork) bool { return d.Volume == c.Source && d.ReadOnly }) {
				m.Freeze = ""
			}
		}
		if err := a.writeMirror(n, m); err != nil {
			return err
		}
		if x.Way == model.WayFreeze {
			a.freeze(ctx, n, m)
		} else if err := a.mirror(ctx, x, n, m, progress); err != nil {
			if ctx.Err() != nil { // vcnd ends, or the next step ends the try
				return errors.Join(err, a.resume(context.WithoutCancel(ctx), n, m))
			}
			return errors.Join(err, a.letGo(ctx, n, m))
		}
		m.Done = true
		return a.writeMirror(n, m)
	}
}

// mirror returns when the copies are whole and durable. The guest of a move is paused then.
func (a *Agent) mirror(ctx context.Context, x model.TransferWork, n model.NodeWork, m *mirrorState, progress func(string)) error {
	epoch, err := a.flushCopies(ctx, x)
	if err != nil {
		return err
	}
	if err := a.fillCopies(ctx, x, n, progress); err != nil {
		return err
	}
	if _, err := a.flushCopies(ctx, x); err != nil { // so that the flush in the pause has little to do
		return err
	}
	a.freeze(ctx, n, m)
	if err := a.cfg.Mirrors.Hold(ctx, n.Reservation, n.Node, n.Generation); err != nil {
		return err
	}
	inPause, cancel := context.WithTimeout(ctx, flushInPauseMax)
	defer cancel()
	switch now, err := a.flushCopies(inPause, x); {
	case err != nil:
		return err
	case now != epoch:
		return errors.New("the host of the copy has restarted, and may have lost a part of it")
	}
	if state, err := a.cfg.Mirrors.Mirrored(ctx, n.Reservation, n.Node); err != nil || !state.Ready || state.Disks != len(x.Copies) {
		return errors.Join(errMirrorBroke, err)
	}
	if x.Kind == model.TransferMove {
		return nil
	}
	if err := a.cfg.Mirrors.Unmirror(ctx, n.Reservation, n.Node); err != nil { // before the guest writes again
		return err
	}
	return a.resume(ctx, n, m)
}

var errMirrorBroke = errors.New("the hypervisor has given the copy up: a disk has failed or is full, or the node has stopped")

// fillCopies begins the mirrors, and waits until they are ready.
func (a *Agent) fillCopies(ctx context.Context, x model.TransferWork, n model.NodeWork, progress func(string)) error {
	var s seen
	if x.To == a.cfg.HostID {
		s.volumes, s.exports = map[string]hostops.Volume{}, map[string]hostops.ExportStatus{}
		if err := s.store(ctx, a.cfg); err != nil {
			return err
		}
	}
	var to []hostops.DataDisk
	for _, c := range x.Copies {
		d, err := a.diskToOpen(ctx, c.Open, s)
		if err != nil {
			return err
		}
		to = append(to, hostops.DataDisk{Serial: c.Serial, Disk: d})
	}
	if err := a.cfg.Mirrors.Mirror(ctx, n.Reservation, n.Node, n.Generation, to, x.Rate); err != nil {
		return err
	}
	for told := time.Now(); ; {
		switch state, err := a.cfg.Mirrors.Mirrored(ctx, n.Reservation, n.Node); {
		case err != nil || state.Ready && state.Disks == len(to):
			return err
		case state.Disks != len(to):
			return errMirrorBroke
		case time.Since(told) > progressEvery:
			told = time.Now()
			progress(fmt.Sprintf("copying, %d %% of the disk, %d MiB so far", 100*state.Done/max(state.Total, 1), state.Done>>20))
		}
		if !pause.For(ctx, mirrorPoll) {
			return ctx.Err()
		}
	}
}

// flushCopies has the target flush the copies, and returns its epochs. A shared store has no cache to lose.
func (a *Agent) flushCopies(ctx context.Context, x model.TransferWork) (epochs string, err error) {
	for _, c := range x.Copies {
		epoch := ""
		if c.Open.Local() {
			epoch, err = a.FlushCopy(ctx, c.Target.ID, x.Try)
		} else if c.Open.Shared == 0 {
			epoch, err = a.cfg.Source.FlushCopy(ctx, x.To, c.Target.ID, x.Try)
		}
		if err != nil {
			return "", fmt.Errorf("flush the copy: %w", err)
		}
		epochs += epoch
	}
	return epochs, nil
}

// freeze has the guest write out its file system, and hold further writes. A copy is whole without that, too.
func (a *Agent) freeze(ctx context.Context, n model.NodeWork, m *mirrorState) {
	if m.Freeze == "" {
		return
	}
	if n.Imported || a.cfg.Guests == nil {
		m.Freeze, m.Unfrozen = "", "no command can be run in the node"
		return
	}
	ctx, cancel := context.WithTimeout(ctx, freezeTimeMax)
	defer cancel()
	thawSeconds := strconv.Itoa(int(model.FrozenMax / time.Second))
	if _, err := a.inGuest(ctx, n, nil, "/bin/sh", "-c", freezeScript, "freeze", m.Freeze, thawSeconds, "/run"); err != nil {
		m.Unfrozen = "its file system was not frozen: " + err.Error()
	}
}

// resume lets the guest go on, and thaws its file system. A guest that does not hear that thaws by itself.
func (a *Agent) resume(ctx context.Context, n model.NodeWork, m *mirrorState) error {
	ctx, cancel := context.WithTimeout(ctx, freezeTimeMax)
	defer cancel()
	if err := a.cfg.Domains.Resume(ctx, n.Reservation, n.Node); err != nil {
		return err
	}
	if m.Freeze != "" && !n.Imported && a.cfg.Guests != nil {
		_, _ = a.inGuest(ctx, n, nil, "/sbin/fsfreeze", "-u", m.Freeze)
		m.Freeze = ""
	}
	return nil
}

// letGo has the guest go on with the original alone.
func (a *Agent) letGo(ctx context.Context, n model.NodeWork, m *mirrorState) error {
	err := a.resume(ctx, n, m)
	if err == nil {
		bounded, cancel := context.WithTimeout(ctx, unmirrorTimeMax)
		defer cancel()
		err = a.cfg.Mirrors.Unmirror(bounded, n.Reservation, n.Node)
	}
	switch {
	case !errors.Is(err, hostops.ErrBusy) && !errors.Is(err, context.DeadlineExceeded):
	case m.Ending.IsZero():
		m.Ending = time.Now()
		return errors.Join(err, a.writeMirror(n, m))
	case time.Since(m.Ending) > mirrorStuckMax:
		a.log.Warn("restart a node that waits for the lost host of a copy", "reservation", n.Reservation, "node", n.Node)
		return a.cfg.Domains.Stop(ctx, n.Reservation, n.Node)
	}
	return err
}

// endMirror ends a try that the assignment names no more. The place of the node's disks tells whether it has switched.
func endMirror(n model.NodeWork, s seen) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		m, err := readMirror(a.cfg.Files, dir)
		switch {
		case err != nil || m == nil:
			return err
		case m.Generation != n.Generation: // that machine must never go on
			if d := s.domains[nodeKey(n.Reservation, n.Node)]; d.Generation == m.Generation {
				err = a.cfg.Domains.Stop(ctx, n.Reservation, n.Node)
			}
		case m.Done && len(m.Serials) > 0:
			err = a.endMove(ctx, n, m, s)
		default:
			err = a.letGo(ctx, n, m)
		}
		if err != nil {
			return err
		}
		return a.cfg.Files.RemoveAll(filepath.Join(dir, mirrorFile))
	}
}

func (a *Agent) endMove(ctx context.Context, n model.NodeWork, m *mirrorState, s seen) error {
	var to []hostops.DataDisk
	var volumes []string
	for i, w := range n.Disks() {
		target := hostops.DataDisk{Serial: w.Volume}
		if i == 0 {
			target.Serial = ""
		}
		if !slices.Contains(m.Serials, target.Serial) || w.Storage != m.To && !(w.Local() && m.To == a.cfg.HostID) {
			continue
		}
		var err error
		if target.Disk, err = a.diskOf(w, s); err != nil {
			return err
		}
		to, volumes = append(to, target), append(volumes, w.Volume)
	}
	err := a.cfg.Mirrors.Pivot(ctx, n.Reservation, n.Node, to)
	if errors.Is(err, hostops.ErrStale) { // it must not write to the original any more
		a.log.Warn("restarting a node that cannot go on with its moved disk", "reservation", n.Reservation, "node", n.Node, "err", err)
		err = a.cfg.Domains.Stop(ctx, n.Reservation, n.Node)
	}
	if err == nil {
		err = a.letGo(ctx, n, m)
	}
	for _, volume := range volumes { // the hypervisor has its own session with the copy
		if err == nil && a.cfg.Initiators != nil {
			err = a.cfg.Initiators.Detach(ctx, hostops.TargetIQN(volume))
		}
	}
	return err
}
