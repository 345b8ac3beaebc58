package audit

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/boltguard"
)

// The buckets of the file.
var (
	entriesBucket = []byte("entries") // record.Key to record.Value
	hoursBucket   = []byte("hours")   // hour.Start to hour; its sequence is the time up to which entries were trimmed
)

const (
	keyBytes = 12
	// readsMax bounds the entries that one Read looks at.
	readsMax = 50_000
)

// record is an entry as it is stored, and as peers send it.
type record struct {
	// Key is the entry's time in Unix nanoseconds, and four bytes that are zero for a command.
	Key []byte
	// Value is the entry's project, a zero byte, and the entry as JSON.
	Value []byte
}

// keyAt returns the first key of a time. Times beyond those that keys can have get the first or the last one.
func keyAt(t time.Time) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, uint64(max(t.Sub(time.Unix(0, 0)), 0))), 0)
}

// newRecord returns the record of an entry. salt tells apart entries of one time.
func newRecord(e storedEntry, salt uint32) record {
	key := keyAt(e.Time)
	binary.BigEndian.PutUint32(key[8:], salt)
	e.ID = hex.EncodeToString(key)
	text, _ := json.Marshal(e) // of strings, numbers and a time after 1970: it cannot fail
	return record{key, append([]byte(e.Project+"\x00"), text...)}
}

// hour sums up the entries of one hour. Peers compare hours to find what they lack.
type hour struct{ Start, Count, Sum, Bytes uint64 }

func hourOf(key []byte) uint64 {
	at := binary.BigEndian.Uint64(key)
	return at - at%uint64(time.Hour)
}

func (h hour) key() []byte { return binary.BigEndian.AppendUint64(nil, h.Start) }

func decodeHour(start uint64, value []byte) hour {
	if len(value) < 24 {
		return hour{Start: start}
	}
	return hour{start, binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:]), binary.BigEndian.Uint64(value[16:])}
}

// store is this host's copy of the trail. Its file is made with the first entry, so a host outside the Raft
// group has none.
type store struct {
	path   string
	mu     sync.Mutex
	db     *bbolt.DB
	closed bool
	// unreadable says that a reader has met a damaged entry.
	unreadable atomic.Bool
}

// open returns the file; nil if there is none and none is to be made. A damaged file is set
// aside, and the peers fill the new one.
func (s *store) open(create bool) (*bbolt.DB, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, fs.ErrClosed
	}
	if s.db != nil {
		return s.db, nil
	}
	if _, err := os.Stat(s.path); !create && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	db, err := boltguard.Open(s.path, time.Second)
	if errors.Is(err, boltguard.ErrDamaged) {
		return nil, errors.Join(err, s.setAside())
	} else if err != nil {
		return nil, fmt.Errorf("open %s: %w", s.path, err)
	}
	s.db = db
	return db, nil
}

// setAside keeps the damaged file under another name. The caller holds mu.
func (s *store) setAside() error {
	s.unreadable.Store(false)
	return os.Rename(s.path, boltguard.AsideName(s.path))
}

// guard calls use, and sets the file aside if that meets damage.
func (s *store) guard(db *bbolt.DB, use func() error) error {
	err := boltguard.Use(s.path, use)
	if !errors.Is(err, boltguard.ErrDamaged) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db != db { // another caller has met it too
		return err
	}
	s.db = nil
	go db.Close() // it waits for the other transactions
	return errors.Join(err, s.setAside())
}

// damageWarning says what is or was damaged, until an operator has removed the files. It is empty if nothing was.
func (s *store) damageWarning() string {
	if s.unreadable.Load() {
		return fmt.Sprintf("its copy of the audit trail, %s, has an entry that cannot be read; see docs/howto/monitor.md#repair-a-damaged-audit-trail", s.path)
	}
	aside, _ := filepath.Glob(boltguard.AsidePattern(s.path)) // an odd path finds nothing
	if len(aside) == 0 {
		return ""
	}
	return fmt.Sprintf("its copy of the audit trail was damaged, and is now %s; the other hosts of the Raft group, if any, fill a new one. Move that file away to end this warning", aside[len(aside)-1])
}

