package agent

import (
	"math"
	"testing"
	"time"

	"vcn/api"
)

func TestTheLoadOfWorkersThatHaveLeftStaysForADay(t *testing.T) {
	a, midnight := new(Agent), time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for since := api.LoadStep; since <= 15*time.Minute; since += api.LoadStep {
		a.recordDay(midnight.Add(since), map[string]api.LoadHistory{"lab": {Workers: []api.LoadSample{{CPUs: 4, BusyCPUs: 4}}}})
	}
	a.recordDay(midnight.Add(23*time.Hour), nil)
	if day := a.DayOfLoad("lab").Workers; len(day) != 2 || math.Round(day[0].CPUPercent()) != 100 || math.Round(day[1].CPUPercent()) != 50 {
		t.Errorf("15 busy minutes are %+v", day)
	}
	a.recordDay(midnight.Add(25*time.Hour), nil)
	if len(a.loadDays) > 0 {
		t.Errorf("after a day the host keeps %v", a.loadDays)
	}
}
