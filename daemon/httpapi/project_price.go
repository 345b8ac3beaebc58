package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/internal/caller"
)

type pricesIn struct {
	From string `path:"from" maxLength:"40" doc:"the day in UTC, or the time, of the change"`
}

func (s wasteRoutes) registerPrices() {
	add(s, operation("getPrices", http.MethodGet, api.PathPrices, "The past, present and future prices", "", 200, caller.ReadSite),
		func(context.Context, *nothing) (*oneOf[api.Prices], error) {
			return answerOf(s, present.Prices(s.cfg.State.View()), nil)
		})
	addRequest(s, repeats(always, operation("setPrices", http.MethodPost, api.PathPrices, "Set prices, from now or from a later time",
		"Resources that are left out keep their prices. A new currency needs all prices anew.", 200, caller.SetPolicy)),
		func(ctx context.Context, _ *BodyIn, req api.PriceRequest) (*oneOf[api.Prices], error) {
			change, wrong := req.Resolve()
			return s.changePrices(ctx, change, wrong)
		})
	add(s, repeats(never, operation("removePrices", http.MethodDelete, api.PathPrices+"/{from}", "Take back a future change of prices", "", 200, caller.SetPolicy, http.StatusConflict)),
		func(ctx context.Context, in *pricesIn) (*oneOf[api.Prices], error) {
			from, wrong := api.ParsePriceTime(in.From)
			return s.changePrices(ctx, api.PriceList{From: from}, wrong)
		})
}

func (s wasteRoutes) changePrices(ctx context.Context, change api.PriceList, wrong []api.FieldError) (*oneOf[api.Prices], error) {
	if len(wrong) > 0 {
		return nil, api.Invalid("the prices were not changed", wrong)
	}
	err := s.control.SetPrices(ctx, callerOf(ctx), change)
	return answerOf(s, present.Prices(s.cfg.State.View()), err)
}
