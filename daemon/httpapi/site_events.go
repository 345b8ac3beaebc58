package httpapi

import (
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/daemon/httpapi/present"
	"vcn/daemon/notice"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

// noticeLife is how long a notice is listed.
const noticeLife = 7 * 24 * time.Hour

type EventsIn struct {
	WaitIn
	After uint64 `query:"after" doc:"only those after this index"`
	Last  int    `query:"last" minimum:"0" maximum:"1000" doc:"instead of after: so many of the latest"`
	Kind  string `query:"kind" maxLength:"60" doc:"with last: only those whose kind begins so, such as host or reservation.failed"`

	Host     string `query:"host" maxLength:"100" doc:"with last: only those of the host with this name"`
	Address  string `query:"address" maxLength:"45" doc:"with last: only those in which the frontend of a cluster gets this IP address"`
	Failures bool   `query:"failures" doc:"with last: only those that tell that something has failed, is lost, or has run full"`
	Notices  bool   `query:"notices" doc:"with last: only the notices of the last week for the person who asks, as in their mails. Reminders have the index 0"`
}

type reservationEventsIn struct {
	FindIn
	EventsIn
}

func (s *Server) reservationEvents(ctx context.Context, in *reservationEventsIn) (*oneOf[api.EventList], error) {
	r, err := ownedReservations.find(s.cfg.State.View(), callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	return s.eventPage(ctx, in.EventsIn, r.ID)
}

func (s *Server) events(ctx context.Context, in *EventsIn) (*oneOf[api.EventList], error) {
	return s.eventPage(ctx, *in, "")
}

// eventPage answers with the events after an index that the asker may see, and
// waits for the first one if there is none yet.
func (s *Server) eventPage(ctx context.Context, in EventsIn, reservation string) (*oneOf[api.EventList], error) {
	if in.Last > 0 || in.Kind != "" || in.Host != "" || in.Address != "" || in.Failures || in.Notices {
		return s.lastEvents(ctx, in, reservation)
	}
	wait, err := in.duration()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, max(wait, time.Millisecond))
	defer cancel()
	after := in.After
	for {
		v := s.cfg.State.View()
		rows := v.Events(after, eventsPage, reservation)
		full, last := len(rows) >= eventsPage, uint64(0)
		if full {
			last = rows[len(rows)-1].Index
		}
		sees := eventsSeenBy(v, callerOf(ctx))
		rows = slices.DeleteFunc(rows, func(e model.Event) bool { return !sees(&e) })
		page := api.EventList{Items: s.presenter(v).Events(rows), Index: max(v.Index(), after)}
		if full { // there may be more: ask again after the last one
			page.Index = last
		}
		if len(page.Items) > 0 || wait == 0 || (!full && ctx.Err() != nil) {
			return &oneOf[api.EventList]{at(v.Index()), page}, nil
		}
		after = page.Index
		if !full {
			resume := limit.Yield(ctx)
			s.cfg.State.WatchIndex(ctx, after) // if the time is up, the next round answers
			resume()
		}
	}
}

// lastEvents answers with the latest events that match and that the asker may see.
func (s *Server) lastEvents(ctx context.Context, in EventsIn, reservation string) (*oneOf[api.EventList], error) {
	switch {
	case in.Last == 0 && in.Kind == "":
		return nil, oneWrong("last", "", "a number from 1 to 1000, with host, address, failures or notices")
	case in.Last == 0:
		return nil, oneWrong("kind", in.Kind, "to be used with last")
	case in.After != 0:
		return nil, oneWrong("after", strconv.FormatUint(in.After, 10), "nothing with last")
	case in.Address != "" && !isIPv4(in.Address):
		return nil, oneWrong("address", in.Address, "an IPv4 address, such as 192.0.2.17")
	}
	v := s.cfg.State.View()
	sees := eventsSeenBy(v, callerOf(ctx))
	show := s.presenter(v)
	matches := func(e *model.Event) bool {
		return (reservation == "" || e.Reservation == reservation) && strings.HasPrefix(e.Kind, in.Kind) &&
			(in.Host == "" || show.HostName(e.Host) == in.Host) && (!in.Failures || api.IsFailure(e.Kind)) &&
			(in.Address == "" || givesAddress(e, in.Address)) && sees(e)
	}
	items := []api.Event{}
	if in.Notices {
		now := present.Now(v)
		for _, n := range notice.ForPerson(v, callerOf(ctx).Person, now.Add(-noticeLife), now) {
			if matches(&n.Event) {
				items = append(items, show.Event(n.Event, n.Text))
			}
		}
		items = items[max(len(items)-in.Last, 0):]
	} else {
		items = show.Events(v.LastEvents(in.Last, matches))
	}
	return &oneOf[api.EventList]{at(v.Index()), api.EventList{Items: items, Index: v.Index()}}, nil
}

func isIPv4(text string) bool {
	address, err := netip.ParseAddr(text)
	return err == nil && address.Is4()
}

// givesAddress reports whether an event says that a frontend gets an address.
func givesAddress(e *model.Event, address string) bool {
	if e.Kind != (event.ClusterProvisioning{}).Kind() {
		return false
	}
	args, _ := e.Data.Decode() // an event of an earlier release has none
	start, ok := args.(event.ClusterProvisioning)
	return ok && start.Address == address
}

// aboutPeople begins the kinds of the events that are about people.
var aboutPeople = []string{"accounts", "codes", "invitation", "links", "member"}

// eventsSeenBy returns the filter for events. An event belongs to the project that it names, or else to
// its reservation.
func eventsSeenBy(v *fsm.View, who caller.Caller) func(*model.Event) bool {
	filter := func(who caller.Caller) func(*model.Event) bool {
		reaches := reachesReservation(v, who)
		return func(e *model.Event) bool { return who.Reaches(e.Project) || reaches(e.Reservation) }
	}
	sees := filter(who)
	who.Action = caller.ReadPeople
	seesPeople := filter(who)
	return func(e *model.Event) bool {
		subject, _, _ := strings.Cut(e.Kind, ".")
		return sees(e) && (!slices.Contains(aboutPeople, subject) || seesPeople(e))
	}
}
