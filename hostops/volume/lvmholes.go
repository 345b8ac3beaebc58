package volume

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"vcn/hostops/extents"
)

// A thin pool's metadata tells where a volume has holes, and what has changed in it. A wrong answer loses data, so the
// output of thin_dump counts only if all of it is understood and agrees with the kernel.
//
// The pool has a clock that advances with each snapshot, and each mapping has the time at which it was made. The kernel
// never writes to a block whose mapping is older than its device's last snapshot, even after that snapshot has been
// removed. It maps a new block instead. So the block and the time of such a mapping identify its content, and no
// snapshot has to be kept between two backups.

const (
	sectorBytes = 512
	// dumpTimeMax allows 45 µs for each block of a volume of 20 TiB.
	dumpTimeMax = time.Hour
	// These are messages to a pool. It has one snapshot at most, and keeps it over reboots.
	reserveSnapshot = "reserve_metadata_snap"
	releaseSnapshot = "release_metadata_snap"
)

// thinDevice is what the kernel says of a thin volume.
type thinDevice struct {
	id                      int64 // in its pool
	blockBytes, sizeBytes   int64
	mappedBytes, mappedUpTo int64
	clock                   uint64 // identifies the pool's clock, see clockOf
}

// clockOf identifies a period in which a pool's clock cannot have gone back. That period ends with the host's boot,
// because the host may have lost writes or may have been restored from an image.
func clockOf(pool *lv) (uint64, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	sum := sha256.Sum256(append(boot, pool.uuid...))
	return binary.LittleEndian.Uint64(sum[:]), err
}

func (l *LVM) dmName(lv string) string { return dmEscape(l.cfg.VolumeGroup) + "-" + dmEscape(lv) }

func (l *LVM) tellPool(ctx context.Context, message string) error {
	_, err := l.run(ctx, true, "dmsetup", "message", l.dmName(l.cfg.Pool)+"-tpool", "0", message)
	return err
}

