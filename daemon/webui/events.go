package webui

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// allFailures is the choice among eventKinds that is no beginning of a kind.
const allFailures = "failures"

// eventKinds are the beginnings of kinds that the page offers as a filter.
var eventKinds = []choice{
	{"", "Everything"}, {allFailures, "Failures"}, {"reservation", "Clusters"}, {"node", "Nodes"}, {"volume", "Volumes"}, {"host", "Hosts"},
	{"image", "Images"}, {"roll", "Rolls"}, {"member", "Members"}, {"token", "Tokens"}, {"policy", "Policy"},
}

// choice is an option of a list to choose from.
type choice struct{ Value, Text string }

type eventsBody struct {
	Events  []api.Event
	Kinds   []choice
	Kind    string
	Of      string // a reservation's name or id
	On      string // a host's name
	Last    int
	Command string
}

const (
	eventsShown    = 100
	eventsShownMax = 1000
)

func eventsData(r *http.Request, v *visit) (_ any, err error) {
	q := r.URL.Query()
	b := eventsBody{Kinds: eventKinds, Kind: q.Get("kind"), Of: q.Get("of"), On: q.Get("on"), Last: eventsShown}
	if n, err := strconv.Atoi(q.Get("last")); err == nil {
		b.Last = min(max(n, 1), eventsShownMax)
	}
	only := client.EventFilter{Last: b.Last, Reservation: b.Of, Host: b.On, Failures: b.Kind == allFailures}
	words := []string{"vcnctl", "events"}
	if b.Of != "" {
		words = append(words, b.Of)
	}
	words = append(words, "--last", strconv.Itoa(b.Last))
	if only.Failures {
		words = append(words, "--failures")
	} else if only.Kind = b.Kind; b.Kind != "" {
		words = append(words, "--kind", b.Kind)
	}
	if b.On != "" {
		words = append(words, "--on", b.On)
	}
	b.Command = command(words...)
	b.Events, err = latestEvents(r.Context(), v, only)
	return b, err
}

// latestEvents returns events, the latest first.
func latestEvents(ctx context.Context, v *visit, only client.EventFilter) ([]api.Event, error) {
	list, err := v.FindEvents(ctx, only)
	slices.Reverse(list.Items)
	return list.Items, err
}

// eventSubjects are the pages' words for the first words of kinds.
var eventSubjects = map[string]string{"reservation": "cluster", "cluster": "site", "ca": "keys"}

// kindWords says the kind of an event: reservation.ends_soon is "Cluster ends soon".
func kindWords(kind string) string {
	if kind == "node.volume" {
		return "Node gets its disk"
	}
	subject, rest, _ := strings.Cut(kind, ".")
	if word, ok := eventSubjects[subject]; ok {
		subject = word
	}
	return wording.Capital(strings.TrimSpace(subject + " " + strings.NewReplacer(".", ": ", "_", " ").Replace(rest)))
}

// eventList is what the template "event-list" takes.
type eventList struct {
	view
	Events []api.Event
}

// EventList returns events together with the page that shows them.
func (v view) EventList(events []api.Event) eventList { return eventList{v, events} }

// Failure reports whether an event tells of one.
func (eventList) Failure(e api.Event) bool { return api.IsFailure(e.Kind) }

// Kind says the kind of an event.
func (eventList) Kind(e api.Event) string { return kindWords(e.Kind) }

// Text returns the first line of an event's message as the page writes it. Further lines are a build's log.
func (l eventList) Text(e api.Event) string {
	line, _, _ := strings.Cut(l.Reader().Event(e), "\n")
	return line
}
