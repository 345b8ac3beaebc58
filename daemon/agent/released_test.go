package agent

import (
	"encoding/json"
	"testing"

	"vcn/internal/kept"
)

// Each document is the assignment that a host of one release kept while a
// cluster ran on it.
func TestAssignmentsThatReleasesKeptAreReadWhole(t *testing.T) {
	kept.Each(t, func(t *testing.T, file string, released []byte) {
		as, _, err := loadAssignment(hostFiles{}, file, new(keptAccounts))
		if err != nil {
			t.Fatal(err)
		}
		today, err := json.Marshal(as)
		if err != nil {
			t.Fatal(err)
		}
		if lost, err := kept.Lost(released, today); err != nil || len(lost) > 0 {
			t.Errorf("lost %q, %v", lost, err)
		}
	})
}