// mappedBlocks returns the layout of an active volume to which nobody writes.
func (l *LVM) mappedBlocks(ctx context.Context, st *lvmState, v *lv) (*extents.Layout, error) {
	d, err := l.readThinDevice(ctx, st, v)
	if err != nil {
		return nil, err
	}
	if d.clock, err = clockOf(st.pool); err != nil {
		return nil, err
	}
	if used := st.status.metaPercent(); used >= float64(l.cfg.WarnPercent) { // each change takes more while there is a snapshot
		return nil, fmt.Errorf("the pool's metadata is %.0f %% full", used)
	}
	select {
	case l.dumping <- struct{}{}:
		defer func() { <-l.dumping }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if err := l.tellPool(ctx, reserveSnapshot); err != nil {
		return nil, err
	}
	mapped, err := l.dumpMappings(ctx, d)
	// If somebody else has released the snapshot, the pool may have reused its blocks meanwhile.
	if err := errors.Join(err, l.tellPool(context.WithoutCancel(ctx), releaseSnapshot)); err != nil {
		return nil, err
	}
	return mapped, nil
}

func (l *LVM) readThinDevice(ctx context.Context, st *lvmState, v *lv) (thinDevice, error) {
	table, err := l.run(ctx, false, "dmsetup", "table", l.dmName(v.name))
	if err != nil {
		return thinDevice{}, err
	}
	status, err := l.run(ctx, false, "dmsetup", "status", "--noflush", l.dmName(v.name))
	if err != nil {
		return thinDevice{}, err
	}
	return parseThinDevice(string(table), string(status), st.pool.chunkBytes, v.sizeBytes)
}

// parseThinDevice reads these lines of dmsetup. It refuses a table with an external origin, whose data fills the holes.
//
//	0 <sectors> thin <pool> <id>
//	0 <sectors> thin <mapped sectors> <highest mapped sector>|-
func parseThinDevice(table, status string, blockBytes, sizeBytes int64) (thinDevice, error) {
	d := thinDevice{blockBytes: blockBytes, sizeBytes: sizeBytes}
	prefix := fmt.Sprintf("0 %d thin ", sizeBytes/sectorBytes)
	unknown := fmt.Errorf("the device is no plain thin volume: %q, %q", table, status)
	t, s := twoWordsAfter(prefix, table), twoWordsAfter(prefix, status)
	if t == nil || s == nil {
		return d, unknown
	}
	if s[1] == "-" {
		s[1] = "-1"
	}
	var bad error
	r := row{"id": t[1], "mapped": s[0], "highest": s[1]}
	d.id = r.number("id", &bad)
	d.mappedBytes, d.mappedUpTo = r.number("mapped", &bad)*sectorBytes, (r.number("highest", &bad)+1)*sectorBytes
	if bad != nil || blockBytes <= 0 {
		return d, unknown
	}
	return d, nil
}

// twoWordsAfter returns the rest of a line, or nil if it has another beginning or more words.
func twoWordsAfter(prefix, line string) []string {
	rest, ok := strings.CutPrefix(line, prefix)
	if words := strings.Fields(rest); ok && len(words) == 2 {
		return words
	}
	return nil
}

// dumpMappings reads the snapshot of the metadata. The output can take gigabytes, so it is parsed as it comes.
func (l *LVM) dumpMappings(ctx context.Context, d thinDevice) (*extents.Layout, error) {
	ctx, cancel := context.WithTimeout(ctx, dumpTimeMax)
	defer cancel()
	cmd := exec.CommandContext(ctx, findCommand("thin_dump"), "--metadata-snap", "--dev-id", strconv.FormatInt(d.id, 10),
		"/dev/mapper/"+l.dmName(l.cfg.Pool+"_tmeta"))
	said := &bounded{max: stderrBytesMax}
	cmd.Env, cmd.Stderr = commandEnv, said
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	mapped, err := parseMappings(out, d)
	if err != nil {
		cancel()
	}
	if err := errors.Join(err, cmd.Wait()); err != nil {
		return nil, &commandError{command: "thin_dump", stderr: oneLine(string(said.kept)), err: err}
	}
	return mapped, nil
}

// parseMappings reads the XML of thin_dump for one device.
func parseMappings(dump io.Reader, d thinDevice) (*extents.Layout, error) {
	p := mappingParser{device: d}
	for in := xml.NewDecoder(dump); ; {
		token, err := in.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if element, ok := token.(xml.StartElement); ok {
			if err := p.take(element); err != nil {
				return nil, err
			}
		}
	}
	if p.count*d.blockBytes != d.mappedBytes || p.end*d.blockBytes != d.mappedUpTo {
		return nil, fmt.Errorf("it maps %d bytes up to %d, but the kernel says %d up to %d", p.count*d.blockBytes, p.end*d.blockBytes, d.mappedBytes, d.mappedUpTo)
	}
	return &p.layout, nil
}

// mappingParser collects the mappings of one device.
type mappingParser struct {
	device       thinDevice
	snapshotTime int64 // of the device's last snapshot
	count, end   int64 // in blocks
	layout       extents.Layout
}

// mapping maps blocks of a device to consecutive blocks of the pool.
type mapping struct{ first, blocks, poolBlock, time int64 }

// take reads an element. It refuses one that is unknown, or that belongs to another pool or device.
func (p *mappingParser) take(e xml.StartElement) (err error) {
	number := func(name string) int64 {
		for _, a := range e.Attr {
			if a.Name.Local != name {
				continue
			}
			if value, bad := strconv.ParseInt(a.Value, 10, 64); bad == nil && value >= 0 {
				return value
			}
		}
		err = fmt.Errorf("element %s has no number %s", e.Name.Local, name)
		return 0
	}
	var m mapping
	expected := true
	switch e.Name.Local {
	case "superblock":
		expected = number("data_block_size")*sectorBytes == p.device.blockBytes
	case "device":
		expected, p.snapshotTime = number("dev_id") == p.device.id, number("snap_time")
	case "single_mapping":
		m = mapping{first: number("origin_block"), blocks: 1, poolBlock: number("data_block"), time: number("time")}
	case "range_mapping":
		m = mapping{first: number("origin_begin"), blocks: number("length"), poolBlock: number("data_begin"), time: number("time")}
	default:
		expected = false
	}
	if !expected {
		return fmt.Errorf("element %s %v is not expected", e.Name.Local, e.Attr)
	}
	if err != nil || m.blocks == 0 {
		return err
	}
	return p.add(m)
}

func (p *mappingParser) add(m mapping) error {
	d := p.device
	if blocks := (d.sizeBytes + d.blockBytes - 1) / d.blockBytes; m.blocks > blocks-m.first {
		return fmt.Errorf("%d blocks at %d lie beyond the %d blocks of the device", m.blocks, m.first, blocks)
	}
	var stamp uint64
	if m.time < p.snapshotTime { // a younger block may have been overwritten in place
		stamp = extents.Digest(d.clock, uint64(m.poolBlock-m.first), uint64(m.time))
	}
	p.count, p.end = p.count+m.blocks, m.first+m.blocks
	return p.layout.Add(m.first*d.blockBytes, min(p.end*d.blockBytes, d.sizeBytes), stamp)
}
