package images

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"vcn/hostops"
)

func flipBit(t *testing.T, path string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	var b [1]byte
	_, readErr := f.ReadAt(b[:], 3)
	b[0] ^= 1
	_, err = f.WriteAt(b[:], 3)
	if err := errors.Join(readErr, err, f.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestADamagedRootDiskIsSetAsideAndFetchedAgainWhileItsOverlaysKeepTheirBase(t *testing.T) {
	s, peer := openStore(t), openStore(t)
	im := addImage(t, s, "recipe", 1)
	addImage(t, peer, "recipe", 1)
	addImage(t, s, "other", 2)
	base := filepath.Join(t.TempDir(), "base")
	if err := os.Link(im.Root, base); err != nil {
		t.Fatal(err)
	}
	flipBit(t, im.Root)

	sound, damaged, err := s.Verify(t.Context())
	if err != nil || sound != 1 || len(damaged) != 1 || damaged[0].Digest != im.Digest || !damaged[0].HitsDisks() {
		t.Fatalf("%d are sound, and these are damaged: %+v (%v)", sound, damaged, err)
	}
	if now, err := s.Get(t.Context(), im.Digest); err != nil || now.Root != "" || now.Kernel == "" {
		t.Errorf("want only its boot files, have %+v (%v)", now, err)
	}
	sameFile(t, base, filepath.Join(s.cfg.Dir, ".damaged-"+im.Digest, "root.img"))

	again, err := s.Import(t.Context(), bytes.NewReader(exported(t, peer, im.Digest, false)))
	if err != nil || again.Root == "" || again.CloneKey == "" || again.CloneKey == im.Digest {
		t.Fatalf("it is back as %+v (%v); stores must not clone their old copy", again, err)
	}
	if sound, damaged, err := s.Verify(t.Context()); sound != 2 || len(damaged) > 0 || err != nil || len(s.Damaged()) != 1 {
		t.Errorf("%d are sound, %+v are damaged, and the host remembers %+v (%v)", sound, damaged, s.Damaged(), err)
	}
	if err := s.Remove(t.Context(), im.Digest); err != nil || len(s.Damaged()) > 0 {
		t.Errorf("after its removal the host remembers %+v (%v)", s.Damaged(), err)
	}
}

func TestAnImageWithADamagedKernelIsAbsentAndSpoilsNoDisk(t *testing.T) {
	s := openStore(t)
	im := addImage(t, s, "recipe", 1)
	flipBit(t, im.Kernel)
	_, damaged, err := s.Verify(t.Context())
	if _, absent := s.Get(t.Context(), im.Digest); err != nil || len(damaged) != 1 || damaged[0].HitsDisks() || !errors.Is(absent, hostops.ErrNotFound) {
		t.Errorf("these are damaged: %+v (%v), and Get says %v", damaged, err, absent)
	}
}

func TestTheScrubFindsDamageByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t)
		im := addImage(t, s, "recipe", 1)
		if err := os.Chtimes(filepath.Join(im.Dir, "manifest.json"), time.Now(), time.Now()); err != nil {
			t.Fatal(err)
		}
		flipBit(t, im.Root)
		go s.Scrub(t.Context())
		time.Sleep(23 * time.Hour)
		early := s.Damaged()
		if time.Sleep(2 * time.Hour); len(early) > 0 || len(s.Damaged()) != 1 {
			t.Errorf("it has found %+v before a day has passed, and %+v after it", early, s.Damaged())
		}
	})
}
