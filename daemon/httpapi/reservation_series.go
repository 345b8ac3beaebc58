package httpapi

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type seriesRoutes group[seriesControl]

type seriesControl interface {
	ChangeSeries(ctx context.Context, who caller.Caller, id string, ch api.Change, dryRun bool) (api.SeriesResult, error)
	ChangeSeriesFrom(ctx context.Context, who caller.Caller, id, from string, ch api.Change, dryRun bool) (api.SeriesResult, error)
	AddDate(ctx context.Context, who caller.Caller, s model.Series, when api.DateRequest) (*model.Reservation, error)
	PlanDate(ctx context.Context, who caller.Caller, s model.Series, when api.DateRequest) (api.Plan, error)
	CancelSeries(ctx context.Context, who caller.Caller, id string) error
}

func (s seriesRoutes) registerSeries() {
	one := api.PathSeries + "/{id}"
	byName := []int{http.StatusNotFound, http.StatusConflict}
	add(s, operation("listSeries", http.MethodGet, api.PathSeries, "The series there are", "A project's token sees its own project's.", 200, caller.Read), s.listSeries)
	add(s, operation("getSeries", http.MethodGet, one, "One series with its reservations", "", 200, caller.Read, byName...), s.getSeries)
	addRequest(s, repeats(withKey, operation("changeSeries", http.MethodPatch, one, "Change all dates that have not begun",
		"One after another; those for which it is not possible stay as they are and are named. With dryRun=true nothing is changed, and the answer lists what would differ on each date. "+
			"start and end are times of day, or the new times of the first date. A start alone keeps each date's length, and with the end keep each date keeps its end. "+
			"A date whose hours do not overlap the usual ones keeps them, unless from names it. addUsers, editUsers and only leave alone in what the dates differ. "+
			"With from, it changes that date and all that follow, also one that runs, and none if one of them refuses; the answer has no series then. "+
			"With an Idempotency-Key, repeating the same change within a day changes no date twice.", 200, caller.Change, byName...)), s.changeSeries)
	addDate := repeats(withKey, operation("addDate", http.MethodPost, one+"/dates", "Book one more date, or a cancelled one again",
		"It is like the last date, and has the same accounts, homes and links. A restored date has its former slot, nodes and software.", 201, caller.Book, byName...))
	addDate.Responses = map[string]*huma.Response{
		"200": jsonAnswer(s, "With dryRun=true: what would be booked", reflect.TypeFor[api.Plan]()),
		"201": jsonAnswer(s, "Created", reflect.TypeFor[api.Reservation]()),
	}
	addRequest(s, addDate, s.addDate)
	add(s, repeats(always, operation("cancelSeries", http.MethodDelete, one, "Cancel all dates that have not begun", "", 202, caller.Release, byName...)), s.cancelSeries)
}

func (s seriesRoutes) listSeries(ctx context.Context, in *BriefIn) (*listOf[api.Series], error) {
	v := s.cfg.State.View()
	if err := checkListedProject(v, callerOf(ctx), callerOf(ctx).Project); err != nil {
		return nil, err
	}
	show := s.presenter(v).For(callerOf(ctx))
	show.Brief = in.Brief
	return listShown(v.Index(), ownedSeries.list(v, callerOf(ctx), callerOf(ctx).Project), show.Series), nil
}

type seriesIn struct {
	ID string `path:"id" maxLength:"100" doc:"id, or name"`
}

type getSeriesIn struct {
	ID string `path:"id" maxLength:"100" doc:"id, or name"`
	BriefIn
}

func (s seriesRoutes) getSeries(ctx context.Context, in *getSeriesIn) (*oneOf[api.Series], error) {
	x, err := ownedSeries.find(s.cfg.State.View(), callerOf(ctx), FindIn{ID: in.ID})
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	show := s.presenter(v).For(callerOf(ctx))
	show.Brief = in.Brief
	return &oneOf[api.Series]{at(v.Index()), show.Series(x)}, nil
}

type changeSeriesIn struct {
	ID     string `path:"id" maxLength:"100" doc:"id, or name"`
	Key    string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	DryRun bool   `query:"dryRun" doc:"only say what would be changed"`
	From   string `query:"from" maxLength:"100" doc:"the first date to change: its id or name, a day such as 2030-12-02, or now for all that are not over"`
	BriefIn
	BodyIn
}

func (s seriesRoutes) changeSeries(ctx context.Context, in *changeSeriesIn, ch api.Change) (*oneOf[api.SeriesResult], error) {
	x, err := ownedSeries.find(s.cfg.State.View(), callerOf(ctx), FindIn{ID: in.ID})
	if err != nil {
		return nil, err
	}
	who, before, key := callerOf(ctx), s.cfg.State.View(), in.Key
	if in.DryRun {
		key = "" // nothing is done that could be done twice
	}
	if in.From != "" {
		res, err := s.control.ChangeSeriesFrom(ctx, who.WithKey(key), x.ID, in.From, ch, in.DryRun)
		return answerOf(s, res, err)
	}
	res, err := s.control.ChangeSeries(ctx, who.WithKey(key), x.ID, ch, in.DryRun)
	if err != nil {
		return nil, err
	}
	if in.DryRun {
		return &oneOf[api.SeriesResult]{at(before.Index()), res}, nil
	}
	v := s.cfg.State.View()
	show := s.presenter(v).For(callerOf(ctx))
	show.Brief = in.Brief
	res.Series = new(show.Series(x))
	return &oneOf[api.SeriesResult]{at(v.Index()), res}, nil
}

func (s seriesRoutes) cancelSeries(ctx context.Context, in *seriesIn) (*oneOf[api.Series], error) {
	x, err := ownedSeries.find(s.cfg.State.View(), callerOf(ctx), FindIn{ID: in.ID})
	if err != nil {
		return nil, err
	}
	if err := s.control.CancelSeries(ctx, callerOf(ctx), x.ID); err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	return &oneOf[api.Series]{at(v.Index()), s.presenter(v).For(callerOf(ctx)).Series(x)}, nil
}

func (s seriesRoutes) addDate(ctx context.Context, in *findBookingIn, when api.DateRequest) (*reserveOut, error) {
	v := s.cfg.State.View()
	x, err := ownedSeries.find(v, callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	var inherited api.Inherited
	if when.Restore == "" {
		_, inherited = v.OccurrenceTemplate(x.ID)
	}
	if in.DryRun {
		plan, err := s.control.PlanDate(ctx, callerOf(ctx), x, when)
		plan.Inherited = inherited
		return &reserveOut{Status: http.StatusOK, Indexed: at(v.Index()), Body: plan}, err
	}
	r, err := s.control.AddDate(ctx, callerOf(ctx).WithKey(in.Key), x, when)
	if err != nil {
		return nil, err
	}
	_, isRepeated := v.Reservation(r.ID) // the series no longer shows what the first request has inherited
	v = s.cfg.State.View()
	added := s.presenter(v).For(callerOf(ctx)).Reservation(*r)
	if !isRepeated {
		added.Inherited = inherited
	}
	return &reserveOut{Status: http.StatusCreated, Indexed: at(v.Index()), Location: api.PathReservations + "/" + r.ID, Body: added}, nil
}
