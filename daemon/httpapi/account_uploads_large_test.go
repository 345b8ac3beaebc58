//go:build scenarios

package httpapi_test

import (
	"runtime"
	"runtime/metrics"
	"testing"
	"time"
)

// peakHeap returns the most memory that was alive in this process while work ran. The process has the hosts, the client
// and the frontend's ssh server.
func peakHeap(work func()) (bytes uint64) {
	runtime.GC()
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		for tick := time.Tick(20 * time.Millisecond); ; {
			metrics.Read(sample)
			bytes = max(bytes, sample[0].Value.Uint64())
			select {
			case <-stop:
				return
			case <-tick:
			}
		}
	}()
	defer func() { close(stop); <-stopped }()
	work()
	return
}

func TestTwoGiBGoUpAndDownInBoundedMemory(t *testing.T) {
	const growthBytesMax = 32 << 20
	var peaks []uint64
	for _, size := range []int64{128 << 20, 2 << 30} {
		t.Run("", func(t *testing.T) {
			w, _ := farLab(t)
			w.frontends.SFTPServer = "/usr/lib/openssh/sftp-server"
			peaks = append(peaks, peakHeap(func() { travel(t, w, size) }))
			t.Logf("at most %d MiB of memory were alive", peaks[len(peaks)-1]>>20)
		})
	}
	if !t.Failed() && peaks[1] > peaks[0]+growthBytesMax {
		t.Errorf("the large file needs %d MiB, and the small one %d", peaks[1]>>20, peaks[0]>>20)
	}
}
