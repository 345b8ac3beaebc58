package client

import (
	"net/http"
	"testing"

	"vcn/api"
)

func TestNewParametersAreLeftOutForAnOlderLeader(t *testing.T) {
	ca := newAuthority(t)
	older := ca.server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, name := range []string{"health", "load", "changeable", "brief"} {
			if r.URL.Query().Has(name) {
				unknown := api.Invalid("", []api.FieldError{{Field: name, Want: "nothing; there is no such query parameter"}})
				refuse(http.StatusUnprocessableEntity, *unknown).ServeHTTP(w, r)
				return
			}
		}
		if r.URL.Path == api.PathCalendar {
			w.Header().Set("Content-Type", "application/json")
			w.Write([]byte(`{"hosts": [{"name": "h1"}]}`))
			return
		}
		statusOf("h1").ServeHTTP(w, r)
	}))
	c := connect(t, ca.pem(), 0, older.URL)
	if status, err := c.Status(t.Context(), StatusQuery{Health: true}); err != nil || status.Host != "h1" || status.Healthy != nil {
		t.Errorf("the status is %+v, %v", status, err)
	}
	if _, err := c.Overview(t.Context(), api.OverviewRequest{Load: true, Changeable: true}); err != nil {
		t.Error(err)
	}
	if hosts, err := c.CalendarHosts(t.Context()); err != nil || len(hosts) != 1 {
		t.Errorf("the hosts are %+v, %v", hosts, err)
	}
}
