package webui

import (
	"net/http"
	"strings"

	"vcn/api"
)

// keyBody is the page on which somebody with a one-time code sets the ssh key of a new account.
type keyBody struct {
	Code    string
	Account api.KeyAnswer // zero while the page asks for the code
	Form    keyForm
	Done    bool
	Login   string
}

var errDeadCode = &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Title: "This link does not work",
	Detail: "The link was used or replaced, a part of it is missing, or its cluster has ended.",
	Next:   "If you have set your key, log in with ssh. Otherwise ask the person who invited you for a new link."}

// keyRoutes need no login: the code is the token.
func (s *Server) keyRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /key", s.withoutLogin(s.keyPage))
	mux.HandleFunc("POST /key", s.withoutLogin(s.keyPage))
}

func (s *Server) keyPage(w http.ResponseWriter, r *http.Request) {
	page := view{Title: "Set your ssh key", Zone: zoneOf(r)}
	b, err := s.useCode(r)
	switch {
	case lacksLogin(err):
		page.Title, page.Body = errDeadCode.Title, errDeadCode
		s.render(w, errDeadCode.Status, "problem", page)
	case err != nil:
		b.Form.Problem = problemOf(err)
		page.Body = b
		s.render(w, b.Form.Problem.Status, "key", page)
	default:
		page.Body = b
		s.render(w, http.StatusOK, "key", page)
	}
}

// useCode finds the account of the request's code, and sets the key that a form has sent.
func (s *Server) useCode(r *http.Request) (b keyBody, err error) {
	b = keyBody{Code: strings.Join(strings.Fields(r.FormValue("code")), "")}
	if b.Code == "" {
		return b, nil
	}
	asker, err := s.asker(r, b.Code)
	if err != nil {
		return b, err
	}
	if b.Account, err = asker.CodeAccount(r.Context()); err != nil || r.Method != http.MethodPost {
		return b, err
	}
	var keys []string
	if b.Form, keys, err = readKeyForm(r); err != nil {
		return b, err
	}
	answer, err := asker.SetKey(r.Context(), api.KeyRequest{Keys: keys})
	if err != nil {
		return b, err
	}
	if b.Account, b.Done = answer, true; answer.Address != "" {
		b.Login = command("ssh", answer.Account+"@"+answer.Address)
	}
	return b, nil
}
