package webui

import (
	"net/http"

	"vcn/api"
)

func (s *Server) priceRoutes(mux *http.ServeMux) {
	const address = "/usage/prices"
	p := formPage[api.Prices]{s, mux, "prices", "usage", titled[api.Prices]("Prices"),
		func(r *http.Request, v *visit) (api.Prices, error) { return v.Prices(r.Context()) }}
	p.serve(address)
	p.form(address, func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		rates, wrong := api.ParseRates(r.PostFormValue("rates"))
		if len(wrong) > 0 {
			return "", api.Invalid("the prices were not changed", wrong)
		}
		_, err := v.SetPrices(r.Context(), api.PriceRequest{From: r.PostFormValue("from"), Currency: r.PostFormValue("currency"), Rates: rates})
		return address, err
	})
	p.form(address+"/remove", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.RemovePrices(r.Context(), r.PostFormValue("change"))
		return address, err
	})
}
