package agent

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/hostops"
)

func TestMetersAreReadOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		time.Sleep(time.Until(time.Now().Truncate(api.LoadStep).Add(api.LoadStep + 2*meterKept))) // between two samples
		before := r.calls("Meters.")
		r.host.Use("res-1", "frontend", func(m *hostops.Meter) { m.Disk.ReadBytes = 4096 })
		// A machine that no assignment names belongs to no cluster.
		if err := r.host.Domains().Ensure(t.Context(), hostops.DomainSpec{Reservation: "res-9", Node: "compute-0", Generation: 1, CPUs: 1, MemoryBytes: 1 << 29}); err != nil {
			t.Fatal(err)
		}
		for range 20 {
			all, err := r.agent.Meters(t.Context())
			if err != nil || len(all) != 1 || all[0].Cluster != "c" || all[0].Project != "p" || all[0].Node != "frontend" || all[0].Disk.ReadBytes != 4096 {
				t.Fatalf("%+v, %v", all, err)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if n := r.calls("Meters.") - before; n != 2 {
			t.Errorf("within two seconds meters were read %d times, want 2", n)
		}
	})
}

func TestAHypervisorThatHangsHoldsUpReadersForSecondsOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		time.Sleep(time.Until(time.Now().Truncate(api.LoadStep).Add(api.LoadStep + 2*meterKept))) // between two samples
		r.host.Hang("Meters.Meters", 2)
		hasty, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := r.agent.Meters(hasty); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a hasty reader gets %v", err)
		}
		began := time.Now()
		if all, err := r.agent.Meters(t.Context()); err == nil || time.Since(began) > meterTimeMax {
			t.Errorf("after %v: %+v, %v", time.Since(began), all, err)
		}
		time.Sleep(2 * meterKept)
		if all, err := r.agent.Meters(t.Context()); err != nil || len(all) != 1 {
			t.Errorf("it answers again: %+v, %v", all, err)
		}
	})
}
