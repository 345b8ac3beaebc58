package breadth

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"runtime/pprof"
	"slices"
	"testing"
	"time"
)

var (
	seed = flag.Uint64("seed", 0, "generate the sites from this seed; default: a new one")
	only = flag.String("only", "", "time only the reads and stories with a line that matches this regular expression")
)

const (
	largeScale = 10
	// A story is played twice, and the better time counts, because the first play fills caches. One that has taken
	// more than repeatBelow for each step is not played again.
	plays       = 2
	repeatBelow = 500 * time.Millisecond
	// The garbage collector runs between steps, once so much garbage has gathered. One cycle on the large site
	// takes longer than most steps, and would be counted for whichever step meets it.
	garbageBytesMax = 400 << 20
	// memoryBytesMax lets it run within a step that allocates very much.
	memoryBytesMax = 3 << 30
)

// BenchmarkBreadth prints the server's processor time for each route, command and page on both sites. With -short it
// plays each step once, on the small site.
func BenchmarkBreadth(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(memoryBytesMax))
	for *seed == 0 {
		*seed = rand.Uint64N(1e9)
	}
	fmt.Printf("The seed is %d.\n", *seed)
	for b.Loop() {
		small := timeSite(b, 1)
		large := small
		if !testing.Short() {
			large = timeSite(b, largeScale)
		}
		rows := compare(small, large)
		printRows(os.Stdout, rows)
		b.ReportMetric(float64(len(rows)), "rows")
		for _, v := range verdicts {
			b.ReportMetric(float64(len(slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return !v.applies(r) }))), v.name)
		}
	}
}

// timer plays stories on a site.
type timer struct {
	*server
	surface *surface
	best    map[rowKey]timing
}

// rowKey names a step, or the route that a command requests.
type rowKey struct {
	by   role
	line string
}

// timing is the cost of a step at the server. For a command, client is the rest of the process's time: vcnctl without
// its start, and both ends of TLS.
type timing struct {
	cost
	client time.Duration
}

func timeSite(b *testing.B, scale int) map[rowKey]timing {
	began := processorTime()
	t := &timer{newServer(newSite(b, *seed, scale)), readSurface(b), map[rowKey]timing{}}
	v := t.FSM.View()
	fmt.Printf("A site of %d hosts, %d projects, %d people and %d live reservations took %.0f s to generate.\n",
		len(v.Hosts()), len(v.Projects()), len(t.people), v.ReservationCount(), (processorTime() - began).Seconds())
	chosen := regexp.MustCompile(*only)
	for _, line := range t.surface.allReads() {
		if !chosen.MatchString(line) {
			continue
		}
		asOperator, asMember := t.repeat(story{{by: operator, line: line}}), t.repeat(story{{by: member, line: line}})
		if asOperator != nil && asMember != nil {
			b.Error(errors.Join(asOperator, asMember))
		}
	}
	for _, st := range changes {
		if slices.ContainsFunc(st, func(s step) bool { return chosen.MatchString(s.line) }) {
			if err := t.repeat(st); err != nil {
				b.Error(err)
			}
		}
	}
	return t.best
}

// repeat plays a story a few times.
func (t *timer) repeat(st story) error {
	began := processorTime()
	for range plays {
		p := &play{server: t.server, name: t.newName("trial")}
		var errs []error
		for _, s := range st {
			if err := t.take(p, s); err != nil {
				errs = append(errs, fmt.Errorf("%s, by the %s: %w", s.line, s.by, err))
			}
		}
		if len(errs) > 0 || testing.Short() || processorTime()-began > repeatBelow*time.Duration(len(st)) {
			return errors.Join(errs...)
		}
	}
	return nil
}

// take takes one step and notes its cost. If the step has changed the state, the leader and the hosts then act on that.
func (t *timer) take(p *play, s step) (err error) {
	token, line := p.token(s.by), p.fill(s.line)
	t.takeServed()
	collectGarbage()
	index, before := t.FSM.Index(), processorTime()
	labels := pprof.Labels("step", s.line, "by", string(s.by), "scale", fmt.Sprint(t.scale))
	pprof.Do(t.tb.Context(), labels, func(ctx context.Context) {
		t.labels.Store(&labels)
		if s.isCommand() {
			err = t.run(ctx, token, line)
		} else {
			err = t.send(token, line)
		}
	})
	whole := processorTime() - before
	if t.FSM.Index() != index {
		t.settle()
	}
	if err != nil {
		return err
	}
	var sum, ofRoute cost
	for _, r := range t.takeServed() {
		sum = cost{sum.cpu + r.cpu, sum.bytes + r.bytes}
		if s.route != "" && t.surface.nameOf(r.request) == s.route && r.cpu >= ofRoute.cpu {
			ofRoute = r.cost
		}
	}
	if !s.isCommand() {
		t.note(rowKey{s.by, s.line}, timing{cost: sum})
		return nil
	}
	t.note(rowKey{s.by, s.line}, timing{sum, whole - sum.cpu})
	if s.route == "" {
		return nil
	}
	if ofRoute == (cost{}) {
		return fmt.Errorf("it has not requested %s", s.route)
	}
	t.note(rowKey{s.by, s.route}, timing{cost: ofRoute})
	return nil
}

func (t *timer) note(key rowKey, now timing) {
	if best, ok := t.best[key]; ok {
		now.cpu, now.client = min(now.cpu, best.cpu), min(now.client, best.client)
	}
	t.best[key] = now
}

func collectGarbage() {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(heap)
	if heap[0].Value.Uint64() > heap[1].Value.Uint64()+garbageBytesMax {
		runtime.GC()
	}
}
