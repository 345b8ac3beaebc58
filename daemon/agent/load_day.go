package agent

import (
	"time"

	"vcn/api"
)

// DayOfLoad is LoadHistory for the last day. Callers must not change it.
func (a *Agent) DayOfLoad(reservation string) api.LoadHistory {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.loadDays[reservation]
}

// recordDay adds new samples to the averages of their step. A cluster's day stays after its nodes have left this
// host, because autoscaling removes the workers of last night's job. The caller holds a.mu.
func (a *Agent) recordDay(at time.Time, fresh map[string]api.LoadHistory) {
	end := at.Add(api.LoadDayStep - time.Nanosecond).Truncate(api.LoadDayStep)
	days := map[string]api.LoadHistory{}
	for id, h := range a.loadDays {
		if kept := h.Within(end, api.LoadDayKept); len(kept.Frontend)+len(kept.Workers) > 0 {
			days[id] = kept
		}
	}
	for id, h := range fresh {
		days[id] = api.LoadHistory{Frontend: addToStep(days[id].Frontend, h.Frontend, end), Workers: addToStep(days[id].Workers, h.Workers, end)}
	}
	a.loadDays = days
}

// addToStep adds samples to the step that ends at end. The step gets the largest size and the average use.
func addToStep(day, samples []api.LoadSample, end time.Time) []api.LoadSample {
	const weight = float64(api.LoadStep) / float64(api.LoadDayStep)
	for _, s := range samples {
		if len(day) == 0 || day[len(day)-1].Time.Before(end) {
			day = append(day, api.LoadSample{Time: end})
		}
		step := &day[len(day)-1]
		step.CPUs, step.MemoryBytes = max(step.CPUs, s.CPUs), max(step.MemoryBytes, s.MemoryBytes)
		step.MemoryUsedBytes = max(step.MemoryUsedBytes, s.MemoryUsedBytes)
		step.BusyCPUs += weight * s.BusyCPUs
		step.DiskBytes += weight * s.DiskBytes
		step.NetworkBytes += weight * s.NetworkBytes
	}
	return day
}
