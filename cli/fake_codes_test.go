package cli

import (
	"net/http"
	"slices"
	"strings"

	"vcn/api"
)

// codeRoutes answers requests for one-time codes, and with them.
func (f *fakeAPI) codeRoutes(m *http.ServeMux) {
	codes := api.PathReservations + "/{ref}/codes"
	m.HandleFunc("GET "+codes, func(w http.ResponseWriter, r *http.Request) {
		if res := f.found(w, r); res != nil {
			fakeAnswer(w, 200, api.List[api.KeyCode]{Items: f.codes[res.ID]})
		}
	})
	m.HandleFunc("POST "+codes, f.createCodes)
	m.HandleFunc("DELETE "+codes+"/{account}", func(w http.ResponseWriter, r *http.Request) {
		if res := f.found(w, r); res != nil {
			f.dropCode(res.ID, r.PathValue("account"))
			w.WriteHeader(http.StatusNoContent)
		}
	})
	m.HandleFunc("PUT "+api.PathKey, f.setKey)
}

// found returns the reservation that a request names, or answers that there is none.
func (f *fakeAPI) found(w http.ResponseWriter, r *http.Request) *api.Reservation {
	res := f.find(r.PathValue("ref"))
	if res == nil {
		fakeProblem(w, 404, api.CodeNotFound, "there is no reservation "+r.PathValue("ref"), "")
	}
	return res
}

func (f *fakeAPI) createCodes(w http.ResponseWriter, r *http.Request) {
	var req api.CodesRequest
	res := f.found(w, r)
	if res == nil || !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
		return
	}
	out := api.List[api.KeyCode]{}
	for _, a := range req.Accounts {
		f.dropCode(res.ID, a.Name)
		k := api.KeyCode{Account: a.Name, Admin: a.Admin, Person: a.Person, Expires: res.End}
		f.codes[res.ID] = append(f.codes[res.ID], k)
		k.Code = f.token(api.TokenKey, api.CodeID(res.ID, a.Name))
		out.Items = append(out.Items, k)
	}
	fakeAnswer(w, 201, out)
}

func (f *fakeAPI) setKey(w http.ResponseWriter, r *http.Request) {
	text, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	code, err := api.ParseToken(text)
	id, account := api.SplitCodeID(code.ID)
	var req api.KeyRequest
	if err != nil || !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
		return
	}
	if !f.dropCode(id, account) {
		fakeProblem(w, 401, api.CodeUnauthorized, "this one-time code was used, or it has ended: with its cluster, or because a newer one was made",
			"if you have set a key with it, log in; otherwise ask the owner of the cluster for a new code")
		return
	}
	res := f.find(id)
	res.Spec.Users = append(res.Spec.Users, api.User{Name: account, Keys: req.Keys})
	answer := api.KeyAnswer{Cluster: res.Name, Account: account, Start: res.Start, End: res.End}
	if res.Frontend != nil {
		answer.Address = res.Frontend.Address
	}
	fakeAnswer(w, 200, answer)
}

// dropCode ends a code, if there is one.
func (f *fakeAPI) dropCode(id, account string) bool {
	before := len(f.codes[id])
	f.codes[id] = slices.DeleteFunc(f.codes[id], func(k api.KeyCode) bool { return k.Account == account })
	return len(f.codes[id]) < before
}
