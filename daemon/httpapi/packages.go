package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"vcn/api"
)

// packagesFoundMax bounds the answer to a search for packages.
const packagesFoundMax = 50

type packagesIn struct {
	OS     string `query:"os" doc:"operating system; default: that of new clusters"`
	Search string `query:"search" maxLength:"100" doc:"words of the name or the description, at least two letters"`
}

func (s *Server) searchPackages(ctx context.Context, in *packagesIn) (*listOf[api.Package], error) {
	words := strings.Join(strings.Fields(in.Search), " ")
	if len(words) < 2 {
		return nil, api.Invalid("the search is not valid", []api.FieldError{{Field: "search", Value: in.Search, Want: "words of at least two letters, such as gfortran"}})
	}
	if errs := api.CheckOS("os", in.OS); len(errs) > 0 {
		return nil, api.Invalid("the search is not valid", errs)
	}
	index := s.cfg.State.View().Index()
	if s.cfg.Packages == nil {
		return nil, noPackages("it builds no images")
	}
	found, err := s.cfg.Packages(ctx, cmp.Or(in.OS, s.cfg.Control.Policy().OS), words, packagesFoundMax)
	if err != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("search packages", "err", err)
		return nil, noPackages(err.Error())
	}
	return listAt(index, found), err
}

func noPackages(why string) error {
	return &api.Problem{Status: http.StatusServiceUnavailable, Code: api.CodeInternal, Title: http.StatusText(http.StatusServiceUnavailable),
		Detail: "this host cannot look for packages: " + why, Next: "ask another host"}
}
