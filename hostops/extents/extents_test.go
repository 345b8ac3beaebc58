package extents

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
)

// disk is memory as a disk, which counts the bytes that it is given.
type disk struct {
	b       []byte
	written int
}

func (d *disk) WriteAt(b []byte, at int64) (int, error) {
	d.written += len(b)
	return copy(d.b[at:], b), nil
}

func sparse() (image []byte, content func(context.Context, io.WriterAt) error) {
	image = make([]byte, 5*BufferBytes+512)
	for _, at := range []int{0, BufferBytes - 100, len(image) - 200} {
		_, _ = rand.NewChaCha8([32]byte{}).Read(image[at : at+200]) // it never fails
	}
	return image, func(_ context.Context, w io.WriterAt) error { return WriteData(w, image, 0) }
}

func TestAPackedDiskHasOnlyItsDataAndArrivesWhole(t *testing.T) {
	image, content := sparse()
	var stream bytes.Buffer
	if err := Pack(t.Context(), &stream, content); err != nil || stream.Len() > 4*PieceBytes {
		t.Fatalf("%d bytes: %v", stream.Len(), err)
	}
	for _, cut := range []int{0, 5, len(header), len(header) + 9, stream.Len() / 2, stream.Len() - 1} {
		if err := Unpack(t.Context(), &disk{b: make([]byte, len(image))}, bytes.NewReader(stream.Bytes()[:cut])); err == nil {
			t.Errorf("a stream that ends after %d of %d bytes is taken", cut, stream.Len())
		}
	}
	got := &disk{b: make([]byte, len(image))}
	if err := Unpack(t.Context(), got, &stream); err != nil || !bytes.Equal(got.b, image) {
		t.Errorf("it has other bytes: %v", err)
	}
}

func TestAFlatImageBecomesSparseAgain(t *testing.T) {
	image, _ := sparse()
	got := &disk{b: make([]byte, len(image))}
	if err := Sparsify(t.Context(), got, bytes.NewReader(image), int64(len(image))); err != nil || !bytes.Equal(got.b, image) || got.written > 4*PieceBytes {
		t.Errorf("%d bytes are written: %v", got.written, err)
	}
	if err := Sparsify(t.Context(), got, bytes.NewReader(image[1:]), int64(len(image))); err == nil {
		t.Error("a short image is taken")
	}
}

// A receiver that heard nothing while the source reads zeros would report no progress, and its transfer would time out.
func TestAPackedDiskShowsHowFarItsZerosReach(t *testing.T) {
	var stream bytes.Buffer
	err := Pack(t.Context(), &stream, func(_ context.Context, w io.WriterAt) error { return WriteData(w, make([]byte, 4096), 1<<40) })
	reached := int64(0)
	note := WriterAt(func(b []byte, at int64) (int, error) { reached = at; return len(b), nil })
	if err := errors.Join(err, Unpack(t.Context(), note, &stream)); err != nil || reached != 1<<40 {
		t.Errorf("it has reached %d: %v", reached, err)
	}
}
