//go:build programs

package restic

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/hostops/volume"
)

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// cost is time by the clock, and that of this process and of restic on a processor.
type cost struct{ clock, cpu float64 }

func measure(b *testing.B, do func() error) cost {
	cpu := func() (sum time.Duration) {
		for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
			var u syscall.Rusage
			must(b, syscall.Getrusage(who, &u))
			sum += time.Duration(u.Utime.Nano() + u.Stime.Nano())
		}
		return sum
	}
	began, used := time.Now(), cpu()
	must(b, do())
	return cost{time.Since(began).Seconds(), (cpu() - used).Seconds()}
}

// BenchmarkSparseVolume saves, checks and restores 1 GiB in a volume of 1 TiB, beside the same data in one of 2 GiB.
// The data lies in 1 024 places, which is twice the groups of metadata that ext4 spreads over 1 TiB.
func BenchmarkSparseVolume(b *testing.B) {
	places := int64(1024)
	if testing.Short() {
		places = 4
	}
	for b.Loop() {
		small, large := costsOfVolume(b, places, 2*places<<20), costsOfVolume(b, places, places<<30)
		for step, c := range large {
			b.ReportMetric(c.clock, step+"-s")
			b.ReportMetric(c.cpu, step+"-cpu-s")
			b.ReportMetric(c.clock/small[step].clock, step+"-x-small")
			b.ReportMetric(c.cpu/small[step].cpu, step+"-cpu-x-small")
		}
	}
}

func saveVolume(ctx context.Context, r Repository, store hostops.Volumes, volume string, sizeBytes int64) (id string, err error) {
	disk, err := store.Open(ctx, volume)
	if err != nil {
		return "", err
	}
	defer disk.Close()
	id, _, err = r.Save(ctx, hostops.Backup{SizeBytes: sizeBytes, Time: time.Now()}, disk)
	return id, err
}

// BenchmarkFirstBackup saves a full volume of random data, beside restic reading the same disk as one file.
func BenchmarkFirstBackup(b *testing.B) {
	sizeBytes := int64(2 << 30)
	if testing.Short() {
		sizeBytes = 16 << 20
	}
	ctx := b.Context()
	store, err := volume.NewFile(volume.FileConfig{Dir: b.TempDir(), Owner: "bench"})
	must(b, err)
	v, err := store.Ensure(ctx, hostops.VolumeSpec{ID: "full", SizeBytes: sizeBytes, Fill: func(ctx context.Context, w io.WriterAt) error {
		return extents.Sparsify(ctx, w, rand.NewChaCha8([32]byte{}), sizeBytes)
	}})
	must(b, err)
	for b.Loop() {
		ours, theirs := made(b, ""), made(b, "")
		plain := measure(b, func() error { _, err := theirs.run(ctx, "backup", "--quiet", v.Path); return err })
		pieces := measure(b, func() error { _, err := saveVolume(ctx, ours, store, v.ID, sizeBytes); return err })
		b.ReportMetric(pieces.clock, "vcn-s")
		b.ReportMetric(pieces.cpu, "vcn-cpu-s")
		b.ReportMetric(plain.clock, "restic-s")
		b.ReportMetric(plain.cpu, "restic-cpu-s")
		b.ReportMetric(plain.clock/pieces.clock, "speed-x-restic")
	}
}

