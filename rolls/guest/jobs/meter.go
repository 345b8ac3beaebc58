package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// meterFile is beside the history, so a frontend's new disk gets it together with the controller's state.
	meterFile = "/var/lib/slurm/history/use"
	meterLock = "/run/vcn-job-use.lock"
	// meterLookBack is how far a new meter counts back. An earlier meter may have reported what ran before that.
	meterLookBack = 5 * time.Minute

	daySeconds = 24 * 60 * 60
)

// meter sums up what jobs hold. It needs no accounting database, only a look at each job before the controller forgets it.
type meter struct {
	Created time.Time
	Read    int64          // when the queue was last read, in Unix time
	Runs    map[string]run // of the jobs that the controller knew then, by id
	Figures []guestapi.UseFigure

	places map[dayOfAccount]int // in Figures
}

type dayOfAccount struct{ day, uid int }

// NoteUse counts what jobs have held, if the queue has changed.
func NoteUse(ctx context.Context, n node.Node) error {
	if !queueChangedSince(n, meterFile) {
		return nil
	}
	_, err := UpdateUse(ctx, n, false)
	return err
}

// UpdateUse counts what jobs have held until now, and returns the latest figures. It needs root.
//
// With last, the cluster is about to stop, and its running jobs are counted no further. After a resume, the controller
// may claim that they have run all the time.
func UpdateUse(ctx context.Context, n node.Node, last bool) (guestapi.JobUse, error) {
	lock, err := n.Lock(meterLock, 10*time.Second)
	if err != nil {
		return guestapi.JobUse{}, err
	}
	defer lock.Close()
	var m meter
	isNew := json.Unmarshal([]byte(n.Text(meterFile)), &m) != nil
	if isNew {
		m = meter{Created: time.Now()}
	}
	// While the controller is down, the figures so far are still true.
	if runs, err := readRuns(ctx, n, m.Runs); err == nil {
		m.count(runs, time.Now().Unix())
	} else if isNew {
		return guestapi.JobUse{}, err
	}
	if last {
		m.stopRuns()
	}
	// On a full disk, an old meter counts the same runs again next time. A new one would report them under another id.
	if err := m.save(n); err != nil && isNew {
		return guestapi.JobUse{}, fmt.Errorf("save the use of jobs: %w", err)
	}
	return guestapi.JobUse{Meter: m.Created.UnixMilli(), Figures: m.Figures[:min(len(m.Figures), guestapi.JobUseFiguresMax)]}, nil
}

func (m *meter) save(n node.Node) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return n.Replace(meterFile, node.File{Content: text, Mode: 0o600, UID: os.Getuid(), GID: os.Getgid()})
}

// count adds what the runs have held since the last reading.
func (m *meter) count(runs map[string]run, now int64) {
	m.places = map[dayOfAccount]int{}
	for i, f := range m.Figures {
		m.places[dayOfAccount{f.Day, f.UID}] = i
	}
	for id, r := range runs {
		old := m.Runs[id]
		if old.Start != r.Start {
			if old.Running && !old.Stopped {
				m.add(old, m.Read, r.requeuedAt(m.Read, now))
			}
			old = run{}
		}
		if r.Stopped = old.Stopped; !r.Stopped {
			until := min(cmp.Or(r.end, now), now)
			m.add(r, until-(r.Seconds-old.Seconds), until)
		}
		if r.Seconds = max(r.Seconds, old.Seconds); r.Start == 0 {
			delete(runs, id) // it waits
		} else {
			runs[id] = r
		}
	}
	m.Runs, m.Read = runs, now
	m.Figures = slices.DeleteFunc(m.Figures, func(f guestapi.UseFigure) bool { return f.Day < int(now/daySeconds)-guestapi.JobUseDays })
	slices.SortFunc(m.Figures, func(a, b guestapi.UseFigure) int { return cmp.Or(b.Day-a.Day, a.UID-b.UID) })
}

// add counts the seconds [from, until) of a run, each for its day.
func (m *meter) add(r run, from, until int64) {
	from = max(from, m.Created.Add(-meterLookBack).Unix())
	for from < until {
		day := from / daySeconds
		seconds := min(until, (day+1)*daySeconds) - from
		f := m.figure(dayOfAccount{int(day), r.UID})
		f.CPUSeconds += r.CPUs * seconds
		f.MemoryMiBSeconds += r.MemoryMiB * seconds
		if r.Pool != "" {
			if f.GPUSeconds == nil {
				f.GPUSeconds = map[string]int64{}
			}
			f.GPUSeconds[r.Pool] += r.GPUs * seconds
		}
		from += seconds
	}
}

func (m *meter) figure(k dayOfAccount) *guestapi.UseFigure {
	if _, exists := m.places[k]; !exists {
		m.places[k] = len(m.Figures)
		m.Figures = append(m.Figures, guestapi.UseFigure{Day: k.day, UID: k.uid})
	}
	return &m.Figures[m.places[k]]
}

func (m *meter) stopRuns() {
	for id, r := range m.Runs {
		r.Stopped = true
		m.Runs[id] = r
	}
}
