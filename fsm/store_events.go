package fsm

import (
	"vcn/api/event"
	"vcn/fsm/model"
)

// emit records an event about a reservation, a host, both or neither.
func (t *tx) emit(reservation, host string, e event.Event) {
	t.emitAbout(model.Event{Reservation: reservation, Host: host}, e)
}

// emitLater reserves the next place among the entry's events for an event about a reservation. The caller must call the
// returned function once, when the event's arguments are known.
func (t *tx) emitLater(reservation string) func(event.Event) {
	reserved := t.sub
	t.sub++
	return func(e event.Event) {
		next := t.sub
		t.sub = reserved
		t.emit(reservation, "", e)
		t.sub = next
	}
}

// emitForProject records an event that belongs to a project and to no reservation.
func (t *tx) emitForProject(project string, e event.Event) {
	t.emitAbout(model.Event{Project: project}, e)
}

// emitForPerson records an event of the site that is about a person.
func (t *tx) emitForPerson(person string, e event.Event) {
	t.emitAbout(model.Event{Person: person}, e)
}

// emitAbout records an event. The fields of subject say what it is about.
func (t *tx) emitAbout(subject model.Event, e event.Event) { t.storeEvent(subject.With(e)) }

// storeEvent gives an event its place in the log, and deletes the oldest events beyond the limit. Before format 10 an
// event is stored as text, because hosts of the previous release may get this state in a snapshot.
func (t *tx) storeEvent(e model.Event) {
	e.Index, e.Sub, e.Time, e.By = t.index, t.sub, t.now, t.requester
	if !t.has(EventFacts) {
		e.StoredText, e.Data, e.By, e.Volume = e.Message(), event.Data{}, "", model.EventVolume{}
	}
	t.put(tabEvents, &e)
	t.sub++
	t.state.Events++
	for t.state.Events > t.eventsMax {
		for e := range from[model.Event](t.reader, tabEvents, "id", key(uint64(0))) {
			t.del(tabEvents, e)
			break
		}
		t.state.Events--
	}
}

// actorOf returns the name of whoever made a request, within the bounds of the state.
func actorOf(name string) event.Actor { return event.Actor(clip(name)) }
