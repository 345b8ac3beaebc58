//go:build lab

package volume

import (
	"os/exec"
	"strconv"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/hostops/restic/restictest"
	"vcn/test/seed"
)

func labBackupEnv(t testing.TB, poolBytes int64) hosttest.BackupEnv {
	c := LVMConfig{VolumeGroup: labGroup(t, labDisk), PoolBytes: poolBytes}
	return hosttest.BackupEnv{
		Store: func() hostops.Volumes {
			l, _ := labStore(t, c)
			return l
		},
		Backups: restictest.New(t),
		Write:   func(v hostops.Volume, b []byte, at int64) error { return labWrite(v.Path, b, at) },
		Discard: func(v hostops.Volume, at, n int64) error {
			return exec.Command("blkdiscard", "--force", "--offset", strconv.FormatInt(at, 10), "--length", strconv.FormatInt(n, 10), v.Path).Run()
		},
		Bytes: func(v hostops.Volume) []byte { return labRead(t, v.Path, 0, v.SizeBytes) },
	}
}

func TestLabEachBackupOfAHistoryEqualsItsSnapshot(t *testing.T) {
	hosttest.TestBackupHistory(t, labBackupEnv(t, 512*mib), seed.Value(t), 1)
}

func BenchmarkLabChangedBackup(b *testing.B) {
	sizeBytes := int64(2048 * mib)
	if testing.Short() {
		sizeBytes = 32 * mib
	}
	hosttest.BenchmarkChangedBackup(b, labBackupEnv(b, sizeBytes+512*mib), sizeBytes)
}
