package notice

import (
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Some events are followed at once by a sequel: an event with the same cause that says the same and more. Owners get
// a mail only about the sequel.
const (
	// drainFollows is how soon the leader drains a host whose maintenance is near when it is planned.
	drainFollows = 10 * time.Second
	// deadlineFollows is how soon the leader adds a deadline to the loss of a volume. It lists the backups first.
	deadlineFollows = 40 * time.Second
	// sequelSearchMax bounds the events among which a sequel is looked for.
	sequelSearchMax = 1000
)

// argumentsOf returns the arguments of an event if it has the type E. An event from before log format 10 has none.
func argumentsOf[E event.Event](e model.Event) (args E, ok bool) {
	if decoded, err := e.Data.Decode(); err == nil {
		args, ok = decoded.(E)
	}
	return args, ok
}

// sequelRule returns how soon a sequel may follow an event, and a function that recognizes it. The time is 0 if there can be none.
func sequelRule(e model.Event) (within time.Duration, isSequel func(model.Event) bool) {
	switch e.Kind {
	case event.HostMaintenanceAnnounced{}.Kind():
		if planned, ok := argumentsOf[event.HostMaintenanceAnnounced](e); ok {
			return drainFollows, func(next model.Event) bool {
				evicted, ok := argumentsOf[event.NodesEvicted](next)
				return ok && next.Host == e.Host && evicted.Maintenance.End.Equal(planned.End)
			}
		}
	case event.VolumeLostWithHost{}.Kind():
		if lost, ok := argumentsOf[event.VolumeLostWithHost](e); ok && lost.Step == event.LossChoose {
			return deadlineFollows, func(next model.Event) bool {
				again, ok := argumentsOf[event.VolumeLostWithHost](next)
				return ok && again.Again && next.Project == e.Project && again.Disk == lost.Disk
			}
		}
	}
	return 0, nil
}

// sequelOf returns the sequel of an event, if the state has one.
func sequelOf(v *fsm.View, e model.Event) (model.Event, bool) {
	if within, isSequel := sequelRule(e); within > 0 {
		for _, next := range v.Events(e.Index, sequelSearchMax, e.Reservation) {
			if next.Time.Sub(e.Time) < within && next.Reservation == e.Reservation && isSequel(next) {
				return next, true
			}
		}
	}
	return model.Event{}, false
}

// AwaitsSequel reports whether the mails about some events have to wait, because a sequel may still come. Only the first
// event that lacks its sequel counts, so that later ones cannot prolong the wait.
func AwaitsSequel(v *fsm.View, events []model.Event, now time.Time) bool {
	for _, e := range events {
		within, _ := sequelRule(e)
		if _, found := sequelOf(v, e); within > 0 && !found {
			return now.Sub(e.Time).Abs() < within
		}
	}
	return false
}

// isSuperseded reports whether owners are told of the event's sequel instead.
func (n *Notice) isSuperseded() bool {
	_, found := sequelOf(n.v, n.Event)
	return found
}

// firstNewsOfLoss returns the text of a sequel that tells owners of a loss for the first time, and so must not say "still".
func (n *Notice) firstNewsOfLoss() (api.Text, bool) {
	lost, ok := argumentsOf[event.VolumeLostWithHost](n.Event)
	if !ok || !lost.Again {
		return nil, false
	}
	superseded := n.v.LastEvents(1, func(e *model.Event) bool {
		if e.Index >= n.Index || n.Time.Sub(e.Time) >= deadlineFollows {
			return false
		}
		sequel, found := sequelOf(n.v, *e)
		return found && sequel.Index == n.Index && sequel.Sub == n.Sub
	})
	lost.Again = false
	return lost.Text(), len(superseded) > 0
}
