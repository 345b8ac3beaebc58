package images

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"

	"vcn/rolls"
	"vcn/rolls/guestapi"
)

// readGuestProgram returns vcn-guest and its SHA-256, or nothing if the image of a recipe does not have it.
func (s *Store) readGuestProgram(r rolls.Recipe) (program []byte, digest string, err error) {
	if len(r.Abilities()) == 0 {
		return nil, "", nil
	}
	if program, err = os.ReadFile(s.cfg.GuestPath); err != nil {
		return nil, "", fmt.Errorf("%w: %s, which \"make install\" puts beside vcnd: %v", ErrTool, guestapi.ProgramName, err)
	}
	return program, fmt.Sprintf("%x", sha256.Sum256(program)), nil
}

// installGuestProgram puts vcn-guest into the image, with a link for each ability.
func (b *builder) installGuestProgram(ctx context.Context) error {
	if b.guestProgram == nil {
		return nil
	}
	const script = `set -eu; umask 022; mkdir -p "$1"; cd "$1"; program=$2; shift 2
cat >"$program"; chmod 755 "$program"
for ability; do ln -s "$program" "$ability"; done`
	args := []string{"sh", "-c", script, "sh", guestapi.Dir, guestapi.ProgramName}
	for _, ability := range b.recipe.Abilities() {
		args = append(args, string(ability))
	}
	_, err := b.tree.inside(ctx, step{name: "install " + guestapi.ProgramName, args: args, stdin: bytes.NewReader(b.guestProgram)})
	return err
}

// takesInventory reports whether nodes of the image compare themselves with a record of it.
func (b *builder) takesInventory() bool {
	return slices.Contains(b.recipe.Abilities(), guestapi.Inventory)
}

// recordInventory writes that record. The machine that applies a project's rolls writes it again.
func (b *builder) recordInventory(ctx context.Context) error {
	if !b.takesInventory() {
		return nil
	}
	_, err := b.tree.inside(ctx, step{name: "record the inventory", args: []string{guestapi.Inventory.Path(), "record"}})
	return err
}
