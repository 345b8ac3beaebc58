package volume

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"iter"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// A thin device does not tell its holes, but its pool's metadata does. A wrong hole is lost data, so the output of
// thin_dump counts only if all of it is understood and agrees with the kernel.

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
}

// blockMap has a bit for each block of a thin device that may have data.
type blockMap struct {
	blockBytes int64
	words      []uint64
}

func (m *blockMap) has(block int64) bool { return m.words[block/64]&(1<<(block%64)) != 0 }

// ranges yields the beginning and the end of each run of mapped blocks, in bytes.
func (m *blockMap) ranges(sizeBytes int64) iter.Seq2[int64, int64] {
	return func(yield func(at, end int64) bool) {
		blocks := int64(len(m.words)) * 64
		for block := int64(0); block < blocks; block++ {
			first := block
			for block < blocks && m.has(block) {
				block++
			}
			if block > first && !yield(first*m.blockBytes, min(block*m.blockBytes, sizeBytes)) {
				return
			}
		}
	}
}

func (l *LVM) dmName(lv string) string { return dmEscape(l.cfg.VolumeGroup) + "-" + dmEscape(lv) }

func (l *LVM) tellPool(ctx context.Context, message string) error {
	_, err := l.run(ctx, true, "dmsetup", "message", l.dmName(l.cfg.Pool)+"-tpool", "0", message)
	return err
}

// mappedBlocks returns the map of an active volume to which nobody writes. It returns nil if the volume has too few
// holes to be worth the search.
func (l *LVM) mappedBlocks(ctx context.Context, st *lvmState, v *lv) (*blockMap, error) {
	d, err := l.readThinDevice(ctx, st, v)
	if err != nil || d.mappedBytes > d.sizeBytes/2 {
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
func (l *LVM) dumpMappings(ctx context.Context, d thinDevice) (*blockMap, error) {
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
func parseMappings(dump io.Reader, d thinDevice) (*blockMap, error) {
	blocks := (d.sizeBytes + d.blockBytes - 1) / d.blockBytes
	m := &blockMap{blockBytes: d.blockBytes, words: make([]uint64, (blocks+63)/64)}
	var count, end int64
	for in := xml.NewDecoder(dump); ; {
		token, err := in.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		element, ok := token.(xml.StartElement)
		if !ok {
			continue
		}
		first, n, err := mappingOf(element, d)
		switch {
		case err != nil:
			return nil, err
		case n == 0:
			continue
		case first < end, n < 0, n > blocks-first:
			return nil, fmt.Errorf("%d blocks at %d come after %d, of %d in all", n, first, end, blocks)
		}
		for block := first; block < first+n; block++ {
			m.words[block/64] |= 1 << (block % 64)
		}
		count, end = count+n, first+n
	}
	if count*d.blockBytes != d.mappedBytes || end*d.blockBytes != d.mappedUpTo {
		return nil, fmt.Errorf("it maps %d bytes up to %d, but the kernel says %d up to %d", count*d.blockBytes, end*d.blockBytes, d.mappedBytes, d.mappedUpTo)
	}
	return m, nil
}

// mappingOf returns the blocks that an element maps. It refuses one that is unknown, or of another pool or device.
func mappingOf(e xml.StartElement, d thinDevice) (first, n int64, err error) {
	number := func(name string) int64 {
		for _, a := range e.Attr {
			if value, bad := strconv.ParseInt(a.Value, 10, 64); a.Name.Local == name && bad == nil {
				return value
			}
		}
		err = fmt.Errorf("element %s has no number %s", e.Name.Local, name)
		return 0
	}
	expected := true
	switch e.Name.Local {
	case "superblock":
		expected = number("data_block_size")*sectorBytes == d.blockBytes
	case "device":
		expected = number("dev_id") == d.id
	case "single_mapping":
		first, n = number("origin_block"), 1
	case "range_mapping":
		first, n = number("origin_begin"), number("length")
	default:
		expected = false
	}
	if !expected {
		return 0, 0, fmt.Errorf("element %s %v is not expected", e.Name.Local, e.Attr)
	}
	return first, n, err
}
