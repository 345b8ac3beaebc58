package agent

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm"
	"vcn/hostops/extents"
	"vcn/test/refsite"
)

func TestReferenceSiteVolumeIsCopiedWithinEachLimit(t *testing.T) {
	took := time.Duration(refsite.VolumeBytes/refsite.SlowRepositoryBytesPerSecond) * time.Second
	for name, limit := range map[string]time.Duration{
		"a backup":                            poolLimits[backupSteps].timeMax,
		"a restore":                           poolLimits[copySteps].timeMax,
		"the last backup of a deleted volume": fsm.LastCopyWait / 2, // a copy comes first
	} {
		if took > limit {
			t.Errorf("%s takes %s, and is ended after %s", name, took, limit)
		}
	}
}

func TestReferenceSiteBackupThatMovesIsNotCalledStalled(t *testing.T) {
	const zerosPerSecond = 1 << 30 // a hundredth of the volume takes minutes
	for name, step := range map[string]struct {
		bytes   int
		advance int64
		takes   time.Duration
	}{
		"data":  {extents.BufferBytes, extents.WindowBytes, time.Second * extents.WindowBytes / refsite.SlowRepositoryBytesPerSecond},
		"zeros": {0, zerosPerSecond, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			last := ""
			progress, stop := noteStalls(func(text string) {
				if last = text; strings.Contains(text, "waiting") {
					t.Errorf("while it passes %s it says %q", name, text)
				}
			}, "saving")
			var disk io.WriterAt = extents.WriterAt(func(b []byte, _ int64) (int, error) {
				if len(b) == 0 {
					t.Error("an empty write reaches the disk")
				}
				return len(b), nil
			})
			disk, data := paced(t.Context(), disk, 0, refsite.VolumeBytes, "saving", progress), make([]byte, step.bytes)
			for at, began := int64(0), time.Now(); time.Since(began) < 10*stallAfter; at += step.advance {
				time.Sleep(step.takes)
				_, err := disk.WriteAt(data, at)
				check(t, err)
			}
			if stop(); !strings.Contains(last, "% of the disk") {
				t.Errorf("after %s it says %q", name, last)
			}
		})
	}
}
