package world

import (
	"context"
	"encoding/binary"
	"io"
	"math"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestOnlyTheLossOfItsSourceExcusesADamagedBackup(t *testing.T) {
	b := hostops.Backup{Project: "studio", Volume: "course", SizeBytes: 8, Time: time.Unix(1, 0)}
	damaged := func(_ context.Context, to io.WriterAt) error {
		_, err := to.WriteAt(binary.LittleEndian.AppendUint64(nil, math.MaxUint64), 0)
		return err
	}
	for lost, fails := range map[string]bool{"source": false, "another": true} {
		w := &World{copied: map[string]int{}}
		w.disks = disks{lost: map[string]bool{lost: true}, sources: map[backupKey]string{{b.Project, b.Volume, b.Time.UnixNano()}: "source"}}
		if _, _, err := (repository{new(fake.Repository), w}).Save(t.Context(), b, damaged); err != nil || (w.failure != "") != fails {
			t.Errorf("after the loss of %s the world says %q, and Save %v", lost, w.failure, err)
		}
	}
}
