package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

type bookingRoutes group[bookingControl]

// bookingControl books and releases reservations, also by offers.
type bookingControl interface {
	ReleaseAndPurge(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error)
	Reserve(ctx context.Context, who caller.Caller, spec api.Spec) (*model.Reservation, error)
	DryRun(ctx context.Context, who caller.Caller, spec api.Spec) (api.Plan, error)
	Release(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error)
	ReserveWait(ctx context.Context, who caller.Caller, spec api.Spec, waitFor string) (*model.Reservation, error)
	ReserveSeries(ctx context.Context, who caller.Caller, spec api.Spec, partial, dryRun bool) (api.SeriesResult, *model.Series, error)
	Offers(ctx context.Context, who caller.Caller, req api.OfferRequest) (api.OfferList, error)
	Offer(id string) (api.Offer, error)
	HeldOffers(who caller.Caller) []api.Offer
	ReleaseOffer(ctx context.Context, who caller.Caller, id string) error
	TakeOffer(ctx context.Context, who caller.Caller, id, name string) (*model.Reservation, error)
}

const (
	// eventsPage is how many events one answer holds, but for those of the
	// last index, which stay together.
	eventsPage = 1000
)

func (s bookingRoutes) registerReservations() {
	one := api.PathReservations + "/{id}"
	byName := []int{http.StatusNotFound, http.StatusConflict} // none of that name, or several
	add(s, operation("listReservations", http.MethodGet, api.PathReservations, "The reservations there are",
		"A project's token sees its own project's.", 200, caller.Read), s.listReservations)
	reserve := repeats(withKey, operation("reserve", http.MethodPost, api.PathReservations, "Reserve a cluster",
		"All of it is booked, or nothing. With dryRun=true the answer is 200 and a Plan (of a series, or with each: a SeriesResult), and nothing is booked. "+
			"With an Idempotency-Key, repeating the same request answers with the same reservation. "+
			"A held offer is taken with offer=ID and no body; of an offer of two slots the first reservation is answered.", 201, caller.Book, http.StatusNotFound))
	reserve.Responses = map[string]*huma.Response{
		"200": jsonAnswer(s, "With dryRun=true: what would be booked", reflect.TypeFor[api.Plan](), reflect.TypeFor[api.SeriesResult]()),
		"201": jsonAnswer(s, "Of a specification with slot.repeat or each: a SeriesResult", reflect.TypeFor[api.Reservation](), reflect.TypeFor[api.SeriesResult]()),
	}
	addBody[api.Spec](s, reserve, s.reserve).Required = false
	add(s, operation("getReservation", http.MethodGet, one, "One reservation, by id or name",
		"With index, the answer waits until the reservation has changed after that index (X-Vcn-Index of the last answer), or wait has passed.", 200, caller.Read, byName...), s.getReservation)
	add(s, repeats(always, operation("release", http.MethodDelete, one, "End a reservation now",
		"In whatever state it is. The disks of its nodes are deleted, and its homes become a deleted volume. Repeating it changes nothing.", 202, caller.Release, byName...)), s.release)
	add(s, operation("listReservationEvents", http.MethodGet, one+"/events", "What happened to a reservation", "", 200, caller.Read, byName...), s.reservationEvents)
	add(s, operation("listEvents", http.MethodGet, api.PathEvents, "What happened",
		"A project's token sees what happened to its own reservations.", 200, caller.Read), s.events)
}

type reserveIn struct {
	DryRun  bool   `query:"dryRun" doc:"only say what would be booked"`
	Offer   string `query:"offer" maxLength:"100" doc:"take this held offer; then there is no body"`
	Name    string `query:"name" maxLength:"40" doc:"with offer: another name than was asked with"`
	WaitFor string `query:"waitFor" maxLength:"20" doc:"if it does not fit, wait for it: book it as soon as it does, to start at the latest so long after its earliest start (7d)"`
	Partial bool   `query:"partial" doc:"of a series, or with each: book what fits"`
	Key     string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	BodyIn
}

// Warned is part of an answer that may have a warning.
type Warned struct {
	Warning string `header:"X-Vcn-Warning" doc:"for people: what was done otherwise than it was asked for"`
}

// warnOfAccounts says which accounts of a reservation have other names than were asked for.
func (s *Server) warnOfAccounts(r *model.Reservation, asked []api.User) Warned {
	return Warned{s.cfg.State.View().AccountWarning(r, asked)}
}

