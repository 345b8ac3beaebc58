package webui

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

type tokensBody struct {
	Tokens   []tokenRow
	Projects []api.Project
}

type tokenRow struct{ api.Token }

// Rights says what the token may do.
func (t tokenRow) Rights() string {
	switch {
	case t.Kind == api.TokenJoin:
		return "Adds hosts"
	case t.Kind == api.TokenFeed:
		return "Calendar feed of " + t.Project
	case t.Role == api.RoleMetrics:
		return "Reads the metrics of " + cmp.Or(t.Project, "the site")
	case t.Role == api.RoleHelpdesk:
		return "Helpdesk"
	case t.Kind == api.TokenOperator:
		return "Operator"
	}
	return wording.Capital(string(cmp.Or(t.Role, api.RoleMember))) + " of " + t.Project
}

func (s *Server) tokenRoutes(mux *http.ServeMux) {
	p := formPage[tokensBody]{s, mux, "tokens", "tokens", titled[tokensBody]("Tokens"), loadTokens}
	p.serve("/tokens")
	p.form("/tokens", createToken)
	p.form("/tokens/{id}/replace", replaceToken)
	p.form("/tokens/{id}/revoke", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return "/tokens", v.RevokeToken(r.Context(), r.PathValue("id"))
	})
}

func loadTokens(r *http.Request, v *visit) (b tokensBody, err error) {
	list, err := v.ListTokens(r.Context())
	if err != nil {
		return b, err
	}
	slices.SortStableFunc(list, func(a, b api.Token) int { return b.Created.Compare(a.Created) })
	for _, t := range list {
		b.Tokens = append(b.Tokens, tokenRow{t})
	}
	b.Projects, err = projectChoices(r, v)
	return b, err
}

// createToken reads the field rights as KIND or KIND/ROLE.
func createToken(w http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	kind, role, _ := strings.Cut(typedIn(r, "rights"), "/")
	req := api.TokenRequest{Kind: api.TokenKind(kind), Role: api.ProjectRole(role), Project: typedIn(r, "project"), Note: typedIn(r, "note"), For: typedIn(r, "for")}
	switch {
	case req.Kind == api.TokenProject && req.Project == "" && v.Operator():
		return "", api.Invalid("A token with these rights needs a project.", nil)
	case req.Kind != api.TokenProject && req.Project != "":
		return "", api.Invalid("These rights hold on the whole site. Leave the project empty, or choose a role in it.", nil)
	}
	return makeToken(w, r, v, req)
}

// replaceToken makes the successor of a token.
func replaceToken(w http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	list, err := v.ListTokens(r.Context())
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(list, func(t api.Token) bool { return t.ID == r.PathValue("id") })
	if i < 0 {
		return "", api.Invalid("This token has been revoked. Make a new one.", nil)
	}
	return makeToken(w, r, v, list[i].Successor(api.TokenRequest{}))
}

// makeToken makes a token, and returns the page that shows it once.
func makeToken(w http.ResponseWriter, r *http.Request, v *visit, req api.TokenRequest) (string, error) {
	made, err := v.CreateToken(r.Context(), req)
	if err != nil {
		return "", err
	}
	return showOnce(w, "/tokens", made.Secret), nil
}
