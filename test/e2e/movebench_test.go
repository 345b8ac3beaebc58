//go:build rooted && scenarios

package e2e

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"vcn/api"
)

// BenchmarkMove moves a free data volume of 8 GiB, of which 2 are used. Its peer is cp with a flush, on one host.
func BenchmarkMove(b *testing.B) {
	startHosts(b)
	run := func(program string, args ...string) time.Duration {
		began := time.Now()
		if out, err := exec.CommandContext(b.Context(), program, args...).CombinedOutput(); err != nil {
			b.Fatalf("%s: %v: %s", program, err, out)
		}
		return time.Since(began)
	}
	ask := func(args ...string) api.Volume {
		v, err := query[api.Volume](b.Context(), append([]string{"volume"}, args...)...)
		if err != nil {
			b.Fatal(err)
		}
		return v
	}
	v := ask("create", "moved", "--project", "e2e", "--size", "8GiB")
	defer ask("delete", "moved", "--purge")
	for v.State != api.VolumeFree {
		v = ask("show", "moved")
	}
	file := func() string {
		found, _ := filepath.Glob(filepath.Join(places.run, "h"+v.Host[len("host"):], "data", "volumes", "*"+v.ID+".raw"))
		if len(found) != 1 {
			b.Fatalf("the volume has the files %q", found)
		}
		return found[0]
	}
	run("dd", "if=/dev/urandom", "of="+file(), "bs=1M", "count=2048", "conv=notrunc,fsync")
	var plain, move time.Duration
	for b.Loop() {
		to := filepath.Join(places.run, "plain")
		plain += run("cp", "--reflink=never", file(), to) + run("sync", to)
		run("rm", to)
		began := time.Now()
		v = ask("move", "moved", "--to", otherStore(v.Host))
		move += time.Since(began)
	}
	b.ReportMetric(2048*float64(b.N)/move.Seconds(), "MiB/s")
	b.ReportMetric(plain.Seconds()/move.Seconds(), "of-cp")
}