func (s *store) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed = true; s.db == nil {
		return nil
	}
	return s.db.Close()
}

// view calls read, unless nothing was ever stored.
func (s *store) view(read func(entries, hours *bbolt.Bucket) error) error {
	db, err := s.open(false)
	if db == nil {
		return err
	}
	inTx := func(tx *bbolt.Tx) error {
		if tx.Bucket(entriesBucket) == nil {
			return nil
		}
		return read(tx.Bucket(entriesBucket), tx.Bucket(hoursBucket))
	}
	return s.guard(db, func() error { return db.View(inTx) })
}

func (s *store) update(write func(entries, hours *bbolt.Bucket) error) error {
	db, err := s.open(true)
	if err != nil {
		return err
	}
	inTx := func(tx *bbolt.Tx) error {
		entries, err1 := tx.CreateBucketIfNotExists(entriesBucket)
		hours, err2 := tx.CreateBucketIfNotExists(hoursBucket)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		entries.FillPercent = 0.95 // keys come nearly in order
		return write(entries, hours)
	}
	return s.guard(db, func() error { return db.Update(inTx) })
}

// add stores the records that are neither here nor trimmed.
func (s *store) add(records []record) error {
	if len(records) == 0 {
		return nil
	}
	return s.update(func(entries, hours *bbolt.Bucket) error {
		for _, r := range records {
			if len(r.Key) != keyBytes {
				return fmt.Errorf("an entry has a key of %d bytes", len(r.Key))
			}
			h := hour{Start: hourOf(r.Key)}
			if h.Start < hours.Sequence() || entries.Get(r.Key) != nil {
				continue
			}
			h = decodeHour(h.Start, hours.Get(h.key()))
			var sums []byte
			for _, n := range []uint64{h.Count + 1, h.Sum + binary.BigEndian.Uint64(r.Key), h.Bytes + uint64(len(r.Value))} {
				sums = binary.BigEndian.AppendUint64(sums, n)
			}
			if err := errors.Join(entries.Put(r.Key, r.Value), hours.Put(h.key(), sums)); err != nil {
				return err
			}
		}
		return nil
	})
}

// hours returns the hours that have entries, the oldest first, and the time up to which entries were trimmed.
func (s *store) hours() (all []hour, trimmed uint64, err error) {
	err = s.view(func(_, hours *bbolt.Bucket) error {
		trimmed = hours.Sequence()
		return hours.ForEach(func(k, v []byte) error {
			all = append(all, decodeHour(binary.BigEndian.Uint64(k), v))
			return nil
		})
	})
	return all, trimmed, err
}

// records returns the records of an hour that follow a key, about bytesMax of them.
func (s *store) records(h hour, after []byte, bytesMax int) (out []record, err error) {
	err = s.view(func(entries, _ *bbolt.Bucket) error {
		c := entries.Cursor()
		for k, v := c.Seek([]byte(max(string(h.key()), string(after)+"\x00"))); k != nil && hourOf(k) == h.Start && bytesMax > 0; k, v = c.Next() {
			if _, text, _ := bytes.Cut(v, []byte{0}); !json.Valid(text) { // no peer must get it
				s.unreadable.Store(true)
				continue
			}
			out, bytesMax = append(out, record{bytes.Clone(k), bytes.Clone(v)}), bytesMax-len(v)
		}
		return nil
	})
	return out, err
}

// eachCommand calls visit with the commands that follow a key, until it returns false. The record is valid only
// during the call.
func (s *store) eachCommand(after []byte, visit func(record, *storedEntry) bool) error {
	return s.view(func(entries, _ *bbolt.Bucket) error {
		c := entries.Cursor()
		for k, v := c.Seek([]byte(string(after) + "\x00")); k != nil; k, v = c.Next() {
			r := record{k, v}
			e, err := r.entry()
			if err != nil { // it may have revoked access, so it cannot be left out
				s.unreadable.Store(true)
				return fmt.Errorf("%s: %w", s.path, err)
			}
			if e.Index != 0 && !visit(r, &e) {
				break
			}
		}
		return nil
	})
}

