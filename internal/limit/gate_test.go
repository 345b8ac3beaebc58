package limit

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAGateBoundsCallersGroupsAndAll(t *testing.T) {
	g := NewGate(Bounds{Caller: 2, Group: 3, Total: 4})
	var releases []func()
	for i, step := range []struct {
		share Share
		n     int64
		want  error
	}{
		{Share{Group: "a", Caller: "ann"}, 2, nil},
		{Share{Group: "a", Caller: "ann"}, 1, ErrCaller},
		{Share{Group: "a", Caller: "bob"}, 2, ErrGroup},
		{Share{Group: "a", Caller: "bob"}, 1, nil},
		{Share{Group: "b", Caller: "ann"}, 2, ErrTotal},
		{Share{Group: "b", Caller: "ann"}, 1, nil},
		{Share{Group: "c", Reserved: true}, 2, nil},
		{Share{Group: "c", Reserved: true}, 1, ErrCaller},
	} {
		release, err := g.TryAcquire(step.share, step.n)
		if !errors.Is(err, step.want) {
			t.Fatalf("step %d: %v, want %v", i, err, step.want)
		}
		if err == nil {
			releases = append(releases, release)
		}
	}
	for _, release := range releases {
		release()
	}
	if len(g.levels) != 0 {
		t.Errorf("a gate of which nothing is held keeps %d semaphores", len(g.levels))
	}
}

func TestALongQueueDoesNotDelayAnotherCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, served := NewGate(Bounds{Caller: 1, Group: 1, Total: 1}), make(chan string, 11)
		for _, who := range append(slices.Repeat([]string{"many"}, 10), "one") {
			go func() {
				release, _ := g.Acquire(t.Context(), Share{Group: who}, 1)
				time.Sleep(time.Second)
				served <- who
				release()
			}()
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		if first, second := <-served, <-served; second != "one" {
			t.Errorf("served first: %s and %s, want the single request as the second", first, second)
		}
	})
}

func TestASlotIsFreeWhileItsRequestYields(t *testing.T) {
	g := NewGate(Bounds{Caller: 1, Group: 1, Total: 1})
	wantFree := func(when string, want bool) {
		t.Helper()
		release, err := g.TryAcquire(Share{}, 1)
		if err == nil {
			release()
		}
		if free := err == nil; free != want {
			t.Errorf("%s: free is %v, want %v", when, free, want)
		}
	}
	slot, _ := g.Enter(t.Context(), Share{})
	ctx, cancel := context.WithCancel(WithSlot(t.Context(), slot))
	wantFree("after Enter", false)
	first, second := Yield(ctx), Yield(ctx)
	first()
	wantFree("while one of two goroutines waits", true)
	cancel()
	second()
	wantFree("after both have resumed", false)
	late := Yield(ctx)
	slot.End()
	late()
	wantFree("after a goroutine that outlives the request has resumed", true)
}
