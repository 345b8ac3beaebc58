package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// A node that powers off has to write what it holds in memory. Its kernel is told to hold little, and its host waits
// while it writes. A guest can write for ever, so that wait has a bound, and the owner hears of each node that is cut off.

const (
	// stopGrace is how long a node may take to end its jobs and unmount. It gets that time again while it writes.
	stopGrace = 60 * time.Second
	// stopTimeMax bounds the wait for a node that writes. The next booking may need its room.
	stopTimeMax = 5 * time.Minute
	// stopStepMax leaves time to kill and remove such a node.
	stopStepMax = stopTimeMax + 4*time.Minute
	// writingBytesPerSecond is far below the lowest limit of a rate, and above what an idle guest writes.
	writingBytesPerSecond = 16 << 10

	// A guest may hold what its disks take in unwrittenFor, within these bounds.
	unwrittenFor      = 30 * time.Second
	unwrittenBytesMin = 16 << 20
	unwrittenBytesMax = 1 << 30

	// cutOffsFile keeps cutOffs, because a host that shuts down reports them only after its next boot.
	cutOffsFile = "cut-offs.json"
)

// kernelCmdline returns the options of a node's kernel. They bound its unwritten data, unless Linux's own bound of a
// fifth of the memory is lower. The guest's own settings come later, and win.
func kernelCmdline(n model.NodeWork, image hostops.Image) string {
	bound := int64(unwrittenBytesMax)
	if rate := int64(n.Limits.DiskRate); rate > 0 {
		bound = min(bound, max(rate*int64(unwrittenFor/time.Second), unwrittenBytesMin))
	}
	if image.Kernel == "" || bound >= n.MemoryBytes/5 {
		return image.Manifest.Cmdline
	}
	return strings.TrimSpace(fmt.Sprintf("sysctl.vm.dirty_bytes=%d %s", bound, image.Manifest.Cmdline))
}

// cutPower returns a step that ends a node at once. The node's definition and files stay, so that it can be started again.
func cutPower(n model.NodeWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if err := a.cfg.Domains.Stop(ctx, n.Reservation, n.Node); err != nil {
			return fmt.Errorf("cut off node %s: %w", n.Node, err)
		}
		return nil
	}
}

// powerOff returns a step that asks a node to power off, and waits for grace. It does so again while the node writes,
// until timeMax is over. Then it goes on as cutPower.
func powerOff(n model.NodeWork, grace, timeMax time.Duration) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		why, err := a.awaitPowerOff(ctx, n, grace, timeMax, progress)
		if err != nil {
			return fmt.Errorf("power off node %s: %w", n.Node, err)
		}
		if why == "" {
			return nil
		}
		a.noteCutOff(n, why) // first, because vcnd may end with the host
		return cutPower(n)(ctx, a, progress)
	}
}

// awaitPowerOff returns why a node has to be cut off, or "" if it is off.
func (a *Agent) awaitPowerOff(ctx context.Context, n model.NodeWork, grace, timeMax time.Duration, progress func(string)) (why string, err error) {
	before := a.meterOf(ctx, n)
	for waited := grace; ; waited += grace {
		state, err := a.cfg.Domains.Shutdown(ctx, n.Reservation, n.Node, grace)
		if err != nil {
			return "", err
		}
		if state == hostops.DomainPaused {
			return "it was paused, and so could not power off", nil
		}
		if state != hostops.DomainRunning {
			return "", nil
		}
		now := a.meterOf(ctx, n)
		overdue := "it had not powered off after " + api.FormatDuration(waited)
		switch {
		case a.cfg.Meters == nil:
			return overdue, nil
		case hasStoppedWriting(before, now):
			return overdue + ", and had stopped writing", nil
		case waited >= timeMax:
			return overdue + ", which is the longest that its host waits", nil
		}
		progress("powering off; waiting while it writes")
		before = now
	}
}

// meterOf returns the counters of a node; zero if they cannot be read now.
func (a *Agent) meterOf(ctx context.Context, n model.NodeWork) hostops.Meter {
	all, _ := a.Meters(ctx)
	for _, m := range all {
		if m.Reservation == n.Reservation && m.Node == n.Node {
			return m.Meter
		}
	}
	return hostops.Meter{}
}

// hasStoppedWriting reports whether two readings prove that a node wrote next to nothing between them. What it sends
// counts too, because a worker writes to the homes over the network.
func hasStoppedWriting(before, now hostops.Meter) bool {
	if before.Read.IsZero() || now.Read.IsZero() {
		return false
	}
	written := now.Disk.WrittenBytes - before.Disk.WrittenBytes + now.Network.SentBytes - before.Network.SentBytes
	return float64(written) < writingBytesPerSecond*now.Read.Sub(before.Read).Seconds()
}

// cutOffs has the model.Object.CutOff of nodes, by nodeKey. Agent.mu guards it.
type cutOffs map[string]string

func (a *Agent) cutOffsPath() string { return filepath.Join(a.cfg.DataDir, cutOffsFile) }

// loadCutOffs reads cutOffsFile. Only events depend on it, so a damaged one does not stop the host.
func (a *Agent) loadCutOffs() {
	var kept cutOffs
	b, err := a.cfg.Files.Read(a.cutOffsPath())
	if err == nil {
		err = json.Unmarshal(b, &kept)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Warn("cannot read which nodes were cut off", "err", err)
	}
	a.cutOffs = cutOffs{}
	maps.Copy(a.cutOffs, kept)
}

// saveCutOffs writes cutOffsFile. The caller holds a.mu.
func (a *Agent) saveCutOffs() {
	b, err := json.Marshal(a.cutOffs)
	if err == nil {
		err = a.cfg.Files.Write(a.cutOffsPath(), b)
	}
	if err != nil {
		a.log.Warn("cannot save which nodes were cut off", "err", err)
	}
}

// noteCutOff has it reported that a node is cut off. The time tells this from an earlier occasion.
func (a *Agent) noteCutOff(n model.NodeWork, why string) {
	key := nodeKey(n.Reservation, n.Node)
	a.log.Warn("a node is cut off, and may lose data", "object", key, "why", why)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cutOffs[key] = "at " + time.Now().UTC().Format("15:04:05 MST") + ": " + why
	a.saveCutOffs()
}

// reportCutOffs completes the objects of nodes that were cut off, and forgets the nodes that have left this host. The
// caller holds a.mu.
func (a *Agent) reportCutOffs(objects []model.Object) {
	had := len(a.cutOffs)
	for key, text := range a.cutOffs {
		i := slices.IndexFunc(objects, func(o model.Object) bool { return o.Kind == model.KindNode && o.ID == key })
		if i < 0 {
			delete(a.cutOffs, key)
		} else {
			objects[i].CutOff = text
		}
	}
	if len(a.cutOffs) < had {
		a.saveCutOffs()
	}
}
