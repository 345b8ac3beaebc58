package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

func reservationPath(ref, below string) string {
	return api.PathReservations + "/" + url.PathEscape(ref) + below
}

// ReserveWaiting books a specification, or puts it on the waitlist until it
// fits: waitFor is how long after its earliest start it may start at the
// latest, such as 12h. key is as in Reserve. The answer is booked or
// waitlisted. Errors are those of Reserve.
func (c *Client) ReserveWaiting(ctx context.Context, s api.Spec, waitFor, key string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: api.PathReservations, query: url.Values{"waitFor": {waitFor}},
		body: s, key: keyOr(key), repeatable: true})
}

// Waitlist lists the reservations that wait for room, without their accounts.
func (c *Client) Waitlist(ctx context.Context) ([]api.Reservation, error) {
	return list[api.Reservation](ctx, c, api.PathReservations, given(params{"state": string(api.StateWaitlisted), "brief": flag(true)}))
}

// ReserveSeries books a specification whose slot repeats: all its dates, or,
// with partial, those that fit. key is as in Reserve. The error of a series of
// which a date does not fit has code no_fit.
func (c *Client) ReserveSeries(ctx context.Context, s api.Spec, partial bool, key string) (api.SeriesResult, error) {
	q := given(params{"partial": flag(partial)})
	return ask[api.SeriesResult](ctx, c, call{method: http.MethodPost, path: api.PathReservations, query: q, body: s, key: keyOr(key), repeatable: true})
}

// PlanSeries answers what ReserveSeries would book, date by date, and books
// nothing.
func (c *Client) PlanSeries(ctx context.Context, s api.Spec, partial bool) (api.SeriesResult, error) {
	q := given(params{"dryRun": "true", "partial": flag(partial)})
	return ask[api.SeriesResult](ctx, c, call{method: http.MethodPost, path: api.PathReservations, query: q, body: s, repeatable: true})
}

// TakeOffer books a held offer; name, if not empty, replaces the name that the
// question had. key is as in Reserve. Of an offer that is split over two slots it
// answers the first; the second is a reservation of its own, NAME-2. The error
// of an offer that is not held any more has code expired or not_found.
func (c *Client) TakeOffer(ctx context.Context, id, name, key string) (api.Reservation, error) {
	q := given(params{"offer": id, "name": name})
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: api.PathReservations, query: q, key: keyOr(key), repeatable: true})
}

// Offers asks when a specification could be had.
func (c *Client) Offers(ctx context.Context, r api.OfferRequest) (api.OfferList, error) {
	return ask[api.OfferList](ctx, c, call{method: http.MethodPost, path: api.PathOffers, body: r, key: NewKey(), repeatable: true})
}

// HeldOffers lists the offers that are held and that the token may see.
func (c *Client) HeldOffers(ctx context.Context) ([]api.Offer, error) {
	return list[api.Offer](ctx, c, api.PathOffers, nil)
}

// Offer gets a held offer.
func (c *Client) Offer(ctx context.Context, id string) (api.Offer, error) {
	return get[api.Offer](ctx, c, api.PathOffers+"/"+url.PathEscape(id), nil)
}

// ReleaseOffer gives a hold back, and with it all offers of its question.
func (c *Client) ReleaseOffer(ctx context.Context, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathOffers + "/" + url.PathEscape(id), repeatable: true})
}

// Change changes a reservation. allowDataLoss is its name, typed by whoever
// knows that disks will be deleted; empty otherwise, and the error then has
// code data_loss. An extension that does not fit has code no_fit and the
// longest possible end.
func (c *Client) Change(ctx context.Context, ref string, ch api.Change, allowDataLoss string) (api.Reservation, error) {
	q := given(params{"allowDataLoss": allowDataLoss})
	return ask[api.Reservation](ctx, c, call{method: http.MethodPatch, path: reservationPath(ref, ""), query: q, body: ch, key: NewKey(), repeatable: true})
}

