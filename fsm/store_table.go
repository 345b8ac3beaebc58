package fsm

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/tidwall/btree"
)

// store is one version of all tables. Once published it never changes; what is
// written goes into a version made by next.
type store struct {
	places map[string]int // of each table in tables; all versions share it
	tables []rows
}

func (s *store) table(name string) *rows {
	i, ok := s.places[name]
	if !ok {
		panic("fsm: table " + name + " is not registered")
	}
	return &s.tables[i]
}

// rows is one version of a table: all its rows once in each index.
type rows struct {
	*tableInfo
	trees  []*btree.BTreeG[entry] // one of each index
	own    []bool                 // the tree is of this version alone; the others are shared with the one before
	shared bool                   // so is the whole table
}

// entry is a row under its key in one index.
type entry struct {
	key string
	row any
}

// treeDegree: a node of a tree has up to twice as many entries. Small nodes are
// copied fast, and a version copies a node of each level for a single write.
const treeDegree = 8

func byKey(a, b entry) bool { return a.key < b.key }

// newStore returns a version in which all registered tables are empty.
func newStore() *store {
	s := &store{places: make(map[string]int, len(tables))}
	for _, info := range tables {
		t := rows{tableInfo: info}
		for range info.indexes {
			t.trees = append(t.trees, btree.NewBTreeGOptions(byKey, btree.Options{NoLocks: true, Degree: treeDegree}))
			t.own = append(t.own, true)
		}
		s.places[info.name], s.tables = len(s.tables), append(s.tables, t)
	}
	return s
}

// next returns a version to write to, which shares all with this one until it is
// written. Any goroutine may read this one meanwhile, or make another version of it.
func (s *store) next() *store {
	n := &store{places: s.places, tables: slices.Clone(s.tables)}
	for i := range n.tables {
		n.tables[i].shared = true
	}
	return n
}

// copying is held while a tree is copied. That marks the original, which a Trial may be copying too.
var copying sync.Mutex

// tree returns the tree of an index to be written to.
func (t *rows) tree(i int) *btree.BTreeG[entry] {
	if t.shared {
		t.trees, t.own, t.shared = append([]*btree.BTreeG[entry](nil), t.trees...), make([]bool, len(t.trees)), false
	}
	if !t.own[i] {
		copying.Lock()
		t.trees[i], t.own[i] = t.trees[i].IsoCopy(), true
		copying.Unlock()
	}
	return t.trees[i]
}

// put writes a row and returns the one that had its id; nil if none had.
func (t *rows) put(row any) any {
	had, replaced := t.tree(0).Set(entry{t.indexes[0].key(row), row})
	for i, ix := range t.indexes[1:] {
		now, before := ix.key(row), ""
		if replaced {
			before = ix.key(had.row)
		}
		if before != "" && before != now {
			t.tree(i + 1).Delete(entry{key: before})
		}
		if now == "" {
			continue
		}
		if other, taken := t.tree(i + 1).Set(entry{now, row}); taken && before != now {
			panic(fmt.Sprintf("fsm: %s: two rows have the key %q of %s: %+v and %+v", t.name, now, ix.name, other.row, row))
		}
	}
	return had.row
}

// del removes the row with the id of this one and returns it; nil if there is none.
func (t *rows) del(row any) any {
	id := t.indexes[0].key(row)
	if _, ok := t.trees[0].Get(entry{key: id}); !ok {
		return nil
	}
	had, _ := t.tree(0).Delete(entry{key: id})
	for i, ix := range t.indexes[1:] {
		if k := ix.key(had.row); k != "" {
			t.tree(i + 1).Delete(entry{key: k})
		}
	}
	return had.row
}

// by returns the tree of an index to be read.
func (s *store) by(table, name string) *btree.BTreeG[entry] {
	t := s.table(table)
	for i := range t.indexes {
		if t.indexes[i].name == name {
			return t.trees[i]
		}
	}
	panic(fmt.Sprintf("fsm: table %q has no index %q", table, name))
}

// reader is what reads need of a version.
type reader struct{ db *store }

// first returns the row with exactly that key.
func first[T any](r reader, tab table[T], ix, k string) (*T, bool) {
	if e, ok := r.db.by(string(tab), ix).Get(entry{key: k}); ok {
		return e.row.(*T), true
	}
	return nil, false
}

// scan yields the rows whose key begins with prefix, in key order. The caller
// must not write to the same table while ranging; collect first.
func scan[T any](r reader, tab table[T], ix, prefix string) func(func(*T) bool) {
	return func(yield func(*T) bool) {
		r.db.by(string(tab), ix).Ascend(entry{key: prefix}, func(e entry) bool {
			return strings.HasPrefix(e.key, prefix) && yield(e.row.(*T))
		})
	}
}

// from yields the rows whose key is at or after k, in key order.
func from[T any](r reader, tab table[T], ix, k string) func(func(*T) bool) {
	return func(yield func(*T) bool) {
		r.db.by(string(tab), ix).Ascend(entry{key: k}, func(e entry) bool { return yield(e.row.(*T)) })
	}
}

// back yields the rows whose key is at or before k, the last one first; all with "".
func back[T any](r reader, tab table[T], ix, k string) func(func(*T) bool) {
	return func(yield func(*T) bool) {
		tree, each := r.db.by(string(tab), ix), func(e entry) bool { return yield(e.row.(*T)) }
		if k == "" {
			tree.Reverse(each)
			return
		}
		tree.Descend(entry{key: k}, each)
	}
}

// count is how many rows a table has.
func (r reader) count(tab anyTable) int { return r.db.table(tab.name()).trees[0].Len() }
