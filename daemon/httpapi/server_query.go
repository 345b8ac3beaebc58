package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
)

// checkQuery is the middleware that refuses what huma would silently take for a
// parameter that was not given: with dryRun=$UNSET in a script, something would
// be booked. Values are not repeated: that of a feed is a secret.
func (s *Server) checkQuery(ctx huma.Context, next func(huma.Context)) {
	u := ctx.URL()
	given, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		s.refuse(ctx, newProblem(http.StatusUnprocessableEntity, api.CodeInvalid, "the query cannot be read", "encode each % and ; in its values, as %25 and %3B"))
		return
	}
	var errs []api.FieldError
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch {
		case len(given[name]) > 1:
			errs = append(errs, api.FieldError{Field: name, Want: "one value; it is given several times"})
		case ctx.Query(name) == "" && isSwitch(ctx.Operation(), name):
			errs = append(errs, api.FieldError{Field: name, Want: "true or false; it is given without a value"})
		}
	}
	if len(errs) > 0 {
		s.refuse(ctx, api.Invalid("the request is not valid: wrong query parameters", errs))
		return
	}
	next(ctx)
}

// isSwitch is true of query parameters that are true or false.
func isSwitch(op *huma.Operation, name string) bool {
	return slices.ContainsFunc(op.Parameters, func(p *huma.Param) bool {
		return p.In == "query" && p.Name == name && p.Schema != nil && p.Schema.Type == huma.TypeBoolean
	})
}
