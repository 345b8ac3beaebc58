package fsm

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/v2"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"vcn/fsm/model"
)

// A snapshot is lines of JSON:
//
//	{"Snapshot":"vcn","Format":2,"ClusterID":…,"Index":…,"Clock":…}
//	{"Table":"state","Rows":1}      then its rows, by id; every table in fixed order
//	…
//	{"SHA256":"…"}                  of all bytes before this line
//
// Derived tables are left out, and made anew by Restore. A state is written in the oldest format that
// has all its tables with rows, so that as many programs as possible read it; see schema. From log format 10 on,
// it is at least snapshotFormatSharedAccounts.

// ErrSnapshot: the snapshot is cut off, altered, of another format or not ours.
// Restore leaves the state as it was.
var ErrSnapshot = errors.New("snapshot is unusable")

const (
	snapshotName      = "vcn"
	snapshotFormatMin = 2
	// snapshotLineBytesMax bounds one row.
	snapshotLineBytesMax = 64 << 20
)

type snapshotHeader struct {
	Snapshot  string
	Format    int
	ClusterID string
	Index     uint64
	Clock     time.Time
}

type snapshotTable struct {
	Table string
	Rows  int
}

type snapshotTrailer struct{ SHA256 string }

// snapshot is the state at one index, to be written while Apply goes on.
type snapshot struct{ v *View }

// Snapshot implements raft.FSM. It costs nothing: the state is immutable.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) { return snapshot{f.View()}, nil }

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.v.WriteSnapshot(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return fmt.Errorf("close snapshot: %w", err)
	}
	return nil
}

// Release implements raft.FSMSnapshot.
func (snapshot) Release() {}

// WriteSnapshot writes the whole state. Equal states write equal bytes.
func (v *View) WriteSnapshot(w io.Writer) error {
	sum := sha256.New()
	buf := bufio.NewWriterSize(io.MultiWriter(w, sum), 1<<16)
	m, _ := v.Meta()
	format := v.snapshotFormat()
	if err := writeLine(buf, snapshotHeader{snapshotName, format, m.ClusterID, v.st.Index, v.st.Clock}); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	for _, t := range tablesOf(format) {
		if err := v.writeTable(buf, t, format); err != nil {
			return fmt.Errorf("write snapshot of %s: %w", t.name, err)
		}
	}
	if err := buf.Flush(); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	if err := writeLine(w, snapshotTrailer{hex.EncodeToString(sum.Sum(nil))}); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	return nil
}

// snapshotFormat returns the format in which the state is written.
func (v *View) snapshotFormat() int {
	format := snapshotFormatMin
	if v.HasDeleted() { // an older program would take them for volumes in use
		format = formatFourthRelease
	}
	if v.Uses(sharedAccounts) {
		format = snapshotFormatSharedAccounts
	}
	for _, t := range v.db.tables {
		if t.trees[0].Len() > 0 {
			format = max(format, t.since)
		}
	}
	return format
}

