package fsm

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/v2"
	"fmt"
	"io"
	"reflect"
)

// Digest returns the same for two states between which nothing has changed but time and what hosts
// report.
func (v *View) Digest() (string, error) {
	sum := sha256.New()
	for _, t := range tablesOf(snapshotFormatMax()) {
		if t.restless {
			continue
		}
		if err := v.writeTable(sum, t, v.snapshotFormat()); err != nil {
			return "", fmt.Errorf("digest state: %w", err)
		}
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

// TableDigests returns a digest of each table that snapshots hold, by its name. Raft peers that have
// applied the same log get the same digests. It reads the whole state, and gives up when ctx ends.
func (v *View) TableDigests(ctx context.Context) (map[string]string, error) {
	digests := map[string]string{}
	for _, t := range tablesOf(snapshotFormatMax()) {
		sum := sha256.New()
		for row := range v.storedRows(t, v.snapshotFormat()) {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			if err := writeAsRestored(sum, row); err != nil {
				return nil, fmt.Errorf("digest table %s: %w", t.name, err)
			}
		}
		digests[t.name] = hex.EncodeToString(sum.Sum(nil))
	}
	return digests, nil
}

// writeAsRestored writes a row as a peer would that has read it from a snapshot. The row itself may give
// other bytes: a struct with only an empty list is written as {}, comes back as zero, and is then left out.
func writeAsRestored(w io.Writer, row any) error {
	line, err := json.Marshal(row, jsonOptions)
	if err != nil {
		return err
	}
	restored := reflect.New(reflect.TypeOf(row).Elem()).Interface()
	if err := json.Unmarshal(line, restored, jsonOptions); err != nil {
		return err
	}
	return writeLine(w, restored)
}
