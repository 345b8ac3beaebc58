package world

import (
	"encoding/binary"
	"math"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestOnlyTheLossOfItsSourceExcusesADamagedBackup(t *testing.T) {
	b := hostops.Backup{Project: "studio", Volume: "course", SizeBytes: 8, Time: time.Unix(1, 0)}
	damaged := fake.Bytes(binary.LittleEndian.AppendUint64(nil, math.MaxUint64))
	for lost, fails := range map[string]bool{"source": false, "another": true} {
		w := &World{copied: map[string]int{}}
		w.disks = disks{lost: map[string]bool{lost: true}, sources: map[backupKey]string{{b.Project, b.Volume, b.Time.UnixNano()}: "source"}}
		if _, _, err := (repository{new(fake.Repository), w}).Save(t.Context(), b, damaged); err != nil || (w.failure != "") != fails {
			t.Errorf("after the loss of %s the world says %q, and Save %v", lost, w.failure, err)
		}
	}
}
