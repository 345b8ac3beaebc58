package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// Digest returns the same for two states between which nothing has changed but time and what hosts
// report.
func (v *View) Digest() (string, error) {
	sum := sha256.New()
	for _, t := range tablesOf(snapshotFormatMax()) {
		if t.restless {
			continue
		}
		if err := v.writeTable(sum, t.name); err != nil {
			return "", fmt.Errorf("digest state: %w", err)
		}
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
