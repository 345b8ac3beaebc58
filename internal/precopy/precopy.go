package precopy

import (
	"errors"
	"fmt"
	"time"
)

const (
	// WorkerPauseMax is how long a copy may keep a worker paused. Open MPI's keepalives give an idle connection up after
	// three minutes without an answer. Slurm waits for fifteen.
	WorkerPauseMax = 150 * time.Second
	// FrontendPauseMax is shorter, because all users and all jobs of the cluster wait for the frontend.
	FrontendPauseMax = time.Minute

	// StreamsMax is enough to fill 100 Gigabit Ethernet.
	StreamsMax = 16
	// StreamBytesPerSecond is what estimates expect of one stream. It keeps a core busy on each host.
	StreamBytesPerSecond = 640 << 20
	// bytesPerStream is how much memory earns a node a further stream.
	bytesPerStream = 4 << 30

	// LiveCopiesMax is how many times its size a memory is copied while the node runs.
	LiveCopiesMax = 3
	// gainMin is the share by which a pass must shrink what is left, to be worth another.
	gainMin = 0.1
	// pauseShare is the part of the bound that a pause may be expected to take. The link may get slower meanwhile.
	pauseShare = 0.8
	// resentBytesMax is how much a pause may copy twice, because the node has changed it again just before. QEMU begins
	// to watch a gigabyte of memory anew when it sends the first page of it.
	resentBytesMax = 1 << 30
	// windowMin is the shortest time over which rates are measured. QEMU renews its dirty rate no more often.
	windowMin = time.Second
)

// ErrTooSlow says that a migration was given up, because its pause would be too long.
var ErrTooSlow = errors.New("the network is too slow")

// Streams returns how many connections carry a memory. Several need QEMU's multifd.
func Streams(memoryBytes int64, multifd bool) int {
	if !multifd {
		return 1
	}
	return int(min(max(memoryBytes/bytesPerStream, 1), StreamsMax))
}

// Sample is the state of a copy at one instant.
type Sample struct {
	Elapsed time.Duration // since the copy began
	Pass    int           // 1 while the memory is copied for the first time
	// CopiedBytes counts all pages so far. ZeroBytes is the part that had only zeros, and cost the network nothing.
	CopiedBytes, ZeroBytes int64
	LeftBytes              int64 // of this pass
	DirtyBytesPerSecond    int64 // during the pass before
	Paused                 bool
}

// Pilot decides on one copy.
type Pilot struct {
	MemoryBytes int64
	PauseMax    time.Duration

	from Sample // rates are measured since then
}

// Decide takes the next sample, and reports whether the node must be paused now. An error wraps ErrTooSlow, and says
// why the copy must be given up.
func (p *Pilot) Decide(s Sample) (pause bool, err error) {
	switch {
	case s.Paused && !p.from.Paused:
		p.from = s
	case s.Paused:
		return false, p.checkPause(s)
	case s.Pass > max(p.from.Pass, 1) && s.Elapsed-p.from.Elapsed >= windowMin:
		defer func() { p.from = s }()
		return p.judgePass(s)
	}
	return false, nil
}

// judgePass decides at the start of a pass. Only then does LeftBytes have all that a pause would have to copy.
func (p *Pilot) judgePass(s Sample) (pause bool, err error) {
	if p.from.Pass == 0 && s.ZeroBytes > s.CopiedBytes/10 {
		return false, nil // so many zeros hide the speed of the link, and the next pass has few
	}
	rate := p.rateUntil(s)
	shrinks := float64(s.DirtyBytesPerSecond) < (1-gainMin)*rate
	if shrinks && s.CopiedBytes+s.LeftBytes <= LiveCopiesMax*p.MemoryBytes {
		return false, nil
	}
	rest := timeFor(s.LeftBytes+min(s.LeftBytes, resentBytesMax), rate)
	if allowed := time.Duration(pauseShare * float64(p.PauseMax)); rest > allowed {
		return false, fmt.Errorf("%w: it keeps changing %d MiB of its memory; at %.0f MiB/s they need a pause of %v, and %v are allowed",
			ErrTooSlow, s.LeftBytes>>20, rate/(1<<20), rest.Round(time.Second), allowed)
	}
	return true, nil
}

// checkPause gives up as soon as it is plain that a pause would pass its bound.
func (p *Pilot) checkPause(s Sample) error {
	stood := s.Elapsed - p.from.Elapsed
	if stood >= p.PauseMax {
		return p.Overdue()
	}
	// A short stall proves nothing. Nor does the first pass, because all that it has left may be zeros.
	if stood < p.PauseMax/4 || s.Pass <= 1 {
		return nil
	}
	if rate := p.rateUntil(s); stood+timeFor(s.LeftBytes, rate) > p.PauseMax {
		return fmt.Errorf("%w: during the pause it has copied %.0f MiB/s, so the last %d MiB would not arrive within %v",
			ErrTooSlow, rate/(1<<20), s.LeftBytes>>20, p.PauseMax)
	}
	return nil
}

// Overdue returns the error of a pause that has reached its bound.
func (p *Pilot) Overdue() error {
	return fmt.Errorf("%w: its memory was not copied within a pause of %v", ErrTooSlow, p.PauseMax)
}

// rateUntil returns the bytes a second that were copied up to a sample.
func (p *Pilot) rateUntil(s Sample) float64 {
	return float64(s.CopiedBytes-p.from.CopiedBytes) / (s.Elapsed - p.from.Elapsed).Seconds()
}

// timeFor returns how long some bytes take. It stays finite if nothing moves.
func timeFor(bytes int64, rate float64) time.Duration {
	const secondsMax = 365 * 24 * 60 * 60
	return time.Duration(min(float64(bytes)/max(rate, 1), secondsMax) * float64(time.Second))
}