// warnOfShutdowns adds the shutdowns of the site that would interrupt some slots.
func (w *Warned) warnOfShutdowns(v *fsm.View, slots ...fsm.Slot) {
	w.addWarning(v.ShutdownWarning(slots...))
}

// warnOfNAT says that a cluster behind NAT gets neither the open ports nor the public address that it asks for.
func (w *Warned) warnOfNAT(v *fsm.View, r *model.Reservation) {
	if (len(r.Spec.Expose) > 0 || r.Spec.KeepAddress) && present.IsBehindNAT(v, r) {
		w.addWarning(r.Name + " is behind NAT, so it has no public address and nobody outside reaches its open ports")
	}
}

func (w *Warned) addWarning(text string) {
	if w.Warning != "" && text != "" {
		w.Warning += "; "
	}
	w.Warning += text
}

type reserveOut struct {
	Status int
	Indexed
	Location string `header:"Location"`
	Warned
	Body any
}

func (s bookingRoutes) reserve(ctx context.Context, in *reserveIn) (*reserveOut, error) {
	who := callerOf(ctx)
	if in.Offer != "" {
		return s.takeOffer(ctx, in)
	}
	if err := in.check(); err != nil {
		return nil, err
	}
	spec, err := api.ReadSpec(bytes.NewReader(in.RawBody))
	if err != nil {
		return nil, err
	}
	if err := s.checkMaker(who, spec.Project); err != nil {
		return nil, err
	}
	if spec.Several() {
		return s.reserveSeries(ctx, in, spec)
	}
	if in.Partial {
		return nil, oneUnusable("partial", "true", "it is for a series, or for a cluster for each person")
	}
	if in.DryRun {
		plan, err := s.control.DryRun(ctx, who, spec)
		s.refusedDryRuns.note(who, spec, err)
		plan.Warn(s.condaWarning(plan.Rolls))
		return &reserveOut{Status: http.StatusOK, Indexed: at(s.cfg.State.View().Index()), Body: plan}, err
	}
	var r *model.Reservation
	if in.WaitFor != "" {
		r, err = s.control.ReserveWait(ctx, who.WithKey(in.Key), spec, in.WaitFor)
	} else {
		r, err = s.control.Reserve(ctx, who.WithKey(in.Key), spec)
	}
	return s.created(ctx, r, spec.Users, err)
}

// check refuses parameters that mean nothing beside each other, rather than
// leave them out silently.
func (in *reserveIn) check() error {
	switch {
	case in.Name != "":
		return oneWrong("name", in.Name, "nothing without offer: the name is in the specification")
	case in.WaitFor != "" && in.DryRun:
		return oneUnusable("waitFor", in.WaitFor, "a dry run cannot tell whether and when something comes free")
	}
	return nil
}

// oneWrong says that one field is wrong.
func oneWrong(field, value, want string) error {
	return api.Invalid("one field is wrong", []api.FieldError{{Field: field, Value: value, Want: want}})
}

// oneUnusable refuses a request because of a field that has to be left out.
func oneUnusable(field, value, because string) error {
	return api.Invalid("one field is wrong", []api.FieldError{api.UnusableField(field, value, api.Words(because))})
}

func (s bookingRoutes) created(ctx context.Context, r *model.Reservation, asked []api.User, err error) (*reserveOut, error) {
	if err != nil {
		return nil, err
	}
	index, body := s.shown(ctx, r)
	out := &reserveOut{Status: http.StatusCreated, Indexed: index, Location: api.PathReservations + "/" + r.ID, Warned: s.warnOfAccounts(r, asked), Body: body}
	out.addWarning(r.Spec.SizeWarning().String())
	out.addWarning(s.condaWarning(r.Rolls).Message)
	out.warnOfNAT(s.cfg.State.View(), r)
	out.warnOfShutdowns(s.cfg.State.View(), fsm.SlotOf(r))
	return out, nil
}

func (s bookingRoutes) takeOffer(ctx context.Context, in *reserveIn) (*reserveOut, error) {
	if in.DryRun || in.Partial || in.WaitFor != "" || len(bytes.TrimSpace(in.RawBody)) > 0 {
		return nil, api.Invalid("an offer is taken as it is", []api.FieldError{{Field: "offer", Value: in.Offer, Want: "no body, no dryRun, no partial and no waitFor beside it"}})
	}
	who, project := callerOf(ctx), ""
	o, err := s.offer(ctx, in.Offer)
	switch {
	case err == nil:
		project = o.Project
	case in.Key == "":
		return nil, err
	default: // a repeated call finds what the first one made by its key
		project = s.projectOfKey(who, in.Key)
	}
	if project == "" {
		return nil, err
	}
	who.Project = project // an operator's token has none of its own
	r, err := s.control.TakeOffer(ctx, who.WithKey(in.Key), in.Offer, in.Name)
	return s.created(ctx, r, nil, err)
}