// PlanChange answers what Change would do, field by field, and changes nothing.
func (c *Client) PlanChange(ctx context.Context, ref string, ch api.Change, allowDataLoss string) (api.ChangePlan, error) {
	query := given(params{"dryRun": "true", "allowDataLoss": allowDataLoss})
	return ask[api.ChangePlan](ctx, c, call{method: http.MethodPatch, path: reservationPath(ref, ""), query: query, body: ch, repeatable: true})
}

// Park ends a slot now and keeps its volumes.
func (c *Client) Park(ctx context.Context, ref string, p api.ParkRequest) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/park"), body: p, key: NewKey(), repeatable: true})
}

// Keep keeps an idle cluster from being parked: its idle time begins anew.
func (c *Client) Keep(ctx context.Context, ref string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/keep"), repeatable: true})
}

// MovePatch moves the announced restart of a cluster for updates.
func (c *Client) MovePatch(ctx context.Context, ref string, req api.PatchMoveRequest) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/patch"), body: req, repeatable: true})
}

// Resume brings a parked reservation back for a new slot. key is as in Reserve.
func (c *Client) Resume(ctx context.Context, ref string, s api.Slot, key string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/resume"), body: s, key: keyOr(key), repeatable: true})
}

// PlanResume answers what Resume would book, and books nothing.
func (c *Client) PlanResume(ctx context.Context, ref string, s api.Slot) (api.Plan, error) {
	return ask[api.Plan](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/resume"), query: url.Values{"dryRun": {"true"}},
		body: s, repeatable: true})
}

// Explain says why a reservation's nodes are where they are.
func (c *Client) Explain(ctx context.Context, ref string) (api.Explanation, error) {
	return get[api.Explanation](ctx, c, reservationPath(ref, "/explain"), nil)
}

// ListSeries lists the series that the token may see. With brief it leaves out the accounts of each date.
func (c *Client) ListSeries(ctx context.Context, brief bool) ([]api.Series, error) {
	return list[api.Series](ctx, c, api.PathSeries, given(params{"brief": flag(brief)}))
}

// Series gets one by id or name.
func (c *Client) Series(ctx context.Context, ref string) (api.Series, error) {
	return get[api.Series](ctx, c, api.PathSeries+"/"+url.PathEscape(ref), nil)
}

// ChangeSeries changes dates of a series. If from is empty, it changes all that have not begun. Otherwise from is the
// id or the name of a date, a day such as 2030-12-02, or [api.FromNow]. It then changes that date and all that follow,
// also a date that runs, and changes none if one of them refuses. With dryRun it says which dates could be changed.
func (c *Client) ChangeSeries(ctx context.Context, id, from string, ch api.Change, dryRun bool) (api.SeriesResult, error) {
	return c.changeSeries(ctx, id, from, ch, dryRun, false)
}

// ChangeSeriesBriefly is [Client.ChangeSeries] with an answer that leaves out the accounts of each date.
func (c *Client) ChangeSeriesBriefly(ctx context.Context, id, from string, ch api.Change, dryRun bool) (api.SeriesResult, error) {
	return c.changeSeries(ctx, id, from, ch, dryRun, true)
}

// BriefSeries is [Client.Series] without the accounts of each date.
func (c *Client) BriefSeries(ctx context.Context, ref string) (api.Series, error) {
	return get[api.Series](ctx, c, api.PathSeries+"/"+url.PathEscape(ref), given(params{"brief": "true"}))
}

func (c *Client) changeSeries(ctx context.Context, id, from string, ch api.Change, dryRun, brief bool) (api.SeriesResult, error) {
	if IsDryRun(ctx) && !dryRun && from != "" {
		return api.SeriesResult{}, c.trySeriesChange(ctx, id, from, ch)
	}
	k := call{method: http.MethodPatch, path: api.PathSeries + "/" + url.PathEscape(id),
		query: given(params{"from": from, "dryRun": flag(dryRun), "brief": flag(brief)}), body: ch, repeatable: true}
	if !dryRun {
		k.key = NewKey()
	}
	return ask[api.SeriesResult](ctx, c, k)
}

