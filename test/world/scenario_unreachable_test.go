package world

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// passAllOf lets the site run without people for d, however much its hosts try in vain.
func (s *scenario) passAllOf(d time.Duration) {
	for until := time.Now().Add(d); time.Now().Before(until); s.stopIfFailed() {
		s.passDays(time.Until(until))
	}
}

// switchOffAll cuts the power of hosts, and returns a function that brings them back.
func (s *scenario) switchOffAll(hosts ...*host) (switchOn func()) {
	var ends []func()
	for _, h := range hosts {
		ends = append(ends, s.inflict("power", h))
	}
	return func() {
		for _, end := range ends {
			end()
		}
	}
}

func TestHomesThatNobodyCanReachAreKeptForSevenDaysFromTheReturn_NoRace(t *testing.T) {
	for name, lost := range map[string]func(*scenario) []*host{
		"their store":  func(s *scenario) []*host { return []*host{s.storeOf(s.homes())} },
		"all gateways": func(s *scenario) []*host { return s.hosts[1:3] },
	} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.sendMails()
				spec := mailedLab("lab")
				spec.Slot.For = "2d"
				s.startCluster(spec)
				homes := s.homes()
				store := s.storeOf(homes)
				switchOn := s.switchOffAll(lost(s)...)
				s.passAllOf(12 * oneDay)
				switchOn()
				s.passAllOf(7*oneDay - time.Hour)
				s.wantState(api.StateParked)
				s.require(store.holds(homes), "the homes are gone")
				s.wantMails(1, "keeps its disks at least until")
				s.passAllOf(oneDay + 2*time.Hour)
				s.wantState(api.StateEnded)
			})
		})
	}
}

func TestVolumeThatNobodyCanReachIsKeptForSevenDaysFromTheReturn(t *testing.T) {
	for name, away := range map[string]time.Duration{"across its expiry": 12 * oneDay, "until just before its expiry": 3*oneDay - 3*time.Hour} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				id := s.createVolume(api.VolumeRequest{Name: "results", Project: "studio", Size: api.GiB, For: "3d"})
				s.startCluster(labWith("results"))
				s.releaseCluster()
				store := s.storeOf(id)
				switchOn := s.switchOffAll(store)
				s.passAllOf(away)
				switchOn()
				s.passAllOf(7*oneDay - 2*time.Hour)
				s.wantFilesKept(id)
				record, _ := s.log.view.Host(store.id)
				told := s.log.view.LastEvents(100, func(e *model.Event) bool {
					return strings.Contains(e.Message(), "postponed, because host "+record.Name+" was out of service")
				})
				s.require(len(told) == 1, "its owner is told of the cause %d times", len(told))
				s.passAllOf(oneDay + 3*time.Hour)
				s.require(!store.holds(id), "the volume never expires")
			})
		})
	}
}

func TestShortAbsenceOfAStoreKeepsOnlyWhatExpiresInIt(t *testing.T) {
	for name, c := range map[string]struct {
		beforeEnd time.Duration
		want      api.State
	}{
		"across the end": {10 * time.Minute, api.StateParked},
		"before the end": {time.Hour, api.StateEnded},
	} {
		t.Run(name, func(t *testing.T) {
			playScenario(t, func(s *scenario) {
				s.startCluster(labWith())
				s.run(time.Until(s.cluster().End) - c.beforeEnd)
				switchOn := s.switchOffAll(s.storeOf(s.homes()))
				s.run(20 * time.Minute)
				switchOn()
				s.run(2 * time.Hour)
				s.wantState(c.want)
			})
		})
	}
}

func TestAbsenceOfAnotherHostKeepsNothing(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		spare := s.hosts[1]
		if spare == s.gateway() {
			spare = s.hosts[2]
		}
		s.switchOffAll(spare)
		s.passAllOf(oneDay)
		s.wantState(api.StateEnded)
	})
}