// projectOfKey is the project for which this token has used a key: its own, or,
// of an operator's or a person's, that of a reservation that it has made; empty if none.
func (s bookingRoutes) projectOfKey(who caller.Caller, key string) string {
	if !who.Reaches(caller.Site) && who.Reaches(who.Project) {
		return who.Project
	}
	v := s.cfg.State.View()
	tried := map[string]bool{}
	for r := range ownedReservations.list(v, who, "") {
		if r.Owner != who.Owner() || tried[r.Project] {
			continue
		}
		tried[r.Project] = true
		id, _, ok := v.KeyOf(r.Project, key)
		if made, known := v.Reservation(id); ok && known && made.Owner == who.Owner() {
			return r.Project
		}
	}
	return ""
}

func (s bookingRoutes) reserveSeries(ctx context.Context, in *reserveIn, spec api.Spec) (*reserveOut, error) {
	if in.WaitFor != "" {
		return nil, oneUnusable("waitFor", in.WaitFor, "a series, or a cluster for each person, cannot join the waitlist")
	}
	who := callerOf(ctx)
	res, series, err := s.control.ReserveSeries(ctx, who.WithKey(in.Key), spec, in.Partial, in.DryRun)
	if in.DryRun {
		s.refusedDryRuns.note(who, spec, err)
		s.refusedDryRuns.noteMissing(who, spec, res)
	}
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	out := &reserveOut{Status: http.StatusOK, Indexed: at(v.Index())}
	if series != nil {
		res.Series = new(s.presenter(v).For(callerOf(ctx)).Series(*series))
		out.Status, out.Location = http.StatusCreated, api.PathSeries+"/"+series.ID
		if dates := v.Dates(series.ID); len(dates) > 0 {
			out.Warned = s.warnOfAccounts(dates[0], spec.Users)
			out.addWarning(dates[len(dates)-1].Spec.SizeWarning().String())
			out.warnOfNAT(v, dates[0])
		}
	} else if res.Cost != nil { // a dry run that fits
		out.addWarning(spec.WithSizes(res.Sizes).SizeWarning().String())
	}
	out.addWarning(s.condaWarning(spec.Rolls).Message)
	var slots []fsm.Slot
	for _, date := range res.Booked {
		slots = append(slots, fsm.Slot{Start: date.Start, End: date.End})
	}
	out.warnOfShutdowns(v, slots...)
	out.Body = res
	return out, nil
}

type WaitIn struct {
	Wait string `query:"wait" maxLength:"20" doc:"how long to wait for a change, such as 30s; at most 60s"`
}

// duration reads how long to wait; longer than allowed is cut.
func (w WaitIn) duration() (time.Duration, error) {
	if w.Wait == "" {
		return 0, nil
	}
	d, err := api.ParseDuration(w.Wait)
	if err != nil {
		return 0, oneWrong("wait", w.Wait, "a length such as 30s, at most 60s")
	}
	return min(d, waitSecondsMax*time.Second), nil
}

type getReservationIn struct {
	FindIn
	WaitIn
	Index uint64 `query:"index" doc:"answer once it has changed after this index"`
}

func (s bookingRoutes) getReservation(ctx context.Context, in *getReservationIn) (*oneOf[api.Reservation], error) {
	wait, err := in.duration()
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	if wait > 0 && in.Index > 0 && r.Modified <= in.Index {
		wctx, cancel := context.WithTimeout(ctx, wait)
		resume := limit.Yield(ctx)
		v = s.cfg.State.WatchReservation(wctx, r.ID, in.Index)
		resume()
		cancel()
		if now, ok := v.Reservation(r.ID); ok {
			r = now
		}
	}
	out := s.presenter(v).For(callerOf(ctx)).Reservation(r)
	if wait == 0 && out.Reach != nil && r.Running() {
		out.Dropped = s.dropped(ctx, v, &r)
	}
	return &oneOf[api.Reservation]{at(v.Index()), out}, nil
}

func (s bookingRoutes) release(ctx context.Context, in *PurgeIn) (*oneOf[api.Reservation], error) {
	if in.Purge {
		return s.toReservation(ctx, in.FindIn, s.control.ReleaseAndPurge)
	}
	return s.toReservation(ctx, in.FindIn, s.control.Release)
}