// trySeriesChange is the dry run of a change from a date on. The leader's plan lists the dates that refuse, and the
// real change would be refused if there is one.
func (c *Client) trySeriesChange(ctx context.Context, id, from string, ch api.Change) error {
	plan, err := c.ChangeSeries(ctx, id, from, ch, true)
	if err != nil {
		return err
	}
	if len(plan.Missing) == 0 {
		return ErrWouldChange
	}
	first := plan.Missing[0]
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Reasons: first.Reasons, Causes: first.Causes,
		Detail: first.Name + " cannot take this change, so no date would be changed", Next: "begin at a later date, or change single dates"}
}

// CancelSeries cancels all reservations of a series that have not begun.
func (c *Client) CancelSeries(ctx context.Context, id string) (api.Series, error) {
	return ask[api.Series](ctx, c, call{method: http.MethodDelete, path: api.PathSeries + "/" + url.PathEscape(id), repeatable: true})
}

// Calendar is who holds what between two times, to seconds; the host has
// defaults for those that are zero. project, if not empty, is the only one
// whose slots are listed.
func (c *Client) Calendar(ctx context.Context, from, until time.Time, project string) (api.Calendar, error) {
	return get[api.Calendar](ctx, c, api.PathCalendar, given(params{"from": instant(from), "until": instant(until), "project": project}))
}

// CalendarHosts returns what each host has, and whether it takes new nodes. Use Calendar for what is held of the hosts.
func (c *Client) CalendarHosts(ctx context.Context) ([]api.CalendarHost, error) {
	calendar, err := get[api.Calendar](ctx, c, api.PathCalendar, given(params{"brief": "true"}))
	return calendar.Hosts, err
}

// Overview is the calendar at a glance. What q leaves out has the host's defaults.
func (c *Client) Overview(ctx context.Context, q api.OverviewRequest) (api.Overview, error) {
	query := given(params{"from": instant(q.From), "until": instant(q.Until), "project": q.Project, "by": q.By,
		"steps": number(q.Steps), "skip": number(q.Skip), "slots": number(q.Slots), "past": flag(q.Past), "load": flag(q.Load), "changeable": flag(q.Changeable)})
	return get[api.Overview](ctx, c, api.PathOverview, query)
}

// ICalendar is a project's feed as text (RFC 5545).
func (c *Client) ICalendar(ctx context.Context, project string) (string, error) {
	return get[string](ctx, c, api.PathFeed, ofProject(project))
}

// CreateFeed makes the address of a project's feed. The answer's URL has no
// host; see Current. It is not repeated once it may have been taken, as a
// second address would be left over.
func (c *Client) CreateFeed(ctx context.Context, r api.FeedRequest) (api.Feed, error) {
	return ask[api.Feed](ctx, c, call{method: http.MethodPost, path: api.PathFeeds, body: r, key: NewKey()})
}

// Policy is what the operator has set for all projects.
func (c *Client) Policy(ctx context.Context) (api.Policy, error) {
	return get[api.Policy](ctx, c, api.PathPolicy, nil)
}

// SetPolicy replaces the whole policy and answers what holds now.
func (c *Client) SetPolicy(ctx context.Context, p api.Policy) (api.Policy, error) {
	return ask[api.Policy](ctx, c, call{method: http.MethodPut, path: api.PathPolicy, body: p, repeatable: true})
}

// SetPolicyAndLimits is SetPolicy that also removes the rates which p.Limits does not have.
func (c *Client) SetPolicyAndLimits(ctx context.Context, p api.Policy) (api.Policy, error) {
	type withZeros struct {
		IOPS     int          `json:"iops"`
		DiskRate api.Quantity `json:"diskRate"`
		NetRate  api.Quantity `json:"netRate"`
	}
	body := struct {
		api.Policy
		Limits withZeros `json:"limits"`
	}{p, withZeros(p.Limits)}
	return ask[api.Policy](ctx, c, call{method: http.MethodPut, path: api.PathPolicy, body: body, repeatable: true})
}
