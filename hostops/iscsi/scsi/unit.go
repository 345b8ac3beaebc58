package scsi

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/gostor/gotgt/pkg/api"
	gotgt "github.com/gostor/gotgt/pkg/scsi"
)

const (
	blockShift    = 9 // 512-byte logical blocks
	blockBytes    = 1 << blockShift
	physicalShift = 3 // 4 KiB physical blocks

	// MaxTransferBytes is the most one command reads or writes.
	MaxTransferBytes = 8 << 20

	maxTransferBlocks   = MaxTransferBytes / blockBytes
	maxUnmapBlocks      = 1 << 20 // 512 MiB in one descriptor
	maxUnmapDescriptors = 256
	maxWriteSameBlocks  = 1 << 18 // 128 MiB: still quick where zeroes must be written
)

// Config describes a unit.
type Config struct {
	// VolumeID is the immutable name of the volume. Serial number and NAA come
	// from it, so that a guest sees the same disk wherever it is served.
	VolumeID string
	Log      *slog.Logger
	// OnFail is called once, when the unit has failed for good and before the
	// initiator hears of it. It may be nil.
	OnFail func(error)
	// Failed says why the unit failed in an earlier process; empty if it did not.
	Failed string
	// WriteThrough makes every write durable before it is answered, and tells
	// initiators so (WCE=0). It is meant for hosts that may lose their power.
	WriteThrough bool
	// Mark is set while there may be writes that were acknowledged and not flushed.
	// While it reports a loss, the unit refuses all access to the data. It may be nil.
	Mark Mark
}

// Unit is one disk. Its methods may be called concurrently.
type Unit struct {
	cfg  Config
	file File
	naa  uint64
	base api.CommandFunc // gotgt's own PerformCommand

	// geometry is written by Resize and read by gotgt's commands.
	geometry sync.RWMutex
	lu       *api.SCSILu
	blocks   atomic.Uint64

	failed   atomic.Pointer[string]
	failMu   sync.Mutex    // held while the first failure is told
	failures atomic.Uint64 // flushes that failed

	flush flusher
	mark  marker

	nexusMu sync.Mutex
	nexus   map[string]string // initiators of the sessions
	ports   map[string]*port  // by initiator
	pending atomic.Int64      // unit attentions of all ports
}

// NewUnit makes a unit over f. The unit owns f from then on.
func NewUnit(f File, c Config) (*Unit, error) {
	if c.VolumeID == "" || c.Log == nil {
		return nil, fmt.Errorf("make unit: volume id and logger are needed")
	}
	sum := sha256.Sum256([]byte(c.VolumeID))
	u := &Unit{
		cfg: c, file: f, nexus: map[string]string{}, ports: map[string]*port{},
		// NAA 3h, locally assigned (SPC-4 7.8.6.6).
		naa: binary.BigEndian.Uint64(sum[:8])&^(0xf<<60) | 3<<60,
	}
	lu, err := newLogicalUnit(f, u.naa)
	if err != nil {
		return nil, err
	}
	u.lu, u.base = lu, lu.PerformCommand
	// Callers of the model get our commands, never those of gotgt that are wrong.
	lu.PerformCommand = func(_ int, cmd *api.SCSICommand) api.SAMStat { return u.perform(cmd) }
	u.blocks.Store(lu.Size >> blockShift)
	if lu.Size < blockBytes {
		return nil, fmt.Errorf("make unit: volume %s of %d bytes is smaller than a block", c.VolumeID, lu.Size)
	}
	if c.Failed != "" {
		u.failed.Store(&c.Failed)
	}
	// An earlier process may have answered writes that nobody has flushed yet.
	u.mark.writes.Store(1)
	return u, nil
}

// Failed returns why the unit has failed for good; empty if it has not.
func (u *Unit) Failed() string {
	if p := u.failed.Load(); p != nil {
		return *p
	}
	return ""
}

// Resize reads the size of the file again and tells every initiator if it grew. If
// the file shrank, Resize returns an error and changes nothing.
func (u *Unit) Resize() error {
	n, err := u.file.Size()
	if err != nil {
		return fmt.Errorf("size of volume %s: %w", u.cfg.VolumeID, err)
	}
	now := uint64(n) >> blockShift
	u.geometry.Lock()
	old := u.blocks.Load()
	if now > old {
		u.lu.Size = uint64(n)
		u.blocks.Store(now)
	}
	u.geometry.Unlock()
	if now < old {
		return fmt.Errorf("resize volume %s: file shrank from %d to %d blocks", u.cfg.VolumeID, old, now)
	}
	if now > old {
		u.attention(ascCapacityChanged)
	}
	return nil
}

// Close closes the file, and clears the mark if everything is flushed. The caller
// makes sure that no command runs.
func (u *Unit) Close() error {
	u.closeMark()
	return u.file.Close()
}

