package webui

import (
	"context"
	"net/http"
	"strings"

	"vcn/api"
)

// heldQuestion is the offers that answer one question. They share a hold, and only one can be taken.
type heldQuestion struct {
	api.Offer // the first
	Offers    []api.Offer
	MayTake   bool // and release
}

func (s *Server) offerRoutes(mux *http.ServeMux) {
	p := formPage[[]heldQuestion]{s, mux, "offers", "offers", titled[[]heldQuestion]("Held offers"), loadOffers}
	p.follow("/offers")
	p.form("/offers/{id}/take", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		id := r.PathValue("id")
		booked, err := v.TakeOffer(r.Context(), id, "", "take-"+id) // a second click finds the same cluster
		return "/clusters/" + booked.ID, err
	})
	p.form("/offers/{id}/release", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return "/offers", v.ReleaseOffer(r.Context(), r.PathValue("id"))
	})
}

func loadOffers(r *http.Request, v *visit) (out []heldQuestion, err error) {
	offers, err := v.HeldOffers(r.Context())
	for _, o := range offers {
		if len(out) == 0 || holdOf(out[len(out)-1].Offer) != holdOf(o) {
			out = append(out, heldQuestion{Offer: o, MayTake: mayTake(r.Context(), v, o)})
		}
		last := &out[len(out)-1]
		last.Offers = append(last.Offers, o)
	}
	return out, err
}

// mayTake reports whether the visitor may book or release an offer. Offers have no field May, so it asks the leader.
func mayTake(ctx context.Context, v *visit, o api.Offer) bool {
	return v.Acts(o.Project) && lackedRight(ctx, func(ctx context.Context) error { return v.ReleaseOffer(ctx, o.ID) }) == nil
}

// holdOf returns the id of an offer's hold. The offer's own id adds a number to it.
func holdOf(o api.Offer) string { return o.ID[:max(strings.LastIndexByte(o.ID, '-'), 0)] }
