package webui

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/people"
)

// usersBody is who may log in to a cluster, with the forms that add people.
type usersBody struct {
	Cluster api.Reservation
	Waiting []api.KeyCode // have set no key yet
	Form    reserveForm
	Refused refusal
	Notes   []string // what the author of a list may not expect
	Listed  []placed // of a list that is only looked at
	Codes   []clusterCode
	Done    string
}

// placed is somebody of a list, and what becomes of them.
type placed struct{ people.Person }

// What says it in words.
func (p placed) What() string {
	return map[people.Place]string{people.New: "gets an account", people.Has: "has one already", people.Keyless: "gets a one-time code", people.Waits: "has a code already"}[p.Place]
}

func (s *Server) clusterUserRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /clusters/{id}/users", s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		return s.showUsers(w, r, v, usersBody{Done: takeDone(w, r)})
	}))
	mux.HandleFunc("GET /live/clusters/{id}/users", s.liveUsers())
	mux.HandleFunc("POST /clusters/{id}/users", s.page(s.addUsers))
}

// showUsers shows the page with what the caller has found out.
func (s *Server) showUsers(w http.ResponseWriter, r *http.Request, v *visit, b usersBody) error {
	var err error
	if b.Cluster, _, err = v.Reservation(r.Context(), r.PathValue("id"), 0, 0); err != nil {
		return err
	}
	if b.Waiting, err = v.Codes(r.Context(), b.Cluster.ID); err != nil {
		return err
	}
	status := http.StatusOK
	if b.Refused.Problem != nil {
		status = cmp.Or(b.Refused.Problem.Status, http.StatusUnprocessableEntity)
	}
	s.render(w, status, "cluster-users", view{Title: "People of " + b.Cluster.Name, Section: "clusters", Who: v, Zone: v.Zone, Body: b})
	return nil
}

// addUsers adds one person or those of a list. Whoever has no key gets a code, which the answer
// shows this once.
func (s *Server) addUsers(w http.ResponseWriter, r *http.Request, v *visit) error {
	f, notes, err := readReserveForm(r)
	if err != nil {
		return err
	}
	c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
	if err != nil {
		return err
	}
	known, err := people.OfCluster(r.Context(), v, c)
	if err != nil {
		return err
	}
	b := usersBody{Form: f, Notes: notes}
	form, list := "list", people.List{}
	switch {
	case f.Get("do") == "person":
		form = "person"
		list.People, err = onePerson(c, strings.TrimSpace(f.Get("account")), keysIn(f.Get("key")))
	case f.Any(unreadList):
		err = api.Invalid("The file cannot be read.", nil)
	default:
		list, err = known.Read(r.Context(), []byte(f.Get("people")), embed.FS{}, people.AccountSizeMax) // there are no files beside it
		b.Notes = append(b.Notes, remarks(list)...)
	}
	var add additions
	if err == nil {
		add, err = additionsOf(known, list.People, f.Any("admin"))
	}
	if err == nil && f.Get("do") == "look" {
		for _, p := range list.People {
			b.Listed = append(b.Listed, placed{p})
		}
		return s.showUsers(w, r, v, b)
	}
	if err == nil {
		b.Codes, err = add.carryOut(r, v, c)
	}
	var faults people.Fault
	if errors.As(err, &faults) {
		err = api.Invalid("The list cannot be understood.", api.Short(faults))
	}
	if err != nil {
		b.Refused = refusal{Form: form, Problem: problemOf(err)}
		return s.showUsers(w, r, v, b)
	}
	if len(b.Codes)+len(b.Notes) == 0 {
		leadBack(w, r, "users", "/clusters/"+c.ID+"/users")
		return nil
	}
	b.Form, b.Done = reserveForm{}, fmt.Sprintf("%d new accounts, %d new codes.", len(add.users), len(b.Codes))
	return s.showUsers(w, r, v, b)
}

// onePerson returns somebody who is added alone, and must not have an account yet.
func onePerson(c api.Reservation, account string, keys []string) ([]people.Person, error) {
	place, has := people.PlaceAmong(c.Spec.Users, account, keys)
	if place == people.Taken || place == people.Has {
		return nil, api.Invalid("", api.Short([]api.FieldError{{Field: account, Value: has, Want: "another account: " + has + " is there already"}}))
	}
	return []people.Person{{Account: account, Keys: keys, Place: place}}, nil
}

// additions are the accounts and codes that people get.
type additions struct {
	users []api.User
	codes []api.CodeAccount
}

// additionsOf returns what people get on a cluster, or why they cannot.
func additionsOf(known people.Known, list []people.Person, admin bool) (add additions, err error) {
	var errs []api.FieldError
	codes := map[string]bool{}
	for _, k := range known.Codes {
		codes[k.Account] = true
	}
	for _, p := range list {
		switch p.Place {
		case people.New:
			add.users = append(add.users, api.User{Name: p.Account, Keys: p.Keys, Admin: admin, Person: p.Identity()})
			delete(codes, p.Account)
		case people.Keyless:
			add.codes = append(add.codes, api.CodeAccount{Name: p.Account, Admin: admin, Person: p.Identity()})
			codes[p.Account] = true
		case people.Taken:
			errs = append(errs, api.FieldError{Field: p.Label(), Value: p.Account, Want: "another account: " + p.Account + " is there already"})
		}
	}
	var full api.FieldError
	if errors.As(people.Room(len(known.Users)+len(add.users), len(codes)), &full) {
		errs = append(errs, full)
	}
	if len(errs) > 0 {
		return add, api.Invalid("", api.Short(errs))
	}
	return add, nil
}

// carryOut gives people their accounts and codes.
func (add additions) carryOut(r *http.Request, v *visit, c api.Reservation) ([]clusterCode, error) {
	if len(add.users) > 0 {
		if _, err := v.Change(r.Context(), c.ID, api.Change{Users: add.users}, ""); err != nil {
			return nil, err
		}
	}
	if len(add.codes) == 0 {
		return nil, nil
	}
	codes, err := v.CreateCodes(r.Context(), c.ID, api.CodesRequest{Accounts: add.codes})
	var out []clusterCode
	for _, k := range codes {
		out = append(out, codeFor(r, c.Name, k))
	}
	return out, err
}

// removeUser removes an account, or ends the code of somebody who has set no key yet.
func removeUser(r *http.Request, v *visit, c api.Reservation, account string) error {
	if !slices.ContainsFunc(c.Spec.Users, func(u api.User) bool { return u.Name == account }) {
		return v.RevokeCode(r.Context(), c.ID, account)
	}
	_, err := v.Change(r.Context(), c.ID, api.Change{RemoveUsers: []string{account}}, "")
	return err
}

// keyNames returns what the owners of keys call them, or else their kinds.
func keyNames(keys []string) string {
	var out []string
	for _, k := range keys {
		if f := strings.Fields(k); len(f) > 2 {
			out = append(out, strings.Join(f[2:], " "))
		} else if len(f) > 0 {
			out = append(out, f[0])
		}
	}
	return strings.Join(out, ", ")
}
