package api

import "time"

// Bounds of Policy.IdleAfter.
const (
	IdleAfterMin = 5 * time.Minute
	IdleAfterMax = year
)

// Idle describes a cluster without a login, a job or load.
type Idle struct {
	Since  time.Time `json:"since"`
	ParkAt time.Time `json:"parkAt,omitzero" doc:"once its owner is warned: when it is parked, unless somebody uses it or keeps it"`
}

func (c *checker) idleAfter(text string) {
	if d, err := ParseDuration(text); text != "" && (err != nil || d != 0 && (d < IdleAfterMin || d > IdleAfterMax)) {
		c.bad("idleAfter", text, "5m to 1y, such as 8h; or 0s: never")
	}
}