// call is one command on its way through a handler.
type call struct {
	cdb   []byte // 16 bytes
	out   []byte // data-out that arrived, maybe less than the CDB wants
	inMax int    // data-in bytes the initiator takes

	failures uint64 // of the unit's flushes, when the command began
}

// OutBytes returns how many bytes of data-out the CDB (16 bytes) takes, 0 for none.
func (u *Unit) OutBytes(cdb []byte) int {
	if c := find(cdb); c != nil && c.out != nil {
		return c.out(cdb)
	}
	return 0
}

// Exec runs one command and returns its answer. cdb has 16 bytes, out is the
// data-out that arrived, and inMax is how much data-in the initiator takes. A panic
// of a handler becomes HARDWARE ERROR.
func (u *Unit) Exec(nexus string, cdb, out []byte, inMax int) (r Result) {
	defer func() {
		if e := recover(); e != nil {
			u.cfg.Log.Error("command panicked", "volume", u.cfg.VolumeID, "cdb", fmt.Sprintf("%x", cdb), "panic", e, "stack", string(debug.Stack()))
			r = Broken()
		}
	}()
	c := find(cdb)
	if c == nil || !c.despiteAttention {
		if asc, ok := u.takeAttention(nexus); ok {
			return Check(gotgt.UNIT_ATTENTION, asc)
		}
	}
	switch {
	case c == nil && isServiceAction(cdb[0]):
		return illegalField()
	case c == nil:
		return illegalOp()
	case c.data && u.lostWrites():
		return Check(gotgt.MEDIUM_ERROR, ascMediumCorrupted)
	}
	if c.run == nil {
		return u.kept(cdb)
	}
	return c.run(u, &call{cdb: cdb, out: out, inMax: inMax, failures: u.failures.Load()})
}

// NowBytes is the most that ExecNow reads.
const NowBytes = 64 << 10

// ExecNow runs a READ if its data is in memory and it would succeed at once. It never
// waits. Otherwise it returns false and has done nothing. cdb has 16 bytes.
func (u *Unit) ExecNow(nexus string, cdb []byte, inMax int) (r Result, ok bool) {
	file, can := u.file.(interface{ ReadNow([]byte, int64) bool })
	if !can || cdb[0] != opRead10 && cdb[0] != opRead16 || u.attends(nexus) || u.lostWrites() {
		return Result{}, false
	}
	lba, n, bad := u.within(cdb)
	size := int(n) << blockShift
	if bad != nil || n == 0 || size > NowBytes || size > inMax {
		return Result{}, false
	}
	buf := NewBuffer(size)
	if !file.ReadNow(buf.B, int64(lba)<<blockShift) {
		buf.Free()
		return Result{}, false
	}
	return Result{Data: buf.B, Total: size, buf: buf}, true
}

// keptBytes bounds the data-in of the commands that stay gotgt's.
const keptBytes = 64

// kept runs a command in gotgt's model and returns its answer.
func (u *Unit) kept(cdb []byte) Result {
	buf := &api.SCSIDataBuffer{Buffer: make([]byte, keptBytes), Length: keptBytes}
	cmd := &api.SCSICommand{
		OpCode: cdb[0], Device: u.lu, SCB: cdb, SCBLength: len(cdb),
		InSDBBuffer: buf, OutSDBBuffer: &api.SCSIDataBuffer{}, SenseBuffer: &api.SenseBuffer{},
	}
	u.geometry.RLock()
	st := u.base(0, cmd)
	u.geometry.RUnlock()
	if st.Stat != StatusGood {
		return Result{Status: st.Stat, Sense: cmd.SenseBuffer.Buffer}
	}
	return Result{Data: buf.Buffer[:min(buf.Resid, keptBytes)]}
}

// perform runs our commands in the shape of gotgt's PerformCommand.
func (u *Unit) perform(cmd *api.SCSICommand) api.SAMStat {
	var out []byte
	if cmd.OutSDBBuffer != nil {
		out = cmd.OutSDBBuffer.Buffer
	}
	inMax := 0
	if cmd.InSDBBuffer != nil {
		inMax = len(cmd.InSDBBuffer.Buffer)
	}
	cdb := make([]byte, 16)
	copy(cdb, cmd.SCB)
	r := u.Exec("", cdb, out, inMax)
	defer r.Free()
	if inMax > 0 {
		cmd.InSDBBuffer.Resid = uint32(copy(cmd.InSDBBuffer.Buffer, r.Data))
	}
	cmd.Result, cmd.State = r.Status, api.SCSICommandProcessed
	if r.Status == StatusGood {
		return api.SAMStatGood
	}
	cmd.SenseBuffer = &api.SenseBuffer{Buffer: r.Sense, Length: uint32(len(r.Sense))}
	return api.SAMStat{Stat: r.Status, Err: fmt.Errorf("command %x: status %#x", cdb, r.Status)}
}
