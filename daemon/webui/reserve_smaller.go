package webui

import (
	"context"
	"maps"
	"net/url"
	"slices"

	"vcn/api"
)

// smallerChoice is another value of a short form with which it fits.
type smallerChoice struct{ Text, Cost, Take string }

// smallerChoices returns the largest smaller size, and the longest shorter length, that would fit.
func smallerChoices(ctx context.Context, v *visit, f reserveForm, offers []offerChoice) (out []smallerChoice) {
	try := func(field, words string, all []choice, chosen string) {
		below := all[:max(slices.IndexFunc(all, func(c choice) bool { return c.Value == chosen }), 0)]
		for _, c := range slices.Backward(below) {
			other, take := reserveForm{maps.Clone(f.Values)}, url.Values{field: {c.Value}}.Encode()
			other.take(take)
			if plan, err := v.DryRun(ctx, other.read(ctx, v).asked()); err == nil {
				out = append(out, smallerChoice{words + c.Text, briefCost(plan.Cost), take})
				return
			}
		}
	}
	try("size", "with ", hardwareOf(ctx, v).sizes(*f.Short()), f.nodeSize().Value)
	if !slices.ContainsFunc(offers, func(o offerChoice) bool { return o.Kind == api.OfferShorter }) {
		try("for", "for ", lengthChoices, f.Get("for"))
	}
	return out
}