func writeLine(w io.Writer, v any) error {
	if err := json.MarshalWrite(w, v, jsonOptions); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

func (v *View) writeTable(w io.Writer, table *tableInfo, format int) error {
	if err := writeLine(w, snapshotTable{table.name, v.db.table(table.name).trees[0].Len()}); err != nil {
		return err
	}
	for row := range v.storedRows(table, format) {
		if err := writeLine(w, row); err != nil {
			return err
		}
	}
	return nil
}

// Restore implements raft.FSM: it replaces the state, or leaves it alone and
// returns an error (ErrSnapshot). Watchers wake.
func (f *FSM) Restore(rc io.ReadCloser) error {
	defer rc.Close()
	db, header, err := readSnapshot(rc)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if m, ok := f.View().Meta(); ok && header.ClusterID != m.ClusterID {
		return fmt.Errorf("restore: %w: it is of cluster %q, this one is %q", ErrSnapshot, header.ClusterID, m.ClusterID)
	}
	meter := newRecordMeter(db)
	f.mu.Lock()
	f.db, f.changes, f.meter = db, &changeLog{base: header.Index}, meter
	f.waiters.wakeAll()
	f.announce(header.Index)
	f.mu.Unlock()
	f.log.Info("restored state", "cluster", header.ClusterID, "index", header.Index, "clock", header.Clock)
	return nil
}

// lines reads a snapshot line by line, and sums what it has read.
type lines struct {
	r   *bufio.Reader
	sum hash.Hash
}

func (l *lines) next() ([]byte, error) {
	var line []byte
	for {
		part, err := l.r.ReadSlice('\n')
		line = append(line, part...)
		switch {
		case errors.Is(err, bufio.ErrBufferFull) && len(line) <= snapshotLineBytesMax:
			continue
		case err != nil:
			return nil, fmt.Errorf("%w: it breaks off after %d bytes of a line: %v", ErrSnapshot, len(line), err)
		}
		return line, nil
	}
}

// decode reads one line into v and adds it to the sum.
func (l *lines) decode(v any) error {
	line, err := l.next()
	if err != nil {
		return err
	}
	l.sum.Write(line)
	if err := json.Unmarshal(line, v, jsonOptions); err != nil {
		return fmt.Errorf("%w: %v", ErrSnapshot, err)
	}
	return nil
}

func readSnapshot(r io.Reader) (*store, snapshotHeader, error) {
	l := &lines{r: bufio.NewReaderSize(r, 1<<16), sum: sha256.New()}
	var h snapshotHeader
	if err := l.decode(&h); err != nil {
		return nil, h, err
	}
	if h.Snapshot != snapshotName || h.Format < snapshotFormatMin || h.Format > snapshotFormatMax() {
		return nil, h, fmt.Errorf("%w: it is %q format %d, this program knows %q formats %d to %d",
			ErrSnapshot, h.Snapshot, h.Format, snapshotName, snapshotFormatMin, snapshotFormatMax())
	}
	db := newStore()
	t := &tx{reader: reader{db}, index: h.Index} // who read an older state reads all timelines anew
	for _, table := range tablesOf(h.Format) {
		if err := l.table(db.table(table.name)); err != nil {
			return nil, h, err
		}
	}
	want := hex.EncodeToString(l.sum.Sum(nil))
	var end snapshotTrailer
	if err := l.decode(&end); err != nil {
		return nil, h, err
	}
	if end.SHA256 != want {
		return nil, h, fmt.Errorf("%w: checksum is %s, its trailer says %q", ErrSnapshot, want, end.SHA256)
	}
	if n, err := io.Copy(io.Discard, io.LimitReader(l.r, 1)); err != nil || n > 0 {
		return nil, h, fmt.Errorf("%w: bytes after its end", ErrSnapshot)
	}
	if s := t.reader.state(); s.Index != h.Index || !s.Clock.Equal(h.Clock) {
		return nil, h, fmt.Errorf("%w: header says index %d, state %d", ErrSnapshot, h.Index, s.Index)
	}
	for b := range t.rowBookings() { // which fills the derived tables
		t.book(b)
	}
	for p := range scan[model.Project](t.reader, tabProjects, "id", "") {
		t.redraw(p.Name)
	}
	return db, h, nil
}

func (l *lines) table(table *rows) error {
	var st snapshotTable
	if err := l.decode(&st); err != nil {
		return err
	}
	if st.Table != table.name {
		return fmt.Errorf("%w: table %q where %q should be", ErrSnapshot, st.Table, table.name)
	}
	read := rowReader(table)
	for range st.Rows {
		line, err := l.next()
		if err != nil {
			return err
		}
		l.sum.Write(line)
		row, err := read(line)
		if err != nil {
			return fmt.Errorf("%w: row of %s: %v", ErrSnapshot, table.name, err)
		}
		for i, ix := range table.indexes {
			if _, taken := table.trees[i].Get(entry{key: ix.key(row)}); taken {
				return fmt.Errorf("%w: row of %s: two with one %s", ErrSnapshot, table.name, ix.name)
			}
		}
		table.put(row)
	}
	return nil
}
