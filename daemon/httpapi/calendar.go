package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/api/ical"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/internal/caller"
)

type calendarRoutes group[calendarControl]

type calendarControl interface {
	entryChecker
	Calendar(who caller.Caller, from, until time.Time, project string) (api.Calendar, error)
	BriefCalendar(from, until time.Time) (api.Calendar, error)
	Overview(who caller.Caller, q api.OverviewRequest) (api.Overview, error)
	CalendarSlots(who caller.Caller, from, until time.Time, project string) []api.CalendarSlot
	CreateFeed(ctx context.Context, who caller.Caller, req api.FeedRequest) (api.Feed, error)
	Policy() api.Policy
	SetPolicy(ctx context.Context, who caller.Caller, p api.Policy) error
}

const (
	// feedPast and feedAhead bound what a feed shows.
	feedPast  = 30 * 24 * time.Hour
	feedAhead = 366 * 24 * time.Hour
)

func (s calendarRoutes) registerCalendar() {
	add(s, operation("getCalendar", http.MethodGet, api.PathCalendar, "Who holds what, and what is free, over time",
		"Of reservations of other projects only times and amounts are shown. At most a year; by default the next seven days.", 200, caller.Read), s.calendar)
	add(s, operation("getOverview", http.MethodGet, api.PathOverview, "What is free over time, at a glance",
		"The calendar of all hosts in bounds: a row for each class of hosts, or for each host, in equal steps. It stays small where the calendar itself is large.", 200, caller.Read), s.overview)
	feed := operation("getFeed", http.MethodGet, api.PathFeed, "The slots as an iCalendar feed (RFC 5545)",
		"For calendar programs: with the key of a feed in the query, which shows its project's; or with a token as elsewhere. "+
			"From 30 days back to a year ahead. The key is good for nothing else, and no other token may be given so.", 200, caller.ReadFeed)
	feed.Security = []map[string][]string{{securityName: {}}, {securityFeedName: {}}}
	feed.Responses["200"].Content = map[string]*huma.MediaType{"text/calendar": {Schema: &huma.Schema{Type: huma.TypeString}}}
	add(s, feed, s.feed)
	addRequest(s, repeats(never, operation("createFeed", http.MethodPost, api.PathFeeds, "Make a feed's address",
		"It shows one project's times, names and states without a token, and nothing else. It is shown once; revoke it as a token.", 201, caller.CreateFeed)), s.createFeed)
	add(s, operation("listCatalogue", http.MethodGet, api.PathCatalogue, "The blueprints that the site offers", "", 200, caller.ReadSite), s.listCatalogue)
	add(s, operation("getPolicy", http.MethodGet, api.PathPolicy, "What the operator allows", "", 200, caller.ReadSite),
		func(context.Context, *nothing) (*oneOf[api.Policy], error) {
			return answerOf(s, s.control.Policy(), nil)
		})
	addBody[api.Policy](s, repeats(always, operation("setPolicy", http.MethodPut, api.PathPolicy, "Set what is allowed", "What is left out stays.", 200, caller.SetPolicy)), s.setPolicy)
}

// CalendarIn is what calendars have in common. It is exported, because parameters are only found in
// embedded structs that are.
type CalendarIn struct {
	From    string `query:"from" maxLength:"40" doc:"RFC 3339; default now"`
	Until   string `query:"until" maxLength:"40" doc:"RFC 3339; default a week after from"`
	Project string `query:"project" maxLength:"100" doc:"list only this project's slots"`
}

// times checks what may be asked, and returns from when until when.
func (in *CalendarIn) times(v *fsm.View, who caller.Caller) (from, until time.Time, err error) {
	if err = checkListedProject(v, who, in.Project); err != nil {
		return from, until, err
	}
	if from, err = timeOf("from", in.From); err != nil {
		return from, until, err
	}
	until, err = timeOf("until", in.Until)
	return from, until, err
}

type getCalendarIn struct {
	CalendarIn
	Brief bool `query:"brief" doc:"only what each host has: leave spans, free and slots empty"`
}

func (s calendarRoutes) calendar(ctx context.Context, in *getCalendarIn) (*oneOf[api.Calendar], error) {
	who, index := callerOf(ctx), s.cfg.State.View().Index() // read first: what follows is of this state or a later one
	from, until, err := in.times(s.cfg.State.View(), who)
	if err != nil {
		return nil, err
	}
	if in.Brief {
		c, err := s.control.BriefCalendar(from, until)
		return &oneOf[api.Calendar]{at(index), c}, err
	}
	c, err := s.control.Calendar(who, from, until, in.Project)
	return &oneOf[api.Calendar]{at(index), c}, err
}

