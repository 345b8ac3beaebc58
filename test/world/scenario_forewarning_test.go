package world

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// Few random worlds last until a parking ends or a volume expires.
func TestDeletionsByTimeAreAnnouncedBefore(t *testing.T) {
	cluster := func(atEnd *api.AtEnd) func(*scenario) {
		return func(s *scenario) {
			spec := labWith()
			spec.Slot.For, spec.AtEnd = "2h", atEnd
			s.startCluster(spec)
		}
	}
	for name, begin := range map[string]func(*scenario){
		"end of a slot":    cluster(nil),
		"end of a parking": cluster(&api.AtEnd{Action: api.EndPark, ParkFor: "2d"}),
		"expiry": func(s *scenario) {
			s.createVolume(api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB, For: "2d"})
		},
	} {
		for variant, unwarned := range map[string]bool{"warned": false, "unwarned": true} {
			t.Run(name+"/"+variant, func(t *testing.T) {
				playScenario(t, func(s *scenario) {
					s.tamper.unwarned = unwarned
					s.sendMails()
					begin(s)
					s.passDays(2*oneDay + 3*time.Hour)
					if unwarned {
						failure := s.failure
						s.failure = ""
						s.require(strings.Contains(failure, "no person was warned"), "without warnings the world's failure is %q", failure)
					}
				})
			})
		}
	}
}
