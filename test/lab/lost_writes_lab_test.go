//go:build lab

package lab_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/iscsi/iscsitest"
)

// writeUnflushed writes a volume, flushes it, and writes it again without a
// flush: if none of that is lost, the power was not really cut. The session stays
// until the end: in the time that a logout takes the host might write all of it back.
func (l *life) writeUnflushed(t *testing.T) (flushed byte) {
	t.Helper()
	err := l.cable.Do(func() error {
		k, err := iscsitest.Login(l.config(lossVolume, lifeTargets[0], writerName))
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = k.NC.Close() })
		for _, fill := range []byte{1, 2} {
			for i := range lossBlocks {
				a, err := k.Write(uint64(i)*blockBytes/512, []byte(strings.Repeat(string(fill), blockBytes)))
				if err != nil || a.Status != 0 {
					return fmt.Errorf("write: %w, %+v", err, a)
				}
			}
			if fill == 1 {
				if a, err := k.Flush(); err != nil || a.Status != 0 {
					return fmt.Errorf("flush: %w, %+v", err, a)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return 1
}

// countLost counts the blocks that are as they were flushed.
func (l *life) countLost(t *testing.T, flushed byte) (lost int) {
	t.Helper()
	err := l.cable.Do(func() error {
		k, err := iscsitest.Login(l.config(lossVolume, lifeTargets[0], writerName))
		if err != nil {
			return err
		}
		defer k.Close()
		for i := range lossBlocks {
			a, err := k.Read(uint64(i)*blockBytes/512, blockBytes/512)
			if err != nil || a.Status != 0 || len(a.Data) != blockBytes {
				return fmt.Errorf("read: %w, %+v", err, a)
			}
			switch {
			case a.Data[0] == flushed:
				lost++
			case a.Data[0] != flushed+1:
				return fmt.Errorf("block %d was flushed and is %x", i, a.Data[:16])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return lost
}

// recoverWriter waits until a writer has met its restarted target. The embedded engine must not let it go on after a
// loss. A writer that is refused checks its volume under the next generation, as a node does that boots again.
func (l *life) recoverWriter(t *testing.T, n int, stop <-chan struct{}) {
	t.Helper()
	w := l.writers[n]
	select {
	case lost := <-w.paused:
		if lost > 0 && lifeTargets[lifeDisks[n].target].engine == "embedded" {
			t.Errorf("%s goes on, although its disk has lost %d acknowledged writes", w.name, lost)
		}
	case err := <-w.ended:
		if w.through || !errors.Is(err, errDisk) {
			t.Fatal(err)
		}
		l.serveNextGeneration(t, n)
		w.disk = l.attach(t, n)
		if err := w.verify(); err != nil {
			t.Fatalf("under the next generation: %v", err)
		}
		w.start(stop)
	case <-time.After(recoverMax):
		t.Fatalf("%s has not met its target within %v", w.name, recoverMax)
	}
}

// serveNextGeneration publishes a volume for a node that boots again. Its secret is new, which shuts the old one out.
func (l *life) serveNextGeneration(t *testing.T, n int) {
	t.Helper()
	e := &l.exports[n]
	e.Generation++
	for i := range e.Access {
		e.Access[i].Secret += "-next"
	}
	hand[string](t, l.m, "publish", handWork{Socket: lifeTargets[lifeDisks[n].target].socket(), Export: e})
}

// secret returns the present secret of a volume.
func (l *life) secret(id string) string {
	return l.exports[slices.IndexFunc(l.exports, func(e hostops.Export) bool { return e.Volume == id })].Access[0].Secret
}

// wantRefused requires that a flush fails on the volume that had unflushed writes.
func (l *life) wantRefused(t *testing.T) {
	t.Helper()
	err := l.cable.Do(func() error {
		k, err := iscsitest.Login(l.config(lossVolume, lifeTargets[0], writerName))
		if err != nil {
			return err
		}
		defer k.Close()
		a, err := k.Flush()
		if err == nil && a.Status == 0 {
			return errors.New("a flush succeeds for writes that are lost")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