// costsOfVolume takes a file with 1 MiB at each place through a new repository.
func costsOfVolume(b *testing.B, places, sizeBytes int64) map[string]cost {
	ctx, r, dir := b.Context(), made(b, ""), b.TempDir()
	defer os.RemoveAll(r.Location)
	defer os.RemoveAll(dir)
	store, err := volume.NewFile(volume.FileConfig{Dir: dir, Owner: "bench"})
	must(b, err)
	// A store refuses a volume that is larger than its file system, so the file grows behind its back.
	blank := func(id string) *os.File {
		v, err := store.Ensure(ctx, hostops.VolumeSpec{ID: id, SizeBytes: 1 << 20})
		must(b, err)
		f, err := os.OpenFile(v.Path, os.O_WRONLY, 0)
		must(b, errors.Join(err, f.Truncate(sizeBytes)))
		return f
	}
	original, restored := blank("original"), blank("restored")
	defer restored.Close()
	data, random := make([]byte, 1<<20), rand.NewChaCha8([32]byte{})
	for at := int64(0); at < sizeBytes; at += sizeBytes / places {
		_, _ = random.Read(data) // it never fails
		_, err := original.WriteAt(data, at)
		must(b, err)
	}
	must(b, errors.Join(original.Sync(), original.Close()))
	var id string
	costs := map[string]cost{}
	costs["save"] = measure(b, func() (err error) {
		id, err = saveVolume(ctx, r, store, "original", sizeBytes)
		return err
	})
	must(b, store.Remove(ctx, "original"))
	costs["check"] = measure(b, func() error {
		_, err := r.Check(ctx, hostops.CheckSpec{Part: 1, Parts: 1})
		return err
	})
	costs["restore"] = measure(b, func() error { return errors.Join(r.Load(ctx, id, restored), restored.Sync()) })
	var st syscall.Stat_t
	must(b, syscall.Stat(restored.Name(), &st))
	b.ReportMetric(float64(st.Blocks*512)/float64(places<<20), "restored-x-data")
	return costs
}

// BenchmarkSecondBackup writes a hundredth of a disk, in runs of some size, and reports what the next backup stores.
// The disk is full, or has holes in which the runs become new extents.
func BenchmarkSecondBackup(b *testing.B) {
	size, layouts, runs := 1<<30, []string{"full", "holes"}, []int{2, 10, 100}
	if testing.Short() {
		size, layouts, runs = 16<<20, layouts[1:], runs[:1]
	}
	for _, layout := range layouts {
		b.Run(layout, func(b *testing.B) {
			disk, random := make([]byte, size), rand.NewChaCha8([32]byte{})
			_, _ = random.Read(disk) // it never fails
			for at := 0; layout == "holes" && at < size-8<<20; at += 8 << 20 {
				clear(disk[at+rand.New(random).IntN(4<<20):][:4<<20])
			}
			benchmarkChanges(b, disk, random, runs)
		})
	}
}

// packBytes returns the room that the data of a repository takes.
func packBytes(b *testing.B, r Repository) (sum int64) {
	packs, _ := filepath.Glob(filepath.Join(r.Location, "data", "*", "*")) // the pattern is well formed
	for _, path := range packs {
		info, err := os.Stat(path)
		must(b, err)
		sum += info.Size()
	}
	return sum
}

func benchmarkChanges(b *testing.B, disk []byte, random *rand.ChaCha8, counts []int) {
	size := len(disk)
	r := made(b, "")
	store, err := volume.NewFile(volume.FileConfig{Dir: b.TempDir(), Owner: "bench"})
	must(b, err)
	save := func(b *testing.B) float64 {
		before := packBytes(b, r)
		_, err := store.Ensure(b.Context(), hostops.VolumeSpec{ID: "copy", SizeBytes: int64(size),
			Fill: func(_ context.Context, w io.WriterAt) error { return extents.WriteData(w, disk, 0) }})
		must(b, err)
		_, err = saveVolume(b.Context(), r, store, "copy", int64(size))
		must(b, errors.Join(err, store.Remove(b.Context(), "copy")))
		return 100 * float64(packBytes(b, r)-before) / float64(size)
	}
	save(b)
	for _, runs := range counts {
		b.Run("runs="+strconv.Itoa(runs), func(b *testing.B) {
			for b.Loop() {
				for range runs {
					at := rand.New(random).IntN(size - size/100)
					_, _ = random.Read(disk[at : at+size/100/runs])
				}
				b.ReportMetric(save(b), "%stored")
			}
		})
	}
}
