package remote

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/treecopy"
	"vcn/internal/pause"
)

// copyMeter counts the bytes to and from the node, limits their rate, and shows the progress.
type copyMeter struct {
	ctx            context.Context
	from           io.ReadCloser
	to             io.WriteCloser
	bytesPerSecond float64
	screen         io.Writer          // nil: none
	progress       *treecopy.Progress // nil: the bytes on the line count towards totalBytes
	totalBytes     int64

	mu           sync.Mutex // a copy may read and write at once
	bytes        int64
	began, shown time.Time
}

func (m *copyMeter) Read(b []byte) (int, error) { return m.count(m.from.Read(b)) }

// Write writes in parts, so that the rate is even.
func (m *copyMeter) Write(b []byte) (written int, err error) {
	for n := 0; written < len(b) && err == nil; written += n {
		n, err = m.count(m.to.Write(b[written:min(written+128<<10, len(b))]))
	}
	return written, err
}

func (m *copyMeter) count(n int, err error) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.bytes == 0 {
		m.began = time.Now()
	}
	m.bytes += int64(n)
	if m.bytesPerSecond > 0 {
		pause.For(m.ctx, time.Duration(float64(m.bytes)/m.bytesPerSecond*float64(time.Second))-time.Since(m.began))
	}
	took := time.Since(m.began)
	isDue := took > time.Second && time.Since(m.shown) > time.Second/2
	if m.screen != nil && isDue {
		m.shown = time.Now()
		done, total := m.bytes, m.totalBytes
		if m.progress != nil {
			done, total = m.progress.DoneBytes.Load(), m.progress.TotalBytes.Load()
		}
		fmt.Fprintf(m.screen, "%s\x1b[K\r", progressLine(done, total, float64(m.bytes)/took.Seconds()))
	}
	return n, err
}

// progressLine words the progress of a copy. totalBytes is 0 if it is not known.
func progressLine(doneBytes, totalBytes int64, bytesPerSecond float64) string {
	rate := wording.Size(api.Quantity(bytesPerSecond)) + "/s"
	if totalBytes == 0 {
		return wording.Size(api.Quantity(doneBytes)) + " copied, " + rate
	}
	doneBytes = min(doneBytes, totalBytes)
	const secondsMax = 1e9 // a Duration holds no more
	left := time.Duration(min(float64(totalBytes-doneBytes)/max(bytesPerSecond, 1), secondsMax)) * time.Second
	return fmt.Sprintf("%d %%, %s of %s, %s, %s left", 100*doneBytes/totalBytes, wording.Size(api.Quantity(doneBytes)), wording.Size(api.Quantity(totalBytes)), rate, wording.Span(left))
}

// clear removes the line of progress, for good.
func (m *copyMeter) clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.shown.IsZero() {
		fmt.Fprint(m.screen, "\x1b[K")
	}
	m.screen = nil
}