func (s calendarRoutes) listCatalogue(context.Context, *nothing) (*listOf[api.CatalogueEntry], error) {
	entries, _ := s.catalogue(s.control)
	return listAt(s.cfg.State.View().Index(), entries), nil
}

type overviewIn struct {
	CalendarIn
	By    string `query:"by" enum:"class,host" default:"class" doc:"what a row is"`
	Steps int    `query:"steps" minimum:"1" maximum:"400" default:"100" doc:"how many equal steps"`
	Skip  int    `query:"skip" minimum:"0" doc:"by=host: leave out the first ones; an answer has at most 50"`
	Slots int    `query:"slots" minimum:"0" maximum:"1000" default:"200" doc:"at most so many reservations, those that take most of the time"`
	Past  bool   `query:"past" doc:"the rows count what has run in the last 30 days, instead of what is booked. Nodes count as they were last"`
	Load  bool   `query:"load" doc:"the rows show the load instead of what can be booked: they also count cordoned and dead hosts, and a maintenance uses nothing"`

	Changeable bool `query:"changeable" doc:"also say which of the slots the caller may change"`
}

func (s calendarRoutes) overview(ctx context.Context, in *overviewIn) (*oneOf[api.Overview], error) {
	who, index := callerOf(ctx), s.cfg.State.View().Index() // read first: what follows is of this state or a later one
	from, until, err := in.times(s.cfg.State.View(), who)
	if err != nil {
		return nil, err
	}
	o, err := s.control.Overview(who, api.OverviewRequest{From: from, Until: until, Project: in.Project, By: in.By, Steps: in.Steps, Skip: in.Skip, Slots: in.Slots, Past: in.Past, Load: in.Load})
	if in.Changeable {
		o.Changeable = changeableSlots(s.cfg.State.View(), who, o.Slots)
	}
	return &oneOf[api.Overview]{at(index), o}, err
}

// changeableSlots returns the ids of those slots whose reservations a caller may change.
func changeableSlots(v *fsm.View, who caller.Caller, slots []api.CalendarSlot) (ids []string) {
	for _, slot := range slots {
		if r, ok := v.Reservation(slot.ID); ok && rights.OnCluster(v, who, &r).Change {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// calendarYearMax is the last whole year that nanoseconds since 1970 can hold, by
// which bookings are kept. Later times would be taken for some of long ago.
const calendarYearMax = 2261

func timeOf(field, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := api.ParseTime(text)
	switch {
	case err != nil:
		return t, oneWrong(field, text, "a time with a zone, such as 2030-12-01T09:00Z")
	case t.UTC().Year() > calendarYearMax:
		return t, oneWrong(field, text, fmt.Sprintf("a year up to %d", calendarYearMax))
	}
	return t, nil
}

// feedIn has no bounds of lengths: what is refused for its length is repeated in
// the refusal, and the key is a secret. The guard reads the key.
type feedIn struct {
	Key     string `query:"feed" doc:"a feed's key"`
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
}

type feedOut struct {
	Indexed
	Type  string `header:"Content-Type"`
	Cache string `header:"Cache-Control" doc:"private: no proxy is to keep it"`
	Body  func(huma.Context)
}

func (s calendarRoutes) feed(ctx context.Context, in *feedIn) (*feedOut, error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	if err := checkListedProject(v, who, in.Project); err != nil {
		return nil, err
	}
	name := "vcn"
	if of := cmp.Or(who.Project, in.Project); of != "" {
		name += ": " + of
	}
	cal := ical.Calendar{Name: name, Stamp: v.Clock(), Slots: s.control.CalendarSlots(who, v.Clock().Add(-feedPast), v.Clock().Add(feedAhead), in.Project)}
	return &feedOut{Indexed: at(v.Index()), Type: ical.ContentType, Cache: "private, max-age=60", Body: func(c huma.Context) {
		_ = ical.Write(c.BodyWriter(), cal) // it fails only if the client has gone
	}}, nil
}

func (s calendarRoutes) createFeed(ctx context.Context, _ *BodyIn, req api.FeedRequest) (*oneOf[api.Feed], error) {
	who := callerOf(ctx)
	if err := checkOwner(who, req.Project); err != nil {
		return nil, err
	}
	f, err := s.control.CreateFeed(ctx, who, req)
	return answerOf(s, f, err)
}

// setPolicy reads the policy and writes all of it, under the lock of checkRevision.
func (s calendarRoutes) setPolicy(ctx context.Context, in *BodyIn) (*oneOf[api.Policy], error) {
	p := s.control.Policy()
	if err := in.read(ctx, &p); err != nil {
		return nil, err
	}
	if err := s.control.SetPolicy(ctx, callerOf(ctx), p); err != nil {
		return nil, err
	}
	return answerOf(s, s.control.Policy(), nil)
}
