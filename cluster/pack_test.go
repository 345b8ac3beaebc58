package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

func TestPackGivesBackItsCommands(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cmds := rapid.SliceOfN(rapid.SliceOf(rapid.Byte()), 2, 20).Draw(t, "commands")
		var batch []*parcel
		for _, c := range cmds {
			batch = append(batch, &parcel{cmd: c})
		}
		entry := pack(batch)
		got, err := unpack(entry)
		if err != nil || !isPack(entry) || !slices.EqualFunc(got, cmds, bytes.Equal) {
			t.Fatalf("packed %q, got %q, %v", cmds, got, err)
		}
		cut := rapid.IntRange(1, len(entry)-1).Draw(t, "cut")
		if got, err := unpack(entry[:cut]); err == nil && len(got) >= len(cmds) {
			t.Fatalf("cut after %d of %d bytes it has %q", cut, len(entry), got)
		}
	})
}

func TestPackThatIsDamagedIsRefused(t *testing.T) {
	for name, entry := range map[string][]byte{
		"empty":           {packMark},
		"no block":        {packMark, 0xff, 0xff, 0xff, 0xff, 0xff},
		"more than fits":  append([]byte{packMark}, compressPack(nil, make([]byte, packBytesMax+1))...),
		"no command":      append([]byte{packMark}, compressPack(nil, nil)...),
		"half of command": append([]byte{packMark}, compressPack(nil, []byte{3, 'a'})...),
	} {
		if got, err := unpack(entry); err == nil {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestPacksAreBounded(t *testing.T) {
	p := &packer{out: packsOutMax}
	for range 10 {
		p.enter(make([]byte, packBytesMax/3))
	}
	p.enter(make([]byte, 2*packBytesMax)) // goes alone, as it would have
	var sizes []int
	for b := p.take(64); b != nil; b = p.take(64) {
		sizes = append(sizes, len(b))
	}
	if want := []int{2, 2, 2, 2, 2, 1}; !slices.Equal(sizes, want) {
		t.Errorf("packs of %v commands, want %v", sizes, want)
	}
	if p.out != packsOutMax-1 {
		t.Errorf("%d entries are on their way after the queue was empty, want %d", p.out, packsOutMax-1)
	}
}

// burst applies many commands at once and returns what each got.
func burst(ctx context.Context, h *host, name string, n int) (positions []int, indexes []uint64, errs []error) {
	positions, indexes, errs = make([]int, n), make([]uint64, n), make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() {
			var answer any
			answer, indexes[i], errs[i] = h.Apply(ctx, fmt.Appendf(nil, "%s-%d", name, i))
			positions[i], _ = answer.(int)
		})
	}
	wg.Wait()
	return positions, indexes, errs
}

func TestCommandsThatWaitShareEntriesAndGetTheirOwnAnswers(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		for range 3 {
			w.add()
		}
		w.wantRoles(3, 0, 6*time.Second)
		l := w.leader()
		const n = 200
		// The network stands still until all commands wait. In virtual time a commit takes no time, so on a busy
		// machine each could be done before the next goroutine runs.
		w.sim.cut(func(a, b string) bool { return true })
		time.AfterFunc(time.Millisecond, func() { w.sim.cut(nil) })
		positions, indexes, errs := burst(t.Context(), l, "c", n)
		w.same(time.Second)
		all, shared := l.fsm.all(), map[uint64]bool{}
		for i := range n {
			if errs[i] != nil {
				t.Fatalf("command %d: %v", i, errs[i])
			}
			want := entry{indexes[i], fmt.Sprintf("c-%d", i)}
			if got := all[positions[i]-1]; got != want {
				t.Errorf("command %d was told position %d, where %+v is, want %+v", i, positions[i], got, want)
			}
			shared[indexes[i]] = true
		}
		if len(shared) > n/8 {
			t.Errorf("%d commands at once took %d entries", n, len(shared))
		}
	})
}

func TestCommandsThatWaitFailWhenTheLeaderIsCutOff(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		for range 3 {
			w.add()
		}
		w.wantRoles(3, 0, 6*time.Second)
		l := w.leader()
		w.sim.cut(func(a, b string) bool { return (a == l.ip) != (b == l.ip) })
		var gone error // of one whose caller does not wait as long as the others
		var wg sync.WaitGroup
		wg.Go(func() {
			time.Sleep(10 * time.Millisecond) // by then the others are on their way
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
			defer cancel()
			_, _, gone = l.Apply(ctx, []byte("gone"))
		})
		_, _, errs := burst(t.Context(), l, "cut", 20)
		wg.Wait()
		for i, err := range errs {
			if !errors.Is(err, ErrOutcomeUnknown) && !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrNoLeader) {
				t.Errorf("command %d: %v", i, err)
			}
		}
		if !errors.Is(gone, context.DeadlineExceeded) || errors.Is(gone, ErrOutcomeUnknown) {
			t.Errorf("a command that was not sent yet: %v, want its deadline and nothing unknown", gone)
		}
		w.commit("majority", 3*time.Second)
		w.sim.cut(nil)
		w.wantRoles(3, 0, 20*time.Second)
		w.same(10 * time.Second)
		for _, e := range w.leader().fsm.all() {
			if e.Data == "gone" {
				t.Error("the command whose caller left was committed")
			}
		}
	})
}

// forgotten is an answer that never comes.
type forgotten chan struct{}

func (f forgotten) Error() error { <-f; return nil }

func TestWaitingEndsWithRaftThoughItForgetsToAnswer(t *testing.T) {
	g, f := &group{gone: make(chan struct{})}, make(forgotten)
	defer close(f)
	time.AfterFunc(time.Millisecond, func() { close(g.gone) })
	if err := g.wait(context.Background(), f); !errors.Is(err, raft.ErrRaftShutdown) {
		t.Errorf("got %v", err)
	}
}
