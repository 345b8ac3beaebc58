package lack

import "time"

const (
	// grace is how long vcn has to move a booking to other hosts. It begins to move five minutes after a host has died.
	grace = 10 * time.Minute
	// A booking whose provisioning is less than urgentWithin away gets only graceUrgent.
	urgentWithin = time.Hour
	graceUrgent  = 20 * time.Second
)

// Alarm returns when people are told of a lack that began at since. provision is when the booking's provisioning begins.
func Alarm(since, provision time.Time) time.Time {
	if provision.Sub(since) < urgentWithin {
		return since.Add(graceUrgent)
	}
	return since.Add(grace)
}
