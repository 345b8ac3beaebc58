package httpapi

import (
	"context"
	"net/http"
	"strings"

	"vcn/api"
	"vcn/daemon/search"
	"vcn/internal/caller"
)

type searchIn struct {
	Text string `query:"q" maxLength:"255" doc:"a name, a mail address, an account or an id, or parts of names. Capitals and accents do not count"`
}

func (s *Server) registerSearch() {
	add(s, operation("search", http.MethodGet, api.PathSearch, "Find people, clusters and projects",
		"Operators and the helpdesk search the whole site, and others their projects. A viewer finds no people. "+
			"If nobody has an address, the words before its @ are tried as a name.", 200, caller.Read), s.search)
}

func (s *Server) search(ctx context.Context, in *searchIn) (*oneOf[api.SearchResult], error) {
	text := strings.TrimSpace(in.Text)
	if text == "" {
		return nil, oneWrong("q", in.Text, "a name, a mail address, an account or an id")
	}
	v := s.cfg.State.View()
	return &oneOf[api.SearchResult]{at(v.Index()), search.Find(v, callerOf(ctx), text)}, nil
}
