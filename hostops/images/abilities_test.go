package images

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"vcn/rolls"
	"vcn/rolls/guestapi"
)

func TestOnlyImagesWithAbilitiesDependOnTheGuestProgram(t *testing.T) {
	s, plain, able := openStore(t), testRecipe(), testRecipe()
	able.Rolls = append(able.Rolls, &rolls.Roll{Name: "able", Apply: map[string]rolls.Apply{"*": {Abilities: []guestapi.Ability{guestapi.Live}}}})
	addImage(t, s, plain.Digest(), 1)
	lockFile := filepath.Join(addImage(t, s, able.Digest(), 2).Dir, lockName)
	if _, _, err := s.present(t.Context(), able); !errors.Is(err, ErrTool) {
		t.Errorf("without vcn-guest: %v", err)
	}
	var lock Lock
	err := errors.Join(os.WriteFile(s.cfg.GuestPath, []byte("first"), 0o755), readJSON(lockFile, &lock))
	lock.Guest, _ = fileDigest(s.cfg.GuestPath)
	if err := errors.Join(err, writeJSON(lockFile, lock)); err != nil {
		t.Fatal(err)
	}
	for program, wantAble := range map[string]bool{"first": true, "second": false} {
		if err := os.WriteFile(s.cfg.GuestPath, []byte(program), 0o755); err != nil {
			t.Fatal(err)
		}
		_, hasPlain, _ := s.present(t.Context(), plain)
		_, hasAble, _ := s.present(t.Context(), able)
		if !hasPlain || hasAble != wantAble {
			t.Errorf("with the %s program, the plain image counts: %v, and the other: %v", program, hasPlain, hasAble)
		}
	}
}