// drop removes the oldest hour, and refuses its entries from then on.
func (s *store) drop(h hour) error {
	return s.update(func(entries, hours *bbolt.Bucket) error {
		var keys [][]byte
		c := entries.Cursor()
		for k, _ := c.Seek(h.key()); k != nil && hourOf(k) == h.Start; k, _ = c.Next() {
			keys = append(keys, bytes.Clone(k))
		}
		for _, k := range keys {
			if err := entries.Delete(k); err != nil {
				return err
			}
		}
		return errors.Join(hours.Delete(h.key()), hours.SetSequence(h.Start+uint64(time.Hour)))
	})
}

// read returns the entries that a query selects among those of the projects that are reached.
func (s *store) read(q api.AuditQuery, lost model.LostLog, reaches func(project string, at time.Time) bool) (api.AuditList, error) {
	out := api.AuditList{Items: []api.AuditEntry{}}
	if q.Lost && len(lost) == 0 {
		return out, nil
	}
	if q.Lost && q.From.Before(lost.From()) {
		q.From = lost.From()
	}
	first, end := keyAt(q.From), keyAt(time.Unix(0, math.MaxInt64))
	if !q.Until.IsZero() {
		end = keyAt(q.Until)
	}
	if q.Before != "" {
		before, err := hex.DecodeString(q.Before)
		if err != nil || len(before) != keyBytes {
			return out, api.Invalid("", []api.FieldError{{Field: "before", Value: q.Before, Want: "next of an earlier answer, or the id of an entry"}})
		}
		end = []byte(min(string(end), string(before)))
	}
	err := s.view(func(entries, _ *bbolt.Bucket) error {
		c := entries.Cursor()
		k, _ := c.Seek(end)
		step := c.Prev
		if k == nil {
			step = c.Last
		}
		for reads := 0; ; reads, step = reads+1, c.Prev {
			last := k
			var v []byte
			if k, v = step(); k == nil || bytes.Compare(k, first) < 0 {
				return nil
			}
			if reads == readsMax || len(out.Items) == q.Limit {
				out.Next = hex.EncodeToString(last)
				return nil
			}
			project, text, _ := bytes.Cut(v, []byte{0})
			if q.Project != "" && q.Project != string(project) || !reaches(string(project), time.Unix(0, int64(binary.BigEndian.Uint64(k)))) {
				continue
			}
			var e api.AuditEntry
			if json.Unmarshal(text, &e) != nil {
				s.unreadable.Store(true)
				continue
			}
			if q.Lost && (!lost.Has(e.Index) || e.Who == whoItself) {
				continue
			}
			if (e.Refusal != nil || !q.Refused) && madeBy(e, q.Who) {
				out.Items = append(out.Items, e)
			}
		}
	})
	return out, err
}

// refusalsOf looks at the latest readsMax entries. It decodes only those whose text has a refusal and the person's id.
func (s *store) refusalsOf(person string, since time.Time, limit int) (found []api.AuditEntry, err error) {
	first, id, refusal := keyAt(since), []byte(person), []byte(`"refusal":`)
	err = s.view(func(entries, _ *bbolt.Bucket) error {
		c := entries.Cursor()
		k, v := c.Last()
		for reads := 0; reads < readsMax && len(found) < limit; reads++ {
			if k == nil || bytes.Compare(k, first) < 0 {
				break
			}
			if _, text, _ := bytes.Cut(v, []byte{0}); bytes.Contains(text, id) && bytes.Contains(text, refusal) {
				var e api.AuditEntry
				if json.Unmarshal(text, &e) == nil && e.Person == person && e.Refusal != nil {
					found = append(found, e)
				}
			}
			k, v = c.Prev()
		}
		return nil
	})
	return found, err
}

func madeBy(e api.AuditEntry, who string) bool {
	return who == e.Person || who == e.Token || who == e.From || strings.Contains(strings.ToLower(e.Who), strings.ToLower(who))
}
