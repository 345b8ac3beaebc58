package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestTheLoadOfTheLastHalfHourIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		time.Sleep(time.Until(time.Now().Truncate(api.LoadStep).Add(time.Hour + time.Second)))
		r.host.Use("res-1", "frontend", func(m *hostops.Meter) {
			m.CPUTime, m.Disk.WrittenBytes, m.Network.SentBytes, m.MemoryUsedBytes = 15*time.Second, 3000, 600, 1<<60
		})
		time.Sleep(api.LoadStep)
		h := r.agent.LoadHistory("res-1")
		if len(h.Frontend) != int(api.LoadKept/api.LoadStep) || len(h.Workers) != 0 {
			t.Fatalf("there are %d samples of the frontend, and %d of workers", len(h.Frontend), len(h.Workers))
		}
		if s := h.Frontend[len(h.Frontend)-1]; !s.Time.Equal(time.Now().Truncate(api.LoadStep)) || s.BusyCPUs != 0.51 || s.DiskBytes != 100 || s.NetworkBytes != 20 || s.MemoryPercent() != 100 {
			t.Errorf("the last sample is %+v", s)
		}
		r.host.Hang("Meters.Meters", 1)
		time.Sleep(3 * api.LoadStep)
		h = r.agent.LoadHistory("res-1")
		if n := len(h.Frontend); h.Frontend[n-1].Time.Sub(h.Frontend[n-2].Time) != 3*api.LoadStep {
			t.Errorf("a reading that failed leaves no gap: %+v", h.Frontend[n-2:])
		}
	})
}

func TestAHostWithoutNodesReadsNoMeters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		time.Sleep(time.Hour)
		if n := r.calls("Meters."); n != 0 {
			t.Errorf("meters were read %d times", n)
		}
	})
}
