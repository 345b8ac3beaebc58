package client

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"vcn/api"
)

func TestHostsThatKnowNoPersonsGetAccountsWithout(t *testing.T) {
	var last string
	host := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var answer any = struct{}{}
		if last = string(body); strings.Contains(last, `"person"`) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusUnprocessableEntity)
			answer = api.Invalid("", []api.FieldError{{Field: "users[0].person", Want: "a known field"}})
		}
		json.NewEncoder(w).Encode(answer)
	}))
	defer host.Close()
	c, err := New(Config{Hosts: []string{host.URL}, Token: "t", Transport: host.Client().Transport})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	users := []api.User{{Name: "anna", Person: api.Identity{Name: "Anna"}}}
	check := func(_ any, err error) {
		t.Helper()
		if err != nil || !strings.Contains(last, `"anna"`) || users[0].Person.Name == "" {
			t.Errorf("got %v for %s", err, last)
		}
	}
	check(c.Reserve(t.Context(), api.Spec{Users: users, Each: users}, ""))
	check(c.Change(t.Context(), "lab", api.Change{Users: users}, ""))
	check(c.CreateCodes(t.Context(), "lab", api.CodesRequest{Accounts: []api.CodeAccount{{Name: "anna", Person: users[0].Person}}}))
}
