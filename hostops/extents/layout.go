package extents

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"vcn/hostops"
)

const (
	// WindowBytes divides a disk into windows. No piece crosses the end of a window, so a write changes only the
	// pieces of its own window.
	WindowBytes = 32 << 20
	// gapBytesMin is the shortest hole that separates two pieces. It bounds the number of pieces in a window.
	gapBytesMin = 4 << 20
)

// Layout collects the ranges of a disk that have data, and joins them into pieces. The zero value is an empty disk.
type Layout struct {
	pieces []hostops.Piece
	end    int64 // of the last range
}

// Pieces returns the pieces in ascending order. Each begins at a multiple of Align.
func (l *Layout) Pieces() []hostops.Piece { return l.pieces }

// Add appends a range that lies behind all earlier ones. The stamp identifies the range's content: the same offset
// with the same stamp always has the same byte. A piece has the version 0 if one of its ranges has the stamp 0.
func (l *Layout) Add(at, end int64, stamp uint64) error {
	if at < l.end || end < at {
		return fmt.Errorf("the range from %d to %d does not follow the one that ends at %d", at, end, l.end)
	}
	for at < end {
		stop := min(end, (at/WindowBytes+1)*WindowBytes)
		p := l.pieceFor(at)
		p.Bytes = stop - p.At
		if stamp == 0 {
			p.Version = 0
		} else if p.Version != 0 {
			// The terms of adjacent ranges with one stamp cancel, so it does not matter how a store splits a range.
			p.Version += Digest(stamp, uint64(stop)) - Digest(stamp, uint64(at))
		}
		at = stop
	}
	l.end = end
	return nil
}

// pieceFor returns the last piece if data at an offset belongs to it, and otherwise a new one.
func (l *Layout) pieceFor(at int64) *hostops.Piece {
	if n := len(l.pieces); n > 0 {
		last := &l.pieces[n-1]
		if last.At/WindowBytes == at/WindowBytes && at-last.End() < gapBytesMin {
			return last
		}
	}
	l.pieces = append(l.pieces, hostops.Piece{At: at / Align * Align, Version: 1})
	return &l.pieces[len(l.pieces)-1]
}

// Digest hashes some numbers. The result is the same in all processes.
func Digest(numbers ...uint64) uint64 {
	b := make([]byte, 0, 32)
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	sum := sha256.Sum256(b)
	return binary.LittleEndian.Uint64(sum[:])
}
